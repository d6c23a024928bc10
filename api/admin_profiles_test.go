package api

import (
	"io"
	"net/http"
	"net/http/httptest"
	"runtime/trace"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
)

const gzipMagic = "\x1f\x8b"

func TestOnlyAdminsGetProfiles(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	secrets := b.CreateLevels()
	for path, begins := range map[string]string{
		"": "profile ", "/": "profile ", "/heap": gzipMagic, "/allocs": gzipMagic, "/threadcreate": gzipMagic,
		"/goroutine?debug=2": "goroutine ", "/heap?gc=1": gzipMagic, "/profile?seconds=0.001": gzipMagic, "/trace?seconds=0.001": "go 1.",
	} {
		get := func(secret string) *httptest.ResponseRecorder {
			return b.Call("GET", "/debug/pprof"+path, "", "Authorization", "Bearer "+secret)
		}
		apitest.WantAdminError(t, get(""), 401, "IotHubUnauthorizedAccess")
		for _, secret := range secrets[:apitest.Administrator] {
			apitest.WantRefusal(t, get(secret), 403, "requires the admin role")
		}
		if w := get(secrets[apitest.Administrator]); w.Code != 200 || !strings.HasPrefix(w.Body.String(), begins) {
			t.Errorf("an admin gets %d %.40q from %q", w.Code, w.Body, path)
		}
	}
	if _, pattern := http.DefaultServeMux.Handler(httptest.NewRequest("GET", "/debug/pprof/", nil)); pattern != "" {
		t.Errorf("the default mux serves %s", pattern)
	}
}

func TestBadRequestsForProfilesAreRejected(t *testing.T) {
	b := newAdminBench(t)
	for path, status := range map[string]int{
		"profile?seconds=0": 400, "profile?seconds=NaN": 400, "profile?seconds=3601": 400, "trace?seconds=x": 400,
		"heap?seconds=5": 400, "heap?debug=3": 400, "heap?gc=2": 400, "cmdline": 404, "heap/x": 404,
	} {
		if w := b.Call("GET", "/debug/pprof/"+path, ""); w.Code != status {
			t.Errorf("%s: %d %.200q", path, w.Code, w.Body)
		}
	}
	apitest.WantAdminError(t, b.Call("POST", "/debug/pprof/heap", ""), 405, "MethodNotAllowed")
	if trace.Start(io.Discard) == nil { // otherwise go test is tracing
		defer trace.Stop()
	}
	apitest.WantAdminError(t, b.Call("GET", "/debug/pprof/trace", ""), 409, "Conflict")
}

func TestACPUProfileOutlivesTheTimeoutButNotTheNode(t *testing.T) {
	stopping, done := make(chan struct{}), make(chan *httptest.ResponseRecorder, 1)
	b := newAdminBench(t, func(o *AdminOptions) { o.Timeout, o.Stopping = time.Nanosecond, stopping })
	go func() { done <- b.Call("GET", "/debug/pprof/profile?seconds=3600", "") }()
	select {
	case w := <-done:
		t.Fatalf("the profile ended early with status %d", w.Code)
	case <-time.After(300 * time.Millisecond): // longer than the runtime takes to stop a profile
	}
	close(stopping)
	if w := <-done; w.Code != 200 || !strings.HasPrefix(w.Body.String(), gzipMagic) {
		t.Errorf("the profile of a stopping node: %d %.40q", w.Code, w.Body)
	}
}
