package vectors

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// twin evaluates a column of $twin or $tags like a join with the twins: once for each run of a sender's rows.
func (n *node) twin(rows *rowSet) *vector {
	if n.page.HasModules() { // a module has a twin too
		n.single.Or(rows)
		return &n.nothing
	}

	keys, err := n.page.Vector(history.KeyColumn)
	if n.fails(err) {
		return &n.nothing
	}

	// Each run becomes a class, and a tag that changes within a run cuts it.
	c := &n.scratch
	c.reset(rows)
	c.spare = cutRuns(c.spare, c.runs, keys.Codes)
	c.runs, n.results = c.runs[:0], n.results[:0]

	var value windows.Value
	known, code := false, int32(-1)
	for _, run := range c.spare {
		if keys.Codes[run.From] != code {
			code = keys.Codes[run.From]
			sender := textOf(keys.Texts[code])
			value, known, err = n.page.TwinOf(sender.Str(), n.Term.Twin)
		}
		if n.fails(err) || n.fails(n.host.Step()) {
			return &n.nothing
		}

		if twinpath.IsDated(n.Term.Twin) && known {
			n.addPeriods(run, value)
		} else {
			n.addTwinRun(run, value, known)
		}
	}

	kind := windows.Null
	for i := range n.results {
		kind = commonKind(kind, n.results[i].Kind())
	}
	v := n.begin(kind)
	v.store(c.runs, n.results, &n.single)
	return v
}

// addPeriods adds the runs for the values that a timeline has at the times of some rows.
func (n *node) addPeriods(run windows.Run, timeline windows.Value) {
	if len(timeline.Array()) <= 1 {
		v, known, _ := sql.PeriodAt(timeline, 0)
		n.addTwinRun(run, v, known)
		return
	}

	times, err := n.page.measuredTimes()
	if n.fails(err) {
		return
	}

	for end := run.To; run.From < end; run.From = run.To {
		v, known, period := sql.PeriodAt(timeline, windows.Tick(times.Ints[run.From]).Millis())

		run.To = run.From + 1
		for run.To < end && period.Has(windows.Tick(times.Ints[run.To])) {
			run.To++
		}
		n.addTwinRun(run, v, known)
	}
}

func (n *node) addTwinRun(run windows.Run, v windows.Value, known bool) {
	if !known || sql.SizeOf(&v) > MaxValue {
		n.single.AddRange(int(run.From), int(run.To))
		return
	}

	// A filter can cut the rows of a sender into many runs. They share one code, so that they are one class later.
	last, text := len(n.results)-1, v.Str()
	if last < 0 || text == "" || n.results[last].Str() != text {
		n.results = append(n.results, v)
	}
	run.Group = int32(len(n.results) - 1)
	n.scratch.runs = append(n.scratch.runs, run)
}
