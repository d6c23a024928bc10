package file

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files"
	"github.com/gemello/gemello/persistence/files/account"
	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

const soon = "20ms"

func TestFolderPassesTheSuite(t *testing.T) {
	t.Parallel()
	sinktest.Run(t, sinktest.Kind{ExactlyOnce: true, New: func(t *testing.T, env sinktest.Env) sinktest.Destination {
		o := options(t, env)
		var full atomic.Bool
		o.Free = func(dir string) (int64, bool) { return -1, full.Load() && dir != o.SpoolDir }
		return sinktest.Destination{
			Sink:      func() sinks.Sink { return newSink(t, definition.Sink{Files: "a/b", Every: soon}, o) },
			Delivered: func() []int { return numbersIn(t, filesIn(t, filepath.Join(o.ArchiveDir, "a/b"))) },
			Outage:    func() func() { full.Store(true); return func() { full.Store(false) } },
		}
	}})
}

func TestBadDestinationsAreRefusedWithoutTheirSecrets(t *testing.T) {
	o := Options{ArchiveDir: t.TempDir()}
	for _, c := range []struct {
		def  definition.Sink
		want string
	}{
		{definition.Sink{Files: "../history"}, "outside archive.dir"},
		{definition.Sink{Files: "a/../../history"}, "outside archive.dir"},
		{definition.Sink{Files: o.ArchiveDir + "-other"}, "outside archive.dir"},
		{definition.Sink{Files: "."}, "dot"},
		{definition.Sink{Files: ".gemello/nodes"}, "dot"},
		{definition.Sink{Files: "host/container?sig=SECRET"}, "SAS URL"},
		{definition.Sink{Files: "ftp://u:SECRET@host/x"}, "SAS URL"},
		{definition.Sink{Files: "https://host:x/c?sig=SECRET"}, "SAS URL"},
		{definition.Sink{Files: "https://host/c?key=SECRET"}, "sig="},
		{definition.Sink{Files: "s3://bucket"}, "--s3-access-key"},
		{definition.Sink{Files: "s3://bucket?secret=SECRET"}, "--s3-endpoint"},
		{definition.Sink{Files: "s3://bucket", S3Endpoint: "https://u:SECRET@host"}, "endpoint"},
		{definition.Sink{Files: "history", Columns: "n:number"}, "unknown column type"},
	} {
		if _, err := New(c.def, o); err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "SECRET") {
			t.Errorf("%s: %v, want %q", c.def.Files, err, c.want)
		}
	}
	newSink(t, definition.Sink{Files: filepath.Join(o.ArchiveDir, "history")}, o)
}

func TestLinksCannotLeadOutOfTheArchive(t *testing.T) {
	r, outside := newRig(t, sinktest.NewEnv(t)), t.TempDir()
	must(t, os.Symlink(outside, filepath.Join(r.o.ArchiveDir, "link")))
	for _, name := range []string{"link", "link/below"} {
		if err := newSink(t, definition.Sink{Files: name}, r.o).Check(t.Context()); err == nil || !strings.Contains(err.Error(), "inside archive.dir") {
			t.Errorf("%s: %v", name, err)
		}
	}
	w := r.open(definition.Sink{})
	must(t, os.Symlink(outside, filepath.Join(r.folder(), "date=2030-01-02")))
	if err := r.deliver(w, r.numbered(0, 1)); err == nil {
		t.Error("a file was written through a link")
	}
	if entries, _ := os.ReadDir(outside); len(entries) > 0 {
		t.Errorf("outside the archive: %v", entries)
	}
}

func TestAFolderThatIsNotSharedIsRefused(t *testing.T) {
	r, notShared := newRig(t, sinktest.NewEnv(t)), errors.New("not shared")
	var answer error
	r.o.CheckShared = func(context.Context) error { return answer }
	w := r.open(definition.Sink{})
	answer = notShared
	for _, err := range []error{w.sink.Check(t.Context()), r.deliver(w, r.numbered(0, 1))} {
		if !errors.Is(err, notShared) {
			t.Error(err)
		}
	}
	r.wantFiles()
}

