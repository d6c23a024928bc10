package api

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
)

// fakeFiles has contents by name.
type fakeFiles map[string]string

func (f fakeFiles) ListFiles(_ context.Context, prefix, from string, most int) (list []File, next string, err error) {
	for name, content := range f {
		if strings.HasPrefix(name, prefix) {
			list = append(list, File{Name: name, Size: int64(len(content)), Modified: apitest.Time})
		}
	}
	return list, fmt.Sprintf("%s+%d", from, most), nil
}

func (f fakeFiles) ReadFile(_ context.Context, name string) (io.ReadCloser, error) {
	content, ok := f[name]
	if !ok {
		return nil, fmt.Errorf("%w: %s", device.ErrNoObject, name)
	}
	return io.NopCloser(strings.NewReader(content)), nil
}

func (f fakeFiles) DeleteFile(_ context.Context, name string, _ bool) error {
	delete(f, name)
	return nil
}

func (f fakeFiles) FileURL(name string, write bool, expires time.Time) (string, error) {
	return fmt.Sprintf("https://hub/%s?write=%v&for=%s", name, write, expires.Sub(apitest.Time)), nil
}

func (f fakeFiles) FilesConnectionString(host string) (string, error) { return "for " + host, nil }

func (f fakeFiles) RotateFilesKey(context.Context, device.Audit) error { return nil }

func TestFilesOfDevicesOverTheAdminAPI(t *testing.T) {
	files := fakeFiles{"d1/x/y.jpg": "picture", "d2/z": ""}
	b := newAdminBench(t, func(o *AdminOptions) { o.Files = files })
	for _, c := range []struct {
		method, path string
		status       int
		want         string
	}{
		{"GET", "files?prefix=d1/&limit=5&after=x", 200, `{"files":[{"name":"d1/x/y.jpg","size":7,"modified":"` + apitest.Time.Format(time.RFC3339Nano) + `"}],"next":"x+5"}`},
		{"GET", "files/d1%2Fx%2Fy.jpg", 200, "picture"},
		{"GET", "files/d2%2Fz", 200, ""},
		{"GET", "files/d2%2Fnone", 404, ""},
		{"GET", "files/d1%2Fx%2Fy.jpg/url?seconds=60&write=true", 200, `https://hub/d1/x/y.jpg?write=true\u0026for=1m0s`},
		{"GET", "files/d1%2Fx%2Fy.jpg/url", 200, `write=false\u0026for=1h0m0s`},
		{"GET", "files/d1%2Fx%2Fy.jpg/url?seconds=0", 400, ""},
		{"DELETE", "files/d2%2Fz", 204, ""},
		{"POST", "files-key/regenerate", 204, ""},
		{"GET", "connection-string?files=true&hostname=h", 200, "for h"},
	} {
		w := b.Call(c.method, "/api/v1/"+c.path, "")
		body := strings.TrimSpace(w.Body.String())
		if w.Code != c.status || !strings.Contains(strings.ReplaceAll(body, "&", `\u0026`), c.want) {
			t.Errorf("%s %s: %d %s, want %d %s", c.method, c.path, w.Code, body, c.status, c.want)
		}
	}
	if len(files) != 1 {
		t.Errorf("%d files are left", len(files))
	}
}

// fakeNotices has one notice until it is settled.
type fakeNotices struct {
	notice  *device.FileDelivery
	settled []string
}

func (f *fakeNotices) ReceiveFile(context.Context, device.Audit) (*device.FileDelivery, error) {
	return f.notice, nil
}

func (f *fakeNotices) SettleFile(_ context.Context, lock string, o device.Outcome, _ device.Audit) error {
	if f.notice == nil || lock != f.notice.Lock {
		return device.ErrLockLost
	}
	f.settled, f.notice = append(f.settled, o.String()), nil
	return nil
}

func TestServicesReadNoticesOfFiles(t *testing.T) {
	f := &fakeNotices{notice: &device.FileDelivery{Lock: "l1", FileNotice: device.FileNotice{
		DeviceID: "d1", BlobURI: "https://hub/uploads/d1/x", BlobName: "d1/x", Size: 7, Updated: apitest.Time, Enqueued: apitest.Time,
	}}}
	b := newBench(t)
	b.service.files = f
	const path = "/messages/servicebound/filenotifications"
	ask := func(method, path string, status int) *httptest.ResponseRecorder {
		t.Helper()
		w := b.do(method, path, "")
		if w.Code != status {
			t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
		}
		return w
	}
	w := ask("GET", path, http.StatusOK)
	var got map[string]any
	if err := json.Unmarshal(w.Body.Bytes(), &got); err != nil || got["blobName"] != "d1/x" || got["blobSizeInBytes"] != 7.0 || w.Header()["ETag"][0] != `"l1"` {
		t.Errorf("%s with %v: %v", w.Body, w.Header(), err)
	}
	ask("DELETE", path+"/l2", http.StatusPreconditionFailed)
	ask("DELETE", path+"/l1", http.StatusNoContent)
	ask("GET", path, http.StatusNoContent)
	if len(f.settled) != 1 || f.settled[0] != "complete" {
		t.Errorf("settled %v", f.settled)
	}
}
