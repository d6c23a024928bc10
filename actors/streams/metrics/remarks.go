package metrics

import (
	"slices"
	"strconv"

	"github.com/gemello/gemello/windows/remark"
)

// AffectedSeries has the label values of the series of metrics.affected that one core has set.
type AffectedSeries map[[4]string]bool

// ObserveRemarks publishes the tallies of a core's pipelines. It returns the series that it has set, and
// deletes the other series of the previous call.
//
// The metric is a gauge, because Prometheus misses the increase with which a counter first appears, and a
// counter for each kind from the start would double the series of a pipeline.
func (m *Metrics) ObserveRemarks(source string, p int32, tallies map[string]remark.Tally, previous AffectedSeries) AffectedSeries {
	set, number := AffectedSeries{}, strconv.Itoa(int(p))
	for name, t := range tallies {
		if len(t.Counts)+len(t.Confirmed) == 0 || m.metricsOf(source, series{name, number}) == nil {
			continue
		}
		m.mu.Lock()
		t.Confirmed = slices.Compact(slices.Sorted(slices.Values(slices.Concat(t.Confirmed, m.confirmed[name]))))
		m.confirmed[name] = t.Confirmed
		m.mu.Unlock()
		sums := map[remark.Kind]float64{}
		for _, c := range t.Settled().Counts {
			if c.Kind.Harmless() { // alert rules add up all kinds
				continue
			}
			if c.Kind == remark.ActorFailed { // users' alert rules know it by the general kind
				c.Kind = remark.Failed
			}
			sums[c.Kind] += float64(c.N)
		}
		for kind, sum := range sums {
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