// blobServer is the hub's blob endpoint with the container "history".
type blobServer struct {
	*files.Files
	*httptest.Server
	key  sas.Key
	down atomic.Bool
}

func newBlobServer(t *testing.T) *blobServer {
	f, err := files.Open(files.Options{Container: "history", Hub: "hub", HubKey: []byte("key"), Hostnames: []string{"127.0.0.1"}, Store: store.Options{Dir: t.TempDir()}})
	must(t, err)
	t.Cleanup(func() { f.Close() })
	connection, err := f.ConnectionString("127.0.0.1")
	must(t, err)
	parts := strings.Split(connection, ";")
	b := &blobServer{Files: f}
	b.key, err = sas.ParseKey(strings.TrimPrefix(parts[1], "AccountName="), strings.TrimPrefix(parts[2], "AccountKey="))
	must(t, err)
	b.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if b.down.Load() {
			w.WriteHeader(http.StatusConflict) // which the client does not retry for seconds
		} else {
			f.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(b.Server.Close)
	return b
}

func (b *blobServer) sasURL(container, prefix, permissions string) string {
	query := b.key.Query(sas.Grant{Container: container, Permissions: permissions, Expires: time.Now().Add(time.Hour)})
	return fmt.Sprintf("%s/%s/%s%s?%s", b.URL, b.key.Account, container, prefix, strings.TrimPrefix(query, "?"))
}

func (b *blobServer) blobs(t *testing.T, prefix string) map[string][]byte {
	u, err := url.Parse(b.sasURL("history", "", "rl"))
	must(t, err)
	c := account.Container{URL: u, Client: b.Client()}
	list, _, err := c.List(t.Context(), prefix, "", 5000)
	must(t, err)
	blobs := map[string][]byte{}
	for _, blob := range list {
		content, err := c.Read(t.Context(), blob.Name)
		must(t, err)
		blobs[blob.Name], err = io.ReadAll(content)
		must(t, errors.Join(err, content.Close()))
	}
	return blobs
}

func TestContainerPassesTheSuite(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	b := newBlobServer(t)
	sinktest.Run(t, sinktest.Kind{ExactlyOnce: true, New: func(t *testing.T, env sinktest.Env) sinktest.Destination {
		def, o := definition.Sink{Files: b.sasURL("history", "/"+env.Hub, "w"), Format: "jsonl", Every: soon}, options(t, env)
		return sinktest.Destination{
			Sink: func() sinks.Sink { return newSink(t, def, o) },
			Delivered: func() []int {
				if b.down.Load() {
					return nil
				}
				return numbersIn(t, b.blobs(t, env.Hub+"/"))
			},
			Outage: func() func() { b.down.Store(true); return func() { b.down.Store(false) } },
		}
	}})
}

func TestContainerIsCheckedAndWritten(t *testing.T) {
	b, env := newBlobServer(t), sinktest.NewEnv(t)
	for _, scheme := range []string{"http", "https"} { // with https, the endpoint is the hub's own
		t.Run(scheme, func(t *testing.T) {
			r := newRig(t, env)
			r.o.OwnBlobs = b.Containers()
			sink := func(container, permissions string) *Sink {
				return newSink(t, definition.Sink{Files: strings.Replace(b.sasURL(container, "/"+scheme, permissions), "http", scheme, 1)}, r.o)
			}
			for _, bad := range []*Sink{sink("history", "r"), sink("missing", "w")} {
				if err := bad.Check(t.Context()); err == nil || strings.Contains(err.Error(), "sig=") {
					t.Errorf("a bad container: %v", err)
				}
			}
			good := sink("history", "w")
			must(t, good.Check(t.Context()))
			w, err := good.Open(t.Context(), r.partition)
			must(t, err)
			defer w.Close()
			must(t, r.deliver(w.(*writer), r.numbered(0, 3)))
			if all, dated := b.blobs(t, scheme+"/"), b.blobs(t, scheme+"/date=2030-01-02/t-"); len(all) != 1 || len(numbersIn(t, dated)) != 3 {
				t.Errorf("%d blobs with the rows %v", len(all), numbersIn(t, dated))
			}
		})
	}
}
