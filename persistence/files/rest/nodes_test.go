package rest

import (
	"errors"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// hubURL is the address to which a sharedDir sends its requests.
const hubURL = "https://hub.test"

// sharedDir is a directory with the container "uploads" and a manual clock. Each request goes to a
// new handler with a new store, as if every request reached another node or a restarted one.
type sharedDir struct {
	endpoint
	options Options
	limits  store.Options
	elapsed atomic.Int64
}

func newSharedDir(t *testing.T) *sharedDir {
	t.Helper()
	key, err := sas.NewKey("gemello", make([]byte, 32))
	if err != nil {
		t.Fatal(err)
	}
	d := &sharedDir{endpoint: endpoint{T: t, url: hubURL, key: key}}
	d.limits = store.Options{Dir: t.TempDir(), Now: d.now}
	d.options = Options{Key: func() (sas.Key, error) { return key, nil }, Now: d.now}
	d.store, err = store.Open(d.limits)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.store.Close() })
	d.ok(201, "PUT", "/uploads?restype=container", "")
	return d
}

func (d *sharedDir) now() time.Time {
	return time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC).Add(time.Duration(d.elapsed.Load()))
}

func (d *sharedDir) advance(seconds int) { d.elapsed.Add(int64(seconds) * int64(time.Second)) }

// call sends a request. The request is signed with the account key unless its path has a SAS.
func (d *sharedDir) call(method, path, body string, headers ...string) answer {
	d.Helper()
	r := d.request(method, path, body, headers...)
	if !strings.Contains(path, "sig=") {
		d.key.Sign(r, d.now())
	}
	o := d.options
	var err error
	if o.Store, err = store.Open(d.limits); err != nil {
		d.Error(err)
		return answer{}
	}
	err = o.Store.Count(d.Context())
	w := httptest.NewRecorder()
	New(o).ServeHTTP(w, r)
	if err := errors.Join(err, o.Store.Close()); err != nil {
		d.Error(err)
	}
	a := answer{w.Code, make(map[string][]string), w.Body.String()}
	for name, values := range w.Header() {
		a.Set(name, values[0])
	}
	return a
}

// ok sends a request that must succeed with the given status.
func (d *sharedDir) ok(status int, method, path, body string, headers ...string) answer {
	d.Helper()
	return d.want(d.call(method, path, body, headers...), status, "")
}

// sas returns the query of a signature for a blob of "uploads", or for the container if blob is "".
func (d *sharedDir) sas(blob, permissions string) string {
	return d.key.Query(sas.Grant{Container: "uploads", Blob: blob, Permissions: permissions, Expires: d.now().Add(time.Hour)})
}

// has fails the test unless the answer has the headers, given as "Name: value".
func (d *sharedDir) has(a answer, headers ...string) {
	d.Helper()
	for _, h := range headers {
		if name, want, _ := strings.Cut(h, ": "); a.Get(name) != want {
			d.Errorf("the header %s is %q, want %q", name, a.Get(name), want)
		}
	}
}

// contains fails the test unless the body of the answer contains the text.
func (d *sharedDir) contains(a answer, text string) {
	d.Helper()
	if !strings.Contains(a.body, text) {
		d.Errorf("the body does not contain %s: %s", text, a.body)
	}
}
