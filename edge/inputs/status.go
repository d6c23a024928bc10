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
type collector struct {
	status                             func() []Input
	waiting, bytes, delivered, dropped *prometheus.Desc
}

func newCollector(status func() []Input) *collector {
	desc := func(name, help string, more ...string) *prometheus.Desc {
		return prometheus.NewDesc("gemello_edge_input_"+name, help, append([]string{"module", "input"}, more...), nil)
	}
	return &collector{
		status:    status,
		waiting:   desc("waiting_messages", "Messages in a module's input that the module has not acknowledged."),
		bytes:     desc("waiting_bytes", "Size of the messages in a module's input that the module has not acknowledged."),
		delivered: desc("delivered_total", "Messages of an input that the module has acknowledged."),
		dropped:   desc("dropped_total", "Messages of a module's input that were dropped, by reason: expired, store_full, rejected or unreadable.", "reason"),
	}
}

func (c *collector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{c.waiting, c.bytes, c.delivered, c.dropped} {
		to <- d
	}
}

func (c *collector) Collect(to chan<- prometheus.Metric) {
	for _, in := range c.status() {
		to <- prometheus.MustNewConstMetric(c.waiting, prometheus.GaugeValue, float64(in.Waiting), in.Module, in.Input)
		to <- prometheus.MustNewConstMetric(c.bytes, prometheus.GaugeValue, float64(in.WaitingBytes), in.Module, in.Input)
		to <- prometheus.MustNewConstMetric(c.delivered, prometheus.CounterValue, float64(in.Delivered), in.Module, in.Input)
		for _, o := range []outcome{expired, full, rejected, unreadable} {
			to <- prometheus.MustNewConstMetric(c.dropped, prometheus.CounterValue, float64(in.Dropped[string(o)]), in.Module, in.Input, string(o))
		}
	}
}
