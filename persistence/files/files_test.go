package files

import (
	"errors"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

func open(t *testing.T, change func(*Options)) *Files {
	t.Helper()
	o := Options{Container: "uploads", Hub: "my-hub", HubKey: make([]byte, 32), Hostnames: []string{"hub.example.org"}, Store: store.Options{Dir: t.TempDir()}}
	if change != nil {
		change(&o)
	}
	f, err := Open(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f
}

func TestADeviceUploadsWhereItIsTold(t *testing.T) {
	f := open(t, nil)
	g, err := f.Grant("hub.example.org:8443", "dev1/a b.txt", "rw", time.Now().Add(time.Hour))
	if err != nil || !strings.HasPrefix(g.URL(), "https://hub.example.org:8443/uploads/dev1/a%20b.txt?") || g.Query[0] != '?' {
		t.Fatal(g.URL(), err)
	}
	r := httptest.NewRequest("PUT", g.URL(), strings.NewReader("hello"))
	r.Header.Set("x-ms-blob-type", "BlockBlob")
	if !f.Handles(r) {
		t.Fatal("it is not for the endpoint")
	}
	w := httptest.NewRecorder()
	if f.ServeHTTP(w, r); w.Code != http.StatusCreated {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	if i, err := f.Stat(t.Context(), "dev1/a b.txt"); err != nil || i.Size != 5 {
		t.Errorf("%+v: %v", i, err)
	}
	list, next, err := f.List(t.Context(), "dev1/", "", 10)
	if err != nil || len(list) != 1 || next != "" {
		t.Errorf("%+v, %q: %v", list, next, err)
	}
	if err := f.Delete(t.Context(), "dev1/a b.txt", false); err != nil {
		t.Error(err)
	}
	if _, err := f.Read(t.Context(), "dev1/a b.txt"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("deleted: %v", err)
	}
}

func TestAnAccountElsewhereIsOnlySignedFor(t *testing.T) {
	key := strings.Repeat("QUFB", 16)
	f := open(t, func(o *Options) { o.Account, o.AccountKey = "https://acme.blob.core.windows.net/", key })
	g, err := f.GrantUpload("hub.example.org", "dev1/x", "binding", time.Now().Add(time.Hour))
	if err != nil || strings.Contains(g.Query, "binding") || g.Host != "acme.blob.core.windows.net" || f.Handles(httptest.NewRequest("PUT", g.URL(), nil)) {
		t.Errorf("%+v", g)
	}
	got, err := f.ConnectionString("x")
	if want := "DefaultEndpointsProtocol=https;AccountName=acme;AccountKey=" + key + ";BlobEndpoint=https://acme.blob.core.windows.net/"; err != nil || got != want {
		t.Errorf("%s, want %s", got, want)
	}
	f = open(t, func(o *Options) { o.Account, o.AccountKey = "https://127.0.0.1:10000/devstoreaccount1", key })
	if g := f.Locate("x", "dev1/x"); g.URI() != "https://127.0.0.1:10000/devstoreaccount1/uploads/dev1/x" {
		t.Errorf("%+v", g)
	}
	for _, bad := range []string{"http://x.example.org", "x", "https://a.example.org/b/c", "https://a.example.org?sig=x"} {
		if _, _, err := ParseAccount(bad); err == nil {
			t.Errorf("%s is an account", bad)
		}
	}
}

func TestConnectionStringsHaveTheFormThatSDKsRead(t *testing.T) {
	f := open(t, nil)
	for host, want := range map[string]string{
		"hub.example.org": "https://hub.example.org/", "localhost:8443": "https://localhost:8443/myhub", "127.0.0.1": "https://127.0.0.1/myhub", "[::1]:443": "https://[::1]:443/myhub",
	} {
		if got, err := f.ConnectionString(host); err != nil || !strings.HasSuffix(got, ";BlobEndpoint="+want) || !strings.Contains(got, "AccountName=myhub;") {
			t.Errorf("%s: %s", host, got)
		}
	}
}

func TestJobsUseTheOwnContainersAndNamedHosts(t *testing.T) {
	f := open(t, nil)
	c := f.Containers()
	container := func(permissions string) string {
		return "https://hub.example.org:8443/uploads" + f.key.Query(sas.Grant{Container: "uploads", Permissions: permissions, Expires: time.Now().Add(time.Hour)})
	}
	all := container("rwdl")
	if err := c.Write(t.Context(), all, "devices.txt", strings.NewReader("one")); err != nil {
		t.Fatal(err)
	}
	if err := c.Write(t.Context(), all, "devices.txt", io.MultiReader(strings.NewReader("two"), strings.NewReader(" lines"))); err != nil {
		t.Fatal(err)
	}
	r, err := c.Read(t.Context(), container("r"), "devices.txt")
	if err != nil {
		t.Fatal(err)
	}
	b, _ := io.ReadAll(r)
	r.Close()
	if string(b) != "two lines" || f.own.Used() != 8<<10 {
		t.Errorf("%q, %d bytes", b, f.own.Used())
	}
	if _, err := c.Read(t.Context(), all, "none"); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a blob that is not there: %v", err)
	}
	if err := c.Write(t.Context(), container("r"), "x", strings.NewReader("")); !errors.Is(err, sas.ErrRefused) {
		t.Errorf("without the right: %v", err)
	}
	for _, bad := range []string{"https://other.example.org/uploads?sig=x", "http://hub.example.org/uploads", "uploads", "https://hub.example.org/uploads?sig=x"} {
		if _, err := c.Read(t.Context(), bad, "x"); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
