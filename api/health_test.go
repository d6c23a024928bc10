package api

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
)

type fakeHealth []Component

func (f fakeHealth) Components() []Component { return f }

func TestMetricsNeedATokenUnlessTheyAreOpen(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) {
		o.Metrics = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "x 1\n") })
	})

	for _, path := range []string{"/metrics", "/METRICS", "/metrics/", "//metrics"} {
		for _, authorization := range []string{"", "Bearer wrong"} {
			if w := b.Call("GET", path, "", "Authorization", authorization); w.Code == 200 {
				t.Errorf("%s with %q: %s", path, authorization, w.Body)
			}
		}
	}
	if w := b.Call("GET", "/metrics", ""); w.Code != 200 || w.Body.String() != "x 1\n" {
		t.Errorf("with the admin token: %d %s", w.Code, w.Body)
	}
	if w := b.Call("GET", "/livez", "", "Authorization", ""); w.Code != 200 {
		t.Errorf("a probe without a token: %d %s", w.Code, w.Body)
	}
}

func TestProbesAndMetricsAreOpen(t *testing.T) {
	reg := prometheus.NewRegistry()
	health := fakeHealth{{Name: "log", State: Available, Critical: true}, {Name: "pipeline temperature", State: Unavailable, Cause: "topic temperature was deleted"}}
	b := newAdminBench(t, func(o *AdminOptions) {
		o.Health, o.Registerer, o.OpenMetrics = health, reg, true
		o.Metrics = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "x 1\n") })
	})
	for path, want := range map[string]string{"/livez": "ok\n", "/readyz": "ok\n", "/metrics": "x 1\n"} {
		if w := b.Call("GET", path, "", "Authorization", ""); w.Code != 200 || w.Body.String() != want {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
	w := b.Call("GET", "/healthz?verbose", "", "Authorization", "")
	if w.Code != 200 || !strings.Contains(w.Body.String(), `"status":"degraded"`) || !strings.Contains(w.Body.String(), "topic temperature was deleted") {
		t.Errorf("healthz: %d %s", w.Code, w.Body)
	}
	health[0].State, health[0].Cause = Degraded, "recovering"
	if w := b.Call("GET", "/readyz", ""); w.Code != 503 || !strings.Contains(w.Body.String(), "recovering") {
		t.Errorf("readyz while a critical part starts: %d %s", w.Code, w.Body)
	}
	if w := b.Call("GET", "/healthz", ""); w.Code != 200 {
		t.Errorf("healthz while a critical part starts: %d", w.Code)
	}
	health[0].State, health[0].Cause = Unavailable, "no answer since 03:04"
	w = b.Call("GET", "/readyz", "", "Authorization", "")
	if w.Code != 503 || !strings.Contains(w.Body.String(), "no answer since 03:04") || strings.Contains(w.Body.String(), "temperature") {
		t.Errorf("readyz: %d %s", w.Code, w.Body)
	}
	if w := b.Call("GET", "/healthz", ""); w.Code != 503 {
		t.Errorf("healthz: %d", w.Code)
	}
	if w := b.Call("GET", "/livez", ""); w.Code != 200 {
		t.Errorf("livez: %d", w.Code)
	}
	b.Call("GET", "/api/v1/devices", "", "Authorization", "")
	if n := testutil.ToFloat64(b.admin.Metrics.Denied.WithLabelValues("token")); n != 1 {
		t.Errorf("%v refusals were counted", n)
	}
}

func TestOnlyUsersSeeTheDetailsOfHealth(t *testing.T) {
	b := newAdminBench(t, func(o *AdminOptions) {
		o.Health = fakeHealth{{Name: "sink s", State: Unavailable, Critical: true, Cause: "retrying", Detail: "cannot store pulse 181"}}
	})
	for _, path := range []string{"/healthz", "/readyz"} {
		if body := b.Call("GET", path, "", "Authorization", "").Body.String(); !strings.Contains(body, `"cause":"retrying"`) || strings.Contains(body, "pulse") {
			t.Errorf("%s: %s", path, body)
		}
	}
	if w := b.Call("GET", "/api/v1/health", ""); w.Code != 200 || !strings.Contains(w.Body.String(), `"cause":"cannot store pulse 181"`) {
		t.Errorf("with credentials: %d %s", w.Code, w.Body)
	}
}
