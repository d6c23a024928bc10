package vectors

import (
	"github.com/gemello/gemello/windows"
	"slices"
)

// Row is a row of a query that sorts by some keys and then by time.
type Row struct {
	Index int // in the page
	Time  windows.Tick
	// Keys are the sort keys before the time. They are nil if they are those of the previous Row. Values has the
	// plan's Outputs, and then its Duplicates.
	Keys, Values []windows.Value
}

// projector is the part of a [Leaf] that computes such rows.
type projector struct {
	take    func(*Row) error // nil if the passing rows are single rows
	outputs []*node

	columns  []*vector // of the outputs
	times    *vector
	row      Row
	sortKeys []windows.Value
}

// Project makes Add give the passing rows to a function, so that they need not be single rows. The plan must have
// Outputs, and must sort by a number of keys and then by its time.
func (l *Leaf) Project(keys int, take func(*Row) error) {
	for _, k := range l.order[:keys] {
		l.keys = append(l.keys, k.node)
	}
	l.take, l.outputs = take, l.newNodes(slices.Concat(l.plan.Outputs, l.plan.Duplicates))
	l.keyValues, l.sortKeys = make([]*vector, len(l.keys)), make([]windows.Value, len(l.keys))
	l.columns, l.row.Values = make([]*vector, len(l.outputs)), make([]windows.Value, len(l.outputs))
}

func (l *Leaf) selectRows() {
	for i, output := range l.outputs {
		l.columns[i] = output.eval(&l.passing)
	}
	l.times = l.time.eval(&l.passing)
	l.classify()
	l.pending, l.passing = l.classes.runs, rowSet{}
}

// takeRun passes on the rows of the first pending run that come before a row.
func (l *Leaf) takeRun(before int32) error {
	run, row := &l.pending[0], &l.row
	for i, key := range l.keyValues {
		l.sortKeys[i] = key.at(int(run.From))
	}
	for row.Keys = l.sortKeys; run.From < min(run.To, before); run.From++ {
		row.Index, row.Time = int(run.From), windows.Tick(l.times.ints[run.From])
		for i, column := range l.columns {
			row.Values[i] = column.at(row.Index)
		}
		if err := l.take(row); err != nil {
			return err
		}
		row.Keys = nil
	}
	if run.From == run.To {
		l.pending = l.pending[1:]
	}
	return nil
}
