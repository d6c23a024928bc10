package eventlog

import "github.com/prometheus/client_golang/prometheus"

type metrics struct {
	appendRecords, appendBytes, appendErrors, appendBlocked, appendRefused prometheus.Counter
	appendHeld, readRecords, readErrors                                    prometheus.Counter
	terms, commitRecords                                                   prometheus.Counter
	commitErrors                                                           *prometheus.CounterVec
	commitSeconds                                                          prometheus.Histogram
}

func newMetrics(reg prometheus.Registerer, reads *readBudget, dialer *dialer) (*metrics, error) {
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Name: "gemello_eventlog_" + name, Help: help})
	}
	m := &metrics{
		appendRecords: counter("append_records_total", "Records that the node wrote to the log outside transactions and that the log acknowledged."),
		appendBytes:   counter("append_bytes_total", "Bytes of keys, values and headers that the node wrote to the log outside transactions."),
		appendErrors:  counter("append_errors_total", "Records that the log rejected or did not acknowledge in time."),
		appendBlocked: counter("append_blocked_total", "Writes to the log that had to wait because the write buffer (limits.append_bytes) was full."),
		appendRefused: counter("append_refused_total", "Writes to the log that were canceled while they waited for space in the write buffer."),
		appendHeld:    counter("append_held_total", "Messages that waited for other messages to share a disk sync or a Kafka request (log.sync_wait)."),
		readRecords:   counter("read_records_total", "Records that the node read from the log."),
		readErrors:    counter("read_errors_total", "Times that the node stopped reading a partition of the log because of an error."),
		terms:         counter("terms_total", "Times that the node started a transactional producer to write to the log."),
		commitRecords: counter("commit_records_total", "Records that the node wrote to the log in committed transactions."),
		commitErrors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_eventlog_commit_errors_total",
			Help: "Transaction commits that failed and stopped their producer, by class of error.",
		}, []string{"class"}),
		commitSeconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name:    "gemello_eventlog_commit_seconds",
			Help:    "Duration of successful transaction commits.",
			Buckets: prometheus.ExponentialBuckets(0.001, 2, 14),
		}),
	}
	if reg == nil {
		return m, nil
	}
	for _, c := range []prometheus.Collector{
		m.appendRecords, m.appendBytes, m.appendErrors, m.appendBlocked, m.appendRefused, m.appendHeld,
		m.readRecords, m.readErrors, m.terms, m.commitRecords, m.commitErrors, m.commitSeconds,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "gemello_eventlog_read_ahead_bytes", Help: "Memory used by records that were prefetched for readers that are catching up.",
		}, func() float64 { return float64(reads.inUse()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "gemello_eventlog_read_ahead_dropped_bytes_total", Help: "Bytes of prefetched records that were discarded to make room for other readers.",
		}, func() float64 { return float64(reads.dropped.Load()) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "gemello_eventlog_connects_throttled_total", Help: "New connections that a Kafka broker rejected with \"Too many connects\", and that the node retried.",
		}, func() float64 {
			if dialer == nil {
				return 0
			}
			return float64(dialer.rejected.Load())
		}),
	} {
		if err := reg.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}
