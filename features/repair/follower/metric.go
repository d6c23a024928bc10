package follower

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// Collector returns the metric of the doubtful windows. Every node reports the same values.
func (f *Follower) Collector() prometheus.Collector {
	return collector{f, prometheus.NewDesc("gemello_table_doubtful_ranges",
		"Ranges of windows in a result table about which a query warns, by their state. A table without such ranges has no series.",
		[]string{"table", "state"}, nil)}
}

type collector struct {
	follower *Follower
	ranges   *prometheus.Desc
}

// Describe implements [prometheus.Collector].
func (c collector) Describe(descriptions chan<- *prometheus.Desc) { descriptions <- c.ranges }

// Collect implements [prometheus.Collector].
func (c collector) Collect(metrics chan<- prometheus.Metric) {
	now := windows.TickOf(c.follower.o.Now())
	for topic, writers := range c.follower.current().writers {
		table := doubts.Table{Topic: topic, Writers: writers, Now: now}

		counts := map[doubts.State]float64{}
		for _, e := range table.Reported(doubts.Selection{Ends: windows.AllTime()}) {
			counts[e.State]++
		}
		for state, n := range counts {
			metrics <- prometheus.MustNewConstMetric(c.ranges, prometheus.GaugeValue, n, topic, string(state))
		}
	}
}
