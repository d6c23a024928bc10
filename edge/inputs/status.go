package inputs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// outcome says how a message left its input. All outcomes but delivered are reasons for a drop.
type outcome string

const (
	delivered  outcome = "delivered"
	expired    outcome = "expired"    // its time to live ended
	full       outcome = "store_full" // the inputs exceeded their limit on disk
	rejected   outcome = "rejected"   // by the module, or too large for the module's client
	unreadable outcome = "unreadable" // its properties are malformed
	removed    outcome = "removed"    // a deployment has removed the module and the routes to the input
)

// Input is the state of one input of a module. The counts of delivered and dropped messages begin
// when the gateway starts.
type Input struct {
	Module       string           `json:"module"`
	Input        string           `json:"input"`
	Waiting      int64            `json:"waiting"`
	WaitingBytes int64            `json:"waitingBytes"`
	Delivered    int64            `json:"delivered"`
	Dropped      map[string]int64 `json:"dropped,omitempty"` // by reason
}

// Status returns all inputs, sorted by module and name.
func (s *Service) Status() []Input {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []Input
	for _, q := range s.queues {
		in := Input{Module: q.module, Input: q.input, Waiting: q.waiting, WaitingBytes: q.waitingBytes, Delivered: q.settled[delivered], Dropped: map[string]int64{}}
		for o, n := range q.settled {
			if o != delivered {
				in.Dropped[string(o)] = n
			}
		}
		all = append(all, in)
	}
	slices.SortFunc(all, func(a, b Input) int {
		return cmp.Or(strings.Compare(a.Module, b.Module), strings.Compare(a.Input, b.Input))
	})
	return all
}

// collector exposes the status as metrics.
type collector struct{ status func() []Input }

func newCollector(status func() []Input) *collector { return &collector{status} }

// metricsOf returns new metrics with the values of the inputs, so a removed input leaves no series.
func metricsOf(inputs []Input) []prometheus.Collector {
	labels := []string{"module", "input"}
	waiting := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_edge_input_waiting_messages",
		Help: "Messages in a module's input that the module has not acknowledged."}, labels)
	bytes := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_edge_input_waiting_bytes",
		Help: "Size of the messages in a module's input that the module has not acknowledged."}, labels)
	delivered := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_edge_input_delivered_total",
		Help: "Messages of an input that the module has acknowledged."}, labels)
	dropped := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_edge_input_dropped_total",
		Help: "Messages of a module's input that were dropped, by reason: expired, store_full, rejected, unreadable or removed."}, []string{"module", "input", "reason"})
	for _, in := range inputs {
		waiting.WithLabelValues(in.Module, in.Input).Set(float64(in.Waiting))
		bytes.WithLabelValues(in.Module, in.Input).Set(float64(in.WaitingBytes))
		delivered.WithLabelValues(in.Module, in.Input).Add(float64(in.Delivered))
		for _, o := range []outcome{expired, full, rejected, unreadable, removed} {
			dropped.WithLabelValues(in.Module, in.Input, string(o)).Add(float64(in.Dropped[string(o)]))
		}
	}
	return []prometheus.Collector{waiting, bytes, delivered, dropped}
}

func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, m := range metricsOf(nil) {
		m.Describe(to)
	}
}

func (c *collector) Collect(to chan<- prometheus.Metric) {
	for _, m := range metricsOf(c.status()) {
		m.Collect(to)
	}
}
