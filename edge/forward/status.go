package forward

import (
	"cmp"
	"maps"
	"reflect"

	"github.com/prometheus/client_golang/prometheus"
)

// Status says what has become of the messages for the hub. Each stored message is in exactly one of
// Messages, Delivered and Dropped. The counts begin with the gateway's data directory.
type Status struct {
	Messages   int64     `json:"messages"`   // that wait, including a batch that the hub has not confirmed
	Bytes      int64     `json:"bytes"`      // their size before compression
	StoreBytes int64     `json:"storeBytes"` // the limit that applies
	Priorities []Backlog `json:"priorities"` // those that have messages, highest first
	// Delivered includes a message that the hub has refused only if the hub's first answer was lost.
	Delivered int64            `json:"delivered"`
	Dropped   map[string]int64 `json:"dropped"`         // by the Reason constants
	Error     string           `json:"error,omitempty"` // why the last attempt to forward failed
}

// Backlog is the waiting messages of one priority.
type Backlog struct {
	Priority int   `json:"priority"` // manifest.DefaultPriority for routes without a priority
	Messages int64 `json:"messages"`
	Bytes    int64 `json:"bytes"`
}

// Status returns the current status. The caller must not change its slice or map.
func (f *Forwarder) Status() Status {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.status
}

// Changed returns a channel that is closed when the status changes next. That can happen many times
// a second.
func (f *Forwarder) Changed() <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.changed
}

// publish makes the state visible to Status and the metrics.
func (f *Forwarder) publish() {
	old := f.Status()
	s := old
	if !f.mustSave {
		s = f.snapshot()
	}
	if s.Error = cmp.Or(f.storeError, f.sendError); reflect.DeepEqual(s, old) {
		return
	}
	f.metrics.observe(&s, &old)
	f.mu.Lock()
	defer f.mu.Unlock()
	close(f.changed)
	f.status, f.changed = s, make(chan struct{})
}

func (f *Forwarder) snapshot() Status {
	s := Status{StoreBytes: f.storeBytes(), Priorities: []Backlog{}, Delivered: f.state.Delivered, Dropped: maps.Clone(f.state.Dropped)}
	for i := range Priorities {
		backlog := Backlog{i, f.queues[i].Messages, f.queues[i].Bytes}
		if b := f.state.Batch; b != nil && b.Priority == i {
			backlog.Messages, backlog.Bytes = backlog.Messages+b.Messages, backlog.Bytes+b.Bytes
		}
		if backlog.Messages > 0 {
			s.Priorities = append(s.Priorities, backlog)
			s.Messages, s.Bytes = s.Messages+backlog.Messages, s.Bytes+backlog.Bytes
		}
	}
	return s
}

type metrics struct {
	messages, bytes             *prometheus.GaugeVec
	limit                       prometheus.Gauge
	delivered, payload, refused prometheus.Counter
	dropped, batches            *prometheus.CounterVec
}

func newMetrics(r prometheus.Registerer) *metrics {
	m := &metrics{
		messages:  prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_edge_backlog_messages", Help: "Messages that wait on the gateway for the hub, by priority."}, []string{"priority"}),
		bytes:     prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_edge_backlog_bytes", Help: "Size of the messages that wait on the gateway for the hub, before compression, by priority."}, []string{"priority"}),
		limit:     prometheus.NewGauge(prometheus.GaugeOpts{Name: "gemello_edge_store_limit_bytes", Help: "Size of the backlog beyond which the gateway drops messages."}),
		delivered: prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_delivered_messages_total", Help: "Messages that the hub has confirmed to the gateway. The count continues after a restart."}),
		dropped:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_edge_dropped_messages_total", Help: "Messages that the gateway has dropped, by reason. The counts continue after a restart."}, []string{"reason"}),
		refused:   prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_dead_lettered_messages_total", Help: "Forwarded messages that the hub has put into its dead-letter topic."}),
		batches:   prometheus.NewCounterVec(prometheus.CounterOpts{Name: "gemello_edge_sent_batches_total", Help: "Attempts to send a batch to the hub, by result: confirmed or failed."}, []string{"result"}),
		payload:   prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_edge_sent_bytes_total", Help: "Compressed size of the batches that the gateway has sent, including repeats."}),
	}
	if r != nil {
		r.MustRegister(m.messages, m.bytes, m.limit, m.delivered, m.dropped, m.refused, m.batches, m.payload)
	}
	return m
}

func (m *metrics) observe(s, old *Status) {
	var backlogs [Priorities]Backlog
	for _, b := range s.Priorities {
		backlogs[b.Priority] = b
	}
	for i, b := range backlogs {
		m.messages.WithLabelValues(priorityName(i)).Set(float64(b.Messages))
		m.bytes.WithLabelValues(priorityName(i)).Set(float64(b.Bytes))
	}
	m.limit.Set(float64(s.StoreBytes))
	m.delivered.Add(float64(s.Delivered - old.Delivered))
	for reason, n := range s.Dropped {
		m.dropped.WithLabelValues(reason).Add(float64(n - old.Dropped[reason]))
	}
}

func (m *metrics) sent(a *attempt) {
	result := "confirmed"
	if a.err != nil {
		result = "failed"
	}
	m.batches.WithLabelValues(result).Inc()
	m.payload.Add(float64(len(a.payload)))
	m.refused.Add(float64(a.answer.Refused))
}
