package conditions

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/features/alarms/coverage"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows"
)

// planCoverage tells the tracker which rules have a coverage.
func (e *Evaluator) planCoverage() {
	occasional := map[*tracker.Rule]bool{}
	for _, r := range e.watching {
		r.required = nil
		for _, in := range r.inputs {
			if in.required {
				r.required = append(r.required, in.column)
			}
		}
		if r.covered {
			occasional[r.tracked] = r.tracked.ClearAfter != "" || !slices.ContainsFunc(r.inputs, func(in input) bool { return in.measured })
			r.occasional = occasional[r.tracked]
		}
	}
	e.tracker.Cover(e.topic, occasional)
	for _, r := range e.watching {
		r.column = r.tracked.Column()
	}
}

// verdictOn says what the current event, for which the raising condition has a value, has given a rule.
func (e *Evaluator) verdictOn(r *rule, when tracker.Truth) coverage.Verdict {
	switch {
	case e.recalled.unfit:
		return coverage.Unfit
	case when != tracker.True && (r.problems.mismatch || r.problems.turn == e.turn || (e.doubtful && e.spoils(r))):
		return coverage.Unfit
	case when == tracker.Null || e.recalled.age > r.maxAge:
		return coverage.Lacking
	}
	for _, column := range r.required {
		if column.IsNull() {
			return coverage.Lacking
		}
	}
	return coverage.Usable
}

// timeOfMeasurement returns [tracker.Observation.Taken] for the current event, whose time for a rule is at.
func (e *Evaluator) timeOfMeasurement(r *rule, at windows.Tick) windows.Tick {
	switch {
	case !r.noData:
		return 0
	case r.time != nil:
		return at
	}
	return windows.TickOfMillis(e.reading.Time)
}

// spoils reports whether the current event has an unfit value for one of a rule's inputs.
func (e *Evaluator) spoils(r *rule) bool {
	for i := range r.inputs {
		if in := &r.inputs[i]; (in.column.IsNull() || len(e.filled) > 0) && e.unfit(&in.field) {
			return true
		}
	}
	return false
}

// cover counts the current event in the coverage of a rule whose key is known.
func (e *Evaluator) cover(r *rule, v coverage.Verdict) {
	if !r.covered {
		return
	}
	key := r.key
	if key.cellsTurn != e.turn {
		measured := cmp.Or(windows.TickOfMillis(e.reading.Time), e.envelope.Enqueued)
		key.cells, key.cellsTurn = e.tracker.Cells(r.tracked, key.text, e.envelope.Enqueued, measured), e.turn
	}
	switch {
	case key.cells == nil:
	case v == coverage.Usable && e.recalled.measurements && !r.noData: // NoData limits the age itself
		key.cells[r.column].NoteRecalled(e.envelope.Enqueued, r.occasional)
	case v != coverage.Usable || !key.cells[r.column].Steady():
		key.cells[r.column].Note(v, e.envelope.Enqueued, r.occasional)
	}
}

// recalled describes the last values that complete the current event for the raising condition of a rule.
type recalled struct {
	age   windows.Tick // of the oldest measurement
	unfit bool         // a newer reading of one of them was unfit
	sent  bool         // the event has some of the rule's fields itself
	// measurements says that the last values have some of the rule's measurements, and the event has none.
	measurements bool
}

// presentValues returns the values of the observed rule without the last values that an unfit reading has outdated.
func (e *Evaluator) presentValues() []byte {
	for _, f := range e.filled {
		if f.unfit {
			*f.column = windows.Value{} // the tracker asks for no other values after these
		}
	}
	return e.values.write(e.observed.members)
}
