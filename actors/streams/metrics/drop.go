package metrics

import (
	"maps"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/windows"
)

// Forget drops the series of a pipeline that is gone.
func (m *Metrics) Forget(pipeline string) {
	m.mu.Lock()
	delete(m.confirmed, pipeline)
	maps.DeleteFunc(m.of, func(s series, _ *seriesMetrics) bool { return s.pipeline == pipeline })
	m.mu.Unlock()

	labels := prometheus.Labels{"pipeline": pipeline}
	for _, v := range []*prometheus.CounterVec{m.records, m.rows, m.cpu, m.calls} {
		v.DeletePartialMatch(labels)
	}
	for _, v := range append(m.seriesGauges(), m.affected) {
		v.DeletePartialMatch(labels)
	}
}

// Retain drops what is known of pipelines that do not read their source any more. wanted holds the
// pipelines by source. This is how a node learns of a pipeline that was deleted through another node.
func (m *Metrics) Retain(wanted map[string][]pipelines.Definition) {
	inputs := map[input]bool{}
	for source, list := range wanted {
		for i := range list {
			inputs[input{pipeline: list[i].Name, source: source}] = true
		}
	}

	for pipeline := range m.replaceInputs(inputs) {
		m.Forget(pipeline)
	}
}

// replaceInputs sets the wanted inputs, and drops the statistics of all other inputs. It returns the
// pipelines that have lost their last input.
func (m *Metrics) replaceInputs(inputs map[input]bool) (gone map[string]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()

	gone = map[string]bool{}
	for in := range m.wanted {
		gone[in.pipeline] = true
		if !inputs[in] {
			m.affected.DeletePartialMatch(prometheus.Labels{"pipeline": in.pipeline, "source": in.source})
		}
	}
	for in := range inputs {
		delete(gone, in.pipeline)
	}

	// The last statistics of a dropped source would stay in the sums of the gauges.
	if !maps.Equal(m.wanted, inputs) {
		for s, x := range m.of {
			maps.DeleteFunc(x.last, func(source string, _ partition.PipelineFigures) bool {
				return !inputs[input{pipeline: s.pipeline, source: source}]
			})
		}
	}

	m.wanted = inputs
	return gone
}

// Leave drops the gauges of a partition that has moved to another node. They would keep their last
// values, so sums over the nodes would be too high, and an alert on a suspended pipeline would never
// end. The counters stay, because they count what this node has done.
func (m *Metrics) Leave(p int32) {
	number := strconv.Itoa(int(p))
	m.mu.Lock()
	defer m.mu.Unlock()

	m.affected.DeletePartialMatch(prometheus.Labels{"partition": number})
	for s, x := range m.of {
		if s.partition != number {
			continue
		}
		x.left = true

		// Another source's partition with this number may stay here, and sets the gauges again.
		for source, f := range x.last {
			x.last[source] = withoutGauges(f)
		}
		for _, v := range m.seriesGauges() {
			v.DeleteLabelValues(s.pipeline, s.partition)
		}
	}
}

// withoutGauges returns statistics that add nothing to the gauges, but from which the counters can continue.
func withoutGauges(f partition.PipelineFigures) partition.PipelineFigures {
	f.OpenWindows = 0
	f.OpenKeys = 0
	f.StateBytes = 0
	f.ActorKeys = 0
	f.Suspended = false
	f.SlowsOthers = 0
	f.Watermark = windows.Unset
	return f
}

// seriesGauges returns the gauges whose only labels are the pipeline and the partition.
func (m *Metrics) seriesGauges() []*prometheus.GaugeVec {
	return []*prometheus.GaugeVec{m.delay, m.windows, m.keys, m.state, m.suspended, m.skipped, m.slows, m.actorKeys}
}
