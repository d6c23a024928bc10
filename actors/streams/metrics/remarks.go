package metrics

import (
	"slices"
	"strconv"

	"github.com/gemello/gemello/windows/remark"
)

// AffectedSeries has the label values of the series of pipe_affected_records that one core has set.
type AffectedSeries map[[4]string]bool

// ObserveRemarks publishes the tallies of a core's pipelines. It returns the series that it has set, and
// deletes the other series of the previous call.
//
// The metric is a gauge, because Prometheus misses the increase with which a counter first appears, and a
// counter for each kind from the start would double the series of a pipeline.
func (m *Metrics) ObserveRemarks(source string, p int32, tallies map[string]remark.Tally, previous AffectedSeries) AffectedSeries {
	set := AffectedSeries{}
	number := strconv.Itoa(int(p))

	for name, t := range tallies {
		empty := len(t.Counts)+len(t.Confirmed) == 0
		if empty || m.metricsOf(source, series{pipeline: name, partition: number}) == nil {
			continue
		}

		t.Confirmed = m.confirm(name, t.Confirmed)
		for kind, sum := range affectedByKind(t) {
			labels := [...]string{name, number, source, string(kind)}
			m.affected.WithLabelValues(labels[:]...).Set(sum)
			set[labels] = true
		}
	}

	for labels := range previous {
		if !set[labels] {
			m.affected.DeleteLabelValues(labels[:]...)
		}
	}
	return set
}

// confirm adds what one partition has confirmed for a pipeline. It returns what all partitions of this
// node have confirmed, because a tentative count of one partition may be confirmed in another.
func (m *Metrics) confirm(pipeline string, confirmed []string) []string {
	m.mu.Lock()
	defer m.mu.Unlock()

	all := slices.Concat(confirmed, m.confirmed[pipeline])
	slices.Sort(all)
	m.confirmed[pipeline] = slices.Compact(all)
	return m.confirmed[pipeline]
}

// affectedByKind returns the values that a tally gives the metric.
func affectedByKind(t remark.Tally) map[remark.Kind]float64 {
	sums := map[remark.Kind]float64{}
	for _, c := range t.Settled().Counts {
		switch {
		case c.Kind.Harmless():
			// Alert rules add up all kinds, so a harmless kind would raise an alert.
			continue

		case c.Kind == remark.ActorFailed:
			// Users' alert rules know these failures by the general kind.
			sums[remark.Failed] += float64(c.N)

		default:
			sums[c.Kind] += float64(c.N)
		}
	}
	return sums
}
