package monitor

import (
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	dto "github.com/prometheus/client_model/go"
	"golang.org/x/sync/singleflight"

	"github.com/gemello/gemello/api"
)

// Endpoint serves /metrics, /livez, /readyz and /healthz to any client, under any host name.
//
// A node passes through three phases: it starts, it runs, and it stops. Its metrics and health
// components can be read only while it runs, between [Endpoint.Attach] and the call of the function
// that Attach returns. In the other phases the Endpoint reports a live process that is not ready.
// A liveness probe therefore does not restart a node that waits for the log or replays it.
//
// Concurrent requests share one reading of the metrics, so many clients cannot multiply that work.
type Endpoint struct {
	mux     *http.ServeMux
	id      Identity
	reading singleflight.Group

	mu      sync.RWMutex // guards the following; held for reading while they are in use
	health  api.Health
	metrics prometheus.Gatherer
}

// NewEndpoint returns the Endpoint of a node that is starting.
func NewEndpoint(id Identity) *Endpoint {
	e := &Endpoint{mux: http.NewServeMux(), id: id}
	e.SetNotRunning("the node is starting", "if the node does not become ready, read its log messages; it may be waiting for the brokers in log.kafka, or for free disk space")
	probes := api.Probes{Health: e}
	e.mux.HandleFunc("GET /livez", probes.Livez)
	e.mux.HandleFunc("GET /readyz", probes.Readyz)
	e.mux.HandleFunc("GET /healthz", probes.Healthz)
	e.mux.Handle("GET /metrics", promhttp.HandlerFor(prometheus.GathererFunc(e.gather), promhttp.HandlerOpts{}))
	return e
}

// Attach makes the Endpoint report on a running node. The returned function ends that, and waits
// until no request uses health or metrics any more.
func (e *Endpoint) Attach(health api.Health, metrics prometheus.Gatherer) (detach func()) {
	e.set(health, metrics)
	return func() { e.SetNotRunning("the node is stopping", "") }
}

// SetNotRunning makes the Endpoint report why the node is not running, and what to do next.
func (e *Endpoint) SetNotRunning(cause, next string) {
	health := components{{
		Name: "process", State: api.Unavailable, Critical: true, Since: time.Now(),
		Cause: cause, Impact: "the node does not serve clients", Next: next,
	}}
	metrics := prometheus.NewRegistry()
	metrics.MustRegister(identityGauges(e.id), healthGauges(health), collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	e.set(health, metrics)
}

func (e *Endpoint) set(health api.Health, metrics prometheus.Gatherer) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.health, e.metrics = health, metrics
}

// ServeHTTP answers one request.
func (e *Endpoint) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("X-Content-Type-Options", "nosniff")
	w.Header().Set("Cache-Control", "no-store")
	e.mux.ServeHTTP(w, r)
}

// Components implements api.Health for the current phase of the node.
func (e *Endpoint) Components() []api.Component {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return e.health.Components()
}

func (e *Endpoint) gather() ([]*dto.MetricFamily, error) {
	result, err, _ := e.reading.Do("", func() (any, error) {
		e.mu.RLock()
		defer e.mu.RUnlock()
		return e.metrics.Gather()
	})
	families, _ := result.([]*dto.MetricFamily)
	return families, err
}
