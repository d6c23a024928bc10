package file

import (
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

// startWriteOnlyBucket starts an S3 server that allows only s3:PutObject and ignores conditions. It
// returns a definition for the server, and a function that returns the stored files.
func startWriteOnlyBucket(t *testing.T) (definition.Sink, func() map[string][]byte) {
	var mu sync.Mutex
	objects := map[string][]byte{}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, err := io.ReadAll(r.Body)
		if err != nil || r.Method != http.MethodPut {
			w.WriteHeader(http.StatusForbidden)
			return
		}

		mu.Lock()
		defer mu.Unlock()
		objects[r.URL.Path] = content
	}))
	t.Cleanup(server.Close)

	def := definition.Sink{Files: "s3://history", S3Endpoint: server.URL, S3Region: "eu", S3AccessKey: "id", S3SecretKey: "key"}
	return def, func() map[string][]byte {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(objects)
	}
}

func TestASinkThatMayOnlyWriteKeepsEachRowOnce(t *testing.T) {
	env, blobs := sinktest.NewEnv(t), newBlobServer(t)

	t.Run("S3", func(t *testing.T) {
		def, stored := startWriteOnlyBucket(t)
		keepsEachRowOnce(newRig(t, env), def, stored)
	})

	for name, scheme := range map[string]string{"Azure": "http", "the hub's own container": "https"} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, env)
			r.o.OwnBlobs = blobs.Containers()
			def := definition.Sink{Files: strings.Replace(blobs.sasURL("history", "/"+scheme, "w"), "http", scheme, 1)}
			keepsEachRowOnce(r, def, func() map[string][]byte { return blobs.blobs(t, scheme+"/") })
		})
	}
}

// keepsEachRowOnce uses the same offsets for other rows, and kills the writer before and after their file appears.
func keepsEachRowOnce(r *rig, def definition.Sink, stored func() map[string][]byte) {
	open := func() *writer {
		r.now = r.now.Add(time.Second)
		w, err := newSink(r.T, def, r.o).Open(r.Context(), r.partition)
		must(r, err)
		r.Cleanup(w.Close)
		return w.(*writer)
	}

	must(r, r.deliver(open(), r.numbered(0, 2)))
	w := open()
	must(r, w.Rewind(r.Context(), 0, w.Trail()))

	later := r.batch(0, `{"n":7}`, `{"n":8}`)
	killBefore := func(func() error) error { return errKilled }
	killAfter := func(put func() error) error { return errors.Join(put(), errKilled) }
	for _, kill := range []func(func() error) error{killBefore, killAfter} {
		interrupt(w, kill)
		if err := r.deliver(w, later); !errors.Is(err, errKilled) {
			r.Fatal(err)
		}

		w = open()
		r.wantResume(w, 0)
	}
	must(r, r.deliver(w, later))

	if got := slices.Sorted(slices.Values(numbersIn(r.T, stored()))); !slices.Equal(got, []int{0, 1, 7, 8}) {
		r.Errorf("the files have the rows %v, want 0, 1, 7 and 8", got)
	}
}
