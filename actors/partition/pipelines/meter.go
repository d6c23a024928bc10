package pipelines

import (
	"slices"

	"github.com/gemello/gemello/sql/graph"
	"github.com/gemello/gemello/windows"
)

// meter turns the counts of a node into rates for the pipeline's graph. It is no state of the core:
// nothing follows from it, and it begins anew with each start.
//
// Why not let the reader subtract two answers: windows emit in bursts, so a command would have to
// wait for a whole window, and counts start again when a partition moves.
type meter struct {
	readings []meterReading // the newest last
}

type meterReading struct {
	at windows.Tick
	rowCounts
}

// rowCounts are the records that a leaf has read, and the rows that went into and out of a node.
type rowCounts struct{ read, in, out int64 }

// A rate is the average since the oldest of meterReadings readings: over 60 to 70 seconds.
const (
	meterEvery    = 10 * windows.Second
	meterReadings = 7
)

// Meter notes the counts of the nodes whose last reading is old enough. Call it every few seconds.
func (c *Core) Meter(now windows.Tick) {
	for _, p := range c.current() {
		for _, n := range p.nodes {
			m := &n.meter
			if last := len(m.readings) - 1; last >= 0 && now < m.readings[last].at {
				m.readings = m.readings[:0] // the clock was set back
			} else if last >= 0 && now-m.readings[last].at < meterEvery {
				continue
			}
			if len(m.readings) == meterReadings {
				m.readings = slices.Delete(m.readings, 0, 1)
			}
			m.readings = append(m.readings, meterReading{now, n.counts()})
		}
	}
}

// counts derives from the pipeline's figures what the path of a record does not count for itself.
func (n *node) counts() rowCounts {
	p, counts := n.pipeline, rowCounts{in: n.rowsIn, out: n.rowsOut}
	if n.query.IsLeaf() && !p.core.o.Merges {
		f := &p.figures
		counts.read, counts.in = f.In, f.In-f.Dropped-f.TsInvalid-f.Duplicates
		if s := p.shared; s != nil {
			counts.read, counts.in = counts.read+s.figures.In, counts.in+s.figures.In-s.figures.Dropped
		}
	}
	if n.next == nil && p.sender == nil {
		counts.out = p.figures.Out
	}
	return counts
}

// Measure reports on the stages of a pipeline that this core runs.
func (c *Core) Measure(name string, now windows.Tick) (list []graph.Measurement) {
	for _, p := range c.current() {
		if p.def.Name != name {
			continue
		}
		for _, n := range p.nodes {
			list = n.appendMeasurements(list, now)
		}
	}
	return list
}

func (n *node) appendMeasurements(list []graph.Measurement, now windows.Tick) []graph.Measurement {
	p, counts := n.pipeline, n.counts()
	first := meterReading{now, counts}
	if len(n.meter.readings) > 0 {
		first = n.meter.readings[0]
	}
	seconds := max(now-first.at, windows.Second).Duration().Seconds()
	measure := func(role graph.Role, in, out, firstIn, firstOut int64) graph.Measurement {
		return graph.Measurement{
			Place: graph.Place{Query: p.selectAt + n.part, Node: n.index, Role: role},
			Figures: graph.Figures{
				RowsIn: in, RowsOut: out,
				RowsInPerSecond: float64(max(in-firstIn, 0)) / seconds, RowsOutPerSecond: float64(max(out-firstOut, 0)) / seconds,
			},
		}
	}
	if n.query.IsLeaf() && !p.core.o.Merges {
		source := measure(graph.Reads, counts.read, counts.in, first.read, first.in)
		if p.dedup != nil && n == p.nodes[0] {
			size := p.dedup.Size()
			source.Figures.State = &graph.State{Keys: size.Entries, MemoryBytes: size.Memory, SpilledBytes: size.Spilled}
		}
		list = append(list, source)
	}
	m := measure(graph.Computes, counts.in, counts.out, first.in, first.out)
	if n.next == nil && p.segment.partials {
		m.Place.Role = graph.SendsPartials
	}
	if n.stage != nil {
		size := n.stage.Size()
		if a := p.actor; a != nil && a.node == n {
			table := a.table.Size()
			size.Keys, size.Memory, size.Spilled = table.Keys, size.Memory+table.Memory, size.Spilled+table.Spilled
		}
		m.Figures.State = &graph.State{Keys: size.Keys, MemoryBytes: size.Memory, SpilledBytes: size.Spilled}
	}
	return append(list, m)
}
