package monitor

import (
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/gemello/gemello/api"
)

// changingHealth counts how often it is read.
type changingHealth struct {
	list  []api.Component
	reads int
}

func (h *changingHealth) Components() []api.Component {
	h.reads++
	return h.list
}

func TestHealthMetricsFollowTheComponents(t *testing.T) {
	health := &changingHealth{list: []api.Component{
		{Name: "log", State: api.Unavailable, Critical: true}, {Name: "log", State: api.Degraded},
		{Name: "node b", State: api.Unknown}, {Name: "CA /etc/\xff.pem", State: api.Available},
	}}
	var now time.Duration
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(healthGauges(&RecentHealth{Health: health, Elapsed: func() time.Duration { return now }}, "log"))
	check := func(want ...string) {
		t.Helper()
		w := httptest.NewRecorder()
		promhttp.HandlerFor(registry, promhttp.HandlerOpts{}).ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
		var got []string
		for line := range strings.Lines(w.Body.String()) {
			if series, ok := strings.CutPrefix(strings.TrimSpace(line), "gemello_health_"); ok {
				got = append(got, series)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("the metrics are\n%q, want\n%q", got, want)
		}
	}
	for range 3 {
		check(`component_status{component="CA /etc/?.pem"} 0`, `component_status{component="log"} 2`, `component_status{component="node b"} 1`, "ready 0", "status 2")
	}
	if health.reads != 1 {
		t.Errorf("three scrapes at one moment have read the health %d times", health.reads)
	}
	health.list, now = []api.Component{{Name: "disk", State: api.Available}}, healthAge
	check(`component_status{component="disk"} 0`, `component_status{component="log"} 0`, "ready 1", "status 0")
}
