package account

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/filestest"
	"github.com/gemello/gemello/persistence/files/rest"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// service returns the container "uploads" of an endpoint by key and by signature, or that of the
// other service that filestest names.
func service(t *testing.T) (byKey, signed *Container) {
	t.Helper()
	if address, key, ok := filestest.Service(t); ok {
		c, signed := containers(t, address, key)
		if a, err := c.do(t.Context(), http.MethodDelete, "", url.Values{"restype": {"container"}}, nil, nil); err == nil {
			a.Body.Close()
		}
		if err := c.Create(t.Context()); err != nil {
			t.Fatal(err)
		}
		return c, signed
	}
	s, err := store.Open(store.Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	key, err := sas.NewKey("gemello", []byte("a secret of more than 16 bytes"))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(rest.New(rest.Options{Store: s, Key: func() (sas.Key, error) { return key, nil }}))
	t.Cleanup(func() { server.Close(); s.Close() })
	if err := s.Create("uploads"); err != nil {
		t.Fatal(err)
	}
	return containers(t, server.URL, key)
}

func containers(t *testing.T, address string, key sas.Key) (byKey, signed *Container) {
	t.Helper()
	u, err := url.Parse(address + "/uploads")
	if err != nil {
		t.Fatal(err)
	}
	withGrant := *u
	withGrant.RawQuery = strings.TrimPrefix(key.Query(sas.Grant{Container: "uploads", Permissions: "rwdl", Expires: time.Now().Add(time.Hour)}), "?")
	return &Container{URL: u, Key: &key, Client: NewClient(nil)}, &Container{URL: &withGrant, Client: NewClient(nil)}
}

func TestBlobsAreWrittenReadListedAndDeleted(t *testing.T) {
	byKey, signed := service(t)
	for name, c := range map[string]*Container{"key": byKey, "signature": signed} {
		t.Run(name, func(t *testing.T) {
			for blob, size := range map[string]int{"empty": 0, "a/b c+%41.txt": 1000, "large": 2*blockSize + 1, "full": blockSize} {
				want := bytes.Repeat([]byte("x"), size)
				if err := c.Write(t.Context(), blob, bytes.NewReader(want)); err != nil {
					t.Fatal(err)
				}
				r, err := c.Read(t.Context(), blob)
				if err != nil {
					t.Fatal(err)
				}
				got, err := io.ReadAll(r)
				r.Close()
				b, e := c.Stat(t.Context(), blob)
				if err != nil || e != nil || !bytes.Equal(got, want) || b.Size != int64(size) || b.Modified.IsZero() {
					t.Errorf("%s: %d bytes came, %+v: %v, %v", blob, len(got), b, err, e)
				}
			}
			var names []string
			for marker := ""; ; {
				list, next, err := c.List(t.Context(), "", marker, 3)
				if err != nil {
					t.Fatal(err)
				}
				for _, b := range list {
					names = append(names, b.Name)
				}
				if marker = next; next == "" {
					break
				}
			}
			if got := strings.Join(names, ", "); got != "a/b c+%41.txt, empty, full, large" {
				t.Errorf("the list is %s", got)
			}
			if err := c.Delete(t.Context(), "empty"); err != nil {
				t.Error(err)
			}
			if _, err := c.Read(t.Context(), "empty"); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("a deleted blob: %v", err)
			}
		})
	}
}

func TestAContainerIsMadeOnce(t *testing.T) {
	c, _ := service(t)
	fresh := &Container{URL: c.URL.JoinPath("..", "fresh"), Key: c.Key, Client: c.Client}
	for range 2 {
		if err := fresh.Create(t.Context()); err != nil {
			t.Error(err)
		}
	}
	if err := fresh.Write(t.Context(), "a", strings.NewReader("x")); err != nil {
		t.Error(err)
	}
}

func TestAContentThatBreaksOffIsNotWritten(t *testing.T) {
	c, _ := service(t)
	broken := errors.New("broken")
	content := io.MultiReader(strings.NewReader(strings.Repeat("x", blockSize+1)), readerFunc(func([]byte) (int, error) { return 0, broken }))
	if err := c.Write(t.Context(), "a", content); !errors.Is(err, broken) {
		t.Error(err)
	}
	if _, err := c.Stat(t.Context(), "a"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("there is a blob: %v", err)
	}
}

type readerFunc func([]byte) (int, error)

func (f readerFunc) Read(b []byte) (int, error) { return f(b) }

func TestRedirectsAreNotFollowedAndErrorsHaveNoSignature(t *testing.T) {
	server := httptest.NewServer(http.RedirectHandler("https://example.org/elsewhere", http.StatusFound))
	defer server.Close()
	key, err := sas.NewKey("gemello", []byte("a secret of more than 16 bytes"))
	if err != nil {
		t.Fatal(err)
	}
	_, c := containers(t, server.URL, key)
	_, err = c.Read(t.Context(), "a")
	if e := (*Error)(nil); !errors.As(err, &e) || e.Status != 302 || strings.Contains(err.Error(), "sig") {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.Read(ctx, "a"); err == nil || strings.Contains(err.Error(), "sig") {
		t.Error(err)
	}
}

func TestErrorsOmitTheSignatureThatAServiceRepeats(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("x-ms-error-code", r.URL.RawQuery)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer server.Close()
	address := &url.URL{Scheme: "http", Host: server.Listener.Addr().String(), Path: "/c", RawQuery: "sig=q83vEj%2FRWeJC%3D"}
	c := &Container{URL: address, Client: server.Client()}
	if _, err := c.Stat(t.Context(), "b"); err == nil || !strings.HasSuffix(err.Error(), "403 sig=***") {
		t.Errorf("got %v", err)
	}
}
