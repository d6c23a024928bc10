package twinfeed

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type metrics struct {
	wanted, memory, spilled  prometheus.Gauge
	records, waited, inexact prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	gauge := func(name, help string) prometheus.Gauge {
		return f.NewGauge(prometheus.GaugeOpts{Name: "gemello_twin_" + name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return f.NewCounter(prometheus.CounterOpts{Name: "gemello_twin_" + name, Help: help})
	}
	return &metrics{
		wanted:  gauge("history_active", "1 while a query or an alarm rule needs twins, so that the hub writes the twin history, and otherwise 0."),
		memory:  gauge("table_bytes", "Memory that holds the twin values which queries read."),
		spilled: gauge("tables_on_disk", "Partitions that keep some twin values on disk because they do not fit into memory."),
		records: counter("history_records_total", "Records written to the twin history topic: versions of twins, and snapshots."),
		waited:  counter("wait_seconds_total", "Time that partitions have waited for twin changes to be committed. A partition that keeps up with its messages waits most of the time."),
		inexact: counter("history_gaps_total", "Times that the twin history did not cover some messages, so that queries saw later twins for them."),
	}
}
