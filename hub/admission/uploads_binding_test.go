package admission

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/ingest/https"
)

// uploadRig is an httpsRig with a blob endpoint.
type uploadRig struct {
	*httpsRig
	uploads *Uploads
}

func newUploadRig(t *testing.T) uploadRig {
	r, now := newHTTPSRig(t), time.Now()
	uploads := r.newUploads(&now)
	r.handler = https.New(https.Options{Hub: Requests{Hub: r.hub, Uploads: uploads}})
	return uploadRig{r, uploads}
}

// blob sends a request to an upload URL, and checks the status.
func (r uploadRig) blob(what string, status int, method string, u https.Upload, query string, body io.Reader) {
	r.t.Helper()
	q := httptest.NewRequest(method, "https://"+u.Host+"/"+u.Container+"/"+u.Blob+u.Token+query, body)
	q.Header.Set("x-ms-blob-type", "BlockBlob")
	if q.ContentLength < 0 {
		q.ContentLength = 1
	}
	w := httptest.NewRecorder()
	if r.uploads.Files.ServeHTTP(w, q); w.Code != status {
		r.t.Errorf("%s: %s %s got %d %s, want %d", what, method, query, w.Code, w.Body, status)
	}
}

// update writes the identity of d1 again, with its keys sealed anew.
func (r uploadRig) update(status device.Status, keys credential.Keys) {
	r.t.Helper()
	c := device.Change{Wanted: device.Identity{DeviceID: "d1", Status: status}, IfMatch: "*", Audit: hubtest.Audit}
	if err := r.Sealer.SealDevice(&c.Wanted, keys); err != nil {
		r.t.Fatal(err)
	}
	if _, err := r.PutIdentity(r.t.Context(), c); err != nil {
		r.t.Fatal(err)
	}
}

func (r uploadRig) deleteDevice() {
	r.t.Helper()
	if err := r.DeleteIdentity(r.t.Context(), device.Ref{Device: "d1"}, "*", hubtest.Audit); err != nil {
		r.t.Fatal(err)
	}
}

func TestAnUploadURLEndsWithTheAccessOfItsDevice(t *testing.T) {
	r, keys := newUploadRig(t), hubtest.Keys(t)
	other, err := credential.NewKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	u := r.begin("f")
	r.update(device.Enabled, keys)
	r.blob("after an update that changed nothing", 201, "PUT", u, "", strings.NewReader("x"))
	for _, c := range []struct {
		name   string
		change func()
	}{
		{"disabled and enabled", func() {
			r.update(device.Disabled, keys)
			r.blob("disabled", 403, "GET", u, "", nil)
			r.update(device.Enabled, keys)
		}},
		{"new key", func() { r.update(device.Enabled, credential.Keys{Primary: keys.Primary, Secondary: other}) }},
		{"deleted and created", func() {
			r.deleteDevice()
			r.blob("deleted", 403, "GET", u, "", nil)
			r.MakeDevice(t, "d1")
		}},
	} {
		u = r.begin("f")
		r.blob("before "+c.name, 201, "PUT", u, "", strings.NewReader("x"))
		c.change()
		r.blob(c.name, 403, "GET", u, "", nil)
		r.blob(c.name, 403, "PUT", u, "", strings.NewReader("x"))
	}
	p, _ := r.policies.Policy("device")
	r.token = credential.Sign("hub.example.org/devices/d1", time.Now().Add(time.Hour), p.Keys.Primary, "device")
	u = r.begin("f")
	r.blob("by a policy", 201, "PUT", u, "", strings.NewReader("x"))
	if _, err := r.policies.Rotate(t.Context(), "device", credential.Primary, hubtest.Audit); err != nil {
		t.Fatal(err)
	}
	r.blob("new key of the policy", 403, "GET", u, "", nil)
}

func TestAnUploadURLObeysTheFilterForDevices(t *testing.T) {
	r, accepted := newHTTPSRig(t), true
	r.hub.Accepts = func(netip.Addr) bool { return accepted }
	now := time.Now()
	ur := uploadRig{r, r.newUploads(&now)}
	r.handler = https.New(https.Options{Hub: Requests{Hub: r.hub, Uploads: ur.uploads}})
	u := r.begin("f")
	accepted = false
	ur.blob("rejected", 403, "PUT", u, "", strings.NewReader("x"))
}

// lateBody runs a function before it gives its one byte.
type lateBody func()

func (b lateBody) Read(p []byte) (int, error) { b(); return copy(p, "x"), io.EOF }

func TestABodyThatEndsAfterTheDeviceWasDisabledIsDropped(t *testing.T) {
	t.Parallel()
	r := newUploadRig(t)
	for _, query := range []string{"", "&comp=block&blockid=AAAA"} {
		r.blob("disabled meanwhile", 403, "PUT", r.begin("f"), query, lateBody(func() { r.update(device.Disabled, hubtest.Keys(t)) }))
		r.update(device.Enabled, hubtest.Keys(t))
	}
	r.blob("afterwards", 404, "GET", r.begin("f"), "&comp=blocklist&blocklisttype=all", nil)
}

func TestASuccessorDoesNotReadTheFilesOfItsPredecessor(t *testing.T) {
	r := newUploadRig(t)
	u := r.begin("f")
	r.blob("predecessor", 201, "PUT", u, "", strings.NewReader("secret"))
	r.blob("predecessor", 201, "PUT", u, "&comp=block&blockid=AAAA", strings.NewReader("secret"))
	r.blob("predecessor", 200, "GET", u, "", nil)
	written := time.Now()
	r.deleteDevice()
	// Creation times have milliseconds, and the log's clock may be a little behind this one.
	hubtest.Eventually(t, "the clock has moved on", func() bool { return time.Since(written) > 100*time.Millisecond })
	r.MakeDevice(t, "d1")
	u = r.begin("f")
	r.blob("successor", 404, "GET", u, "", nil)
	r.blob("successor", 400, "PUT", u, "&comp=blocklist", strings.NewReader("<BlockList><Latest>AAAA</Latest></BlockList>"))
	r.blob("successor", 201, "PUT", u, "", strings.NewReader("own"))
	r.blob("successor", 200, "GET", u, "", nil)
}

func TestEndedUploadsDoNotCountAsOpen(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	var b uploadBook
	now := time.Unix(1_800_000_000, 0)
	numbered := func(n int, deviceID string) upload {
		u := upload{device: deviceID, expires: now.Add(time.Hour)}
		copy(u.id[:], fmt.Sprint(n))
		return u
	}
	for n := range allUploads + 10 {
		u := numbered(n, "d1")
		if err := b.begin(u, now); err != nil || !b.claim(u, now) {
			t.Fatalf("upload %d: %v", n, err)
		}
		b.finish(u, true)
	}
	if len(b.ended.byID) != allUploads || len(b.byDevice) != 0 {
		t.Errorf("%d ended uploads and %d devices are remembered", len(b.ended.byID), len(b.byDevice))
	}
	for n := range allUploads {
		if err := b.begin(numbered(-n-1, fmt.Sprint(n)), now); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.begin(numbered(0, "d1"), now); !errors.Is(err, device.ErrBusy) {
		t.Errorf("a device without open uploads on a full node: %v", err)
	}
	if err := b.begin(numbered(0, "d1"), now.Add(time.Hour)); err != nil {
		t.Errorf("when the others have expired: %v", err)
	}
}
