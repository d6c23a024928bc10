package figures

import (
	"slices"
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// The metrics that figures come from.
const (
	metricRows    = "gemello_pipe_records_out_total"
	metricRecords = "gemello_pipe_records_total"
	metricLag     = "gemello_pipe_watermark_lag_seconds"
)

var (
	metricsMessages    = []string{"gemello_mqtt_messages_received_total", "gemello_amqp_messages_received_total", "gemello_https_messages_received_total", "gemello_bridge_messages_total"}
	metricsBytes       = []string{"gemello_mqtt_received_bytes_total", "gemello_amqp_received_bytes_total", "gemello_https_received_bytes_total", "gemello_bridge_message_bytes_total"}
	metricsConnections = []string{"gemello_mqtt_connections", "gemello_amqp_devices"}
	metricsDisk        = []string{"gemello_log_disk_bytes", "gemello_core_store_bytes"}

	readable = slices.Concat(metricsMessages, metricsBytes, metricsConnections, metricsDisk, []string{metricRows, metricRecords, metricLag})
)

// Registry is a registry of metrics that can read those of the figures alone: to gather all
// takes many times as long, and most of it is histograms and labels that nobody looks at.
type Registry struct {
	*prometheus.Registry

	mu         sync.Mutex // guards the following; nothing is called while it is held
	collectors map[string][]prometheus.Collector
}

// NewRegistry returns an empty registry.
func NewRegistry() *Registry {
	return &Registry{Registry: prometheus.NewRegistry(), collectors: map[string][]prometheus.Collector{}}
}

// Register implements prometheus.Registerer.
func (r *Registry) Register(c prometheus.Collector) error {
	if err := r.Registry.Register(c); err != nil {
		return err
	}
	if name := nameOf(c); slices.Contains(readable, name) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.collectors[name] = append(r.collectors[name], c)
	}
	return nil
}

// MustRegister implements prometheus.Registerer.
func (r *Registry) MustRegister(list ...prometheus.Collector) {
	for _, c := range list {
		if err := r.Register(c); err != nil {
			panic(err)
		}
	}
}

// Unregister implements prometheus.Registerer.
func (r *Registry) Unregister(c prometheus.Collector) bool {
	r.mu.Lock()
	name := nameOf(c)
	r.collectors[name] = slices.DeleteFunc(r.collectors[name], func(o prometheus.Collector) bool { return o == c })
	r.mu.Unlock()
	return r.Registry.Unregister(c)
}

// nameOf is the name of the metric that a collector has, "" if it has several.
func nameOf(c prometheus.Collector) string {
	descs := make(chan *prometheus.Desc)
	go func() {
		c.Describe(descs)
		close(descs)
	}()
	name, n := "", 0
	for d := range descs {
		// A Desc tells its name in its text alone.
		_, after, _ := strings.Cut(d.String(), `fqName: "`)
		name, _, _ = strings.Cut(after, `"`)
		n++
	}
	if n != 1 {
		return ""
	}
	return name
}

// read calls visit with each value of the metric, and reports whether there is such a metric.
func (r *Registry) read(name string, visit func(labels []*dto.LabelPair, value float64)) bool {
	r.mu.Lock()
	list := slices.Clone(r.collectors[name])
	r.mu.Unlock()
	for _, c := range list {
		metrics := make(chan prometheus.Metric, 256)
		go func() {
			c.Collect(metrics)
			close(metrics)
		}()
		for m := range metrics {
			var out dto.Metric
			if m.Write(&out) != nil {
				continue // one that can't be read is missing from /metrics, too
			}
			visit(out.Label, out.GetCounter().GetValue()+out.GetGauge().GetValue())
		}
	}
	return len(list) > 0
}
