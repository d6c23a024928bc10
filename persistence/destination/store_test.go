package destination

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/iotest"
	"time"

	"github.com/gemello/gemello/persistence/disk"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// newBucket returns the bucket "history".
func newBucket(t *testing.T, o BucketOptions) *Bucket {
	o.StageDir = t.TempDir()
	b, err := NewBucket(&url.URL{Scheme: "s3", Host: "history"}, o)
	must(t, err)
	t.Cleanup(b.Close)
	return b
}

// serveBucket returns a prefix in a bucket that is kept in memory.
func serveBucket(t *testing.T) *Bucket {
	var mu sync.Mutex
	objects := map[string][]byte{"hub2/a/1": nil}
	modified := time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		key := strings.TrimPrefix(r.URL.Path, "/history/")
		content, found := objects[key]
		switch {
		case r.Method == http.MethodPut:
			objects[key], _ = io.ReadAll(r.Body)
		case r.Method == http.MethodDelete:
			delete(objects, key)
			w.WriteHeader(http.StatusNoContent)
		case key == "":
			fmt.Fprint(w, "<ListBucketResult>")
			for _, key := range slices.Sorted(maps.Keys(objects)) {
				if strings.HasPrefix(key, r.URL.Query().Get("prefix")) {
					fmt.Fprintf(w, "<Contents><Key>%s</Key><Size>%d</Size><LastModified>2030-01-02T00:00:00Z</LastModified></Contents>", key, len(objects[key]))
				}
			}
			fmt.Fprint(w, "</ListBucketResult>")
		case found:
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, content))
			http.ServeContent(w, r, "", modified, bytes.NewReader(content))
		default:
			w.WriteHeader(http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	b := newBucket(t, BucketOptions{Endpoint: server.URL, Region: "eu", AccessKey: "ACCESS", SecretKey: "SECRET"})
	b.prefix = "hub"
	return b
}

func put(t *testing.T, s Store, name, content string) error {
	return s.Put(t.Context(), name, "text/plain", func(w io.Writer) error {
		_, err := io.WriteString(w, content)
		return err
	})
}

func TestFilesAreReadListedAndRemoved(t *testing.T) {
	for kind, s := range map[string]Store{"folder": NewFolder(FolderOptions{Root: filepath.Join(t.TempDir(), "new")}), "bucket": serveBucket(t)} {
		t.Run(kind, func(t *testing.T) {
			wantList := func(prefix, want string) {
				t.Helper()
				files, err := s.List(t.Context(), prefix)
				must(t, err)
				got := ""
				for _, f := range files {
					got += fmt.Sprintf("%s:%d ", f.Name, f.Size)
					if f.Modified.IsZero() {
						t.Errorf("%s has no modification time", f.Name)
					}
				}
				if got != want {
					t.Errorf("the prefix %q lists %q, want %q", prefix, got, want)
				}
			}
			wantList("", "")
			if _, err := s.Open(t.Context(), "a/1"); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("opening a missing file: %v", err)
			}
			for _, name := range []string{"a/1", "a/b/22", "a-b", "ab/3", ".hidden/4", "a/.5"} {
				must(t, put(t, s, name, name))
			}
			wantList("", "a-b:3 a/1:3 a/b/22:6 ab/3:4 ")
			wantList("a/", "a/1:3 a/b/22:6 ")
			wantList("a/b/2", "a/b/22:6 ")
			wantList("c/", "")

			ctx, cancel := context.WithCancel(t.Context())
			f, err := s.Open(ctx, "a/b/22")
			cancel()
			must(t, err)
			defer f.Close()
			must(t, iotest.TestReader(io.NewSectionReader(f, 0, f.Size()), []byte("a/b/22")))
			if n, err := f.ReadAt(make([]byte, 9), 4); n != 2 || !errors.Is(err, io.EOF) {
				t.Errorf("reading past the end: %d, %v", n, err)
			}
			must(t, s.Remove(t.Context(), "a/b/22"))
			must(t, s.Remove(t.Context(), "a/b/22"))
			wantList("a/", "a/1:3 ")
		})
	}
}

func TestAnOpenObjectDoesNotReadItsReplacement(t *testing.T) {
	b := serveBucket(t)
	must(t, put(t, b, "a", "old"))
	f, err := b.Open(t.Context(), "a")
	must(t, err)
	defer f.Close()
	must(t, put(t, b, "a", "new"))
	if _, err := f.ReadAt(make([]byte, 2), 1); err == nil {
		t.Error("the read succeeded")
	}
}

func TestAFullFolderRefusesWritesAndAllowsRemoval(t *testing.T) {
	free := int64(1 << 30)
	f := NewFolder(FolderOptions{Root: t.TempDir(), Disk: Disk{KeepFree: 100, Free: func(string) (int64, bool) { return free, true }}})
	must(t, put(t, f, "a/b/1", "x"))
	free = 100
	if err := put(t, f, "a/b/2", "x"); !errors.Is(err, disk.ErrFull) {
		t.Errorf("writing to a full disk: %v", err)
	}
	f.o.Disk.Exempt = func(name string) bool { return name == "list" }
	must(t, put(t, f, "list", "x"))
	must(t, f.Remove(t.Context(), "a/b/1"))
	if _, err := os.Stat(f.Locate("a")); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("the empty directory was not removed: %v", err)
	}
}
