package monitor

import (
	"strings"
	"sync"

	"github.com/prometheus/client_golang/prometheus"
)

// gauges is a collector of gauges that are computed anew for each scrape. A series that fill does
// not set is absent from that scrape, so nothing remains of a deleted webhook or an old certificate.
type gauges struct {
	all []*prometheus.GaugeVec
	// fill may wait for its values. It returns the function that sets them.
	fill func() (set func())

	mu sync.Mutex // held from the reset of the gauges until they are collected
}

func (g *gauges) add(v *prometheus.GaugeVec) *prometheus.GaugeVec {
	g.all = append(g.all, v)
	return v
}

// Describe implements prometheus.Collector.
func (g *gauges) Describe(out chan<- *prometheus.Desc) {
	for _, v := range g.all {
		v.Describe(out)
	}
}

// Collect implements prometheus.Collector.
func (g *gauges) Collect(out chan<- prometheus.Metric) {
	set := g.fill()
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, v := range g.all {
		v.Reset()
	}
	set()
	for _, v := range g.all {
		v.Collect(out)
	}
}

// label makes a text from outside, such as a file name, fit to be a label value.
func label(text string) string { return strings.ToValidUTF8(text, "?") }
