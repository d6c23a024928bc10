package recompute

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// keep notes that an obstacle has kept a row from being repaired. shown is nil if the row stays absent.
func (r *repair) keep(t *topic, o *obstacle, device string, end windows.Tick, shown *row, isCounted bool) {
	t.kept.Add(device, windows.Instant(end), doubts.Doubt{Obstacle: o.reason})
	if !isCounted {
		r.report(o, windows.Instant(end), 1)
		r.addToTotals(t, shown, shown)
	}
}

// keepEarlier is keep for a row of other windows or groups.
func (r *repair) keepEarlier(t *topic, o *obstacle, device string, earlier *row, isCounted bool) {
	label, doubt := &earlier.label, doubts.Doubt{Obstacle: o.reason}
	r.keep(t, o, device, label.End, earlier, isCounted)
	t.unreplaced.Add(device, windows.Instant(label.End), doubt)

	// The table may have its doubt only about a successor, and that successor may have no row to be kept.
	for _, out := range t.outputs {
		t.kept.Add(device, out.successors(label), doubt)
		t.unreplaced.Add(device, out.successors(label), doubt)
	}
}

// report adds some rows to [Outcome.Kept].
func (r *repair) report(o *obstacle, ends windows.Span, rows int64) {
	at := slices.IndexFunc(r.outcome.Kept, func(k Kept) bool { return k.Reason == o.reason })
	if at < 0 {
		r.outcome.Kept = append(r.outcome.Kept, Kept{Reason: o.reason, Rows: rows, Ends: ends, Device: o.device})
		return
	}

	k := &r.outcome.Kept[at]
	k.Rows += rows
	k.Ends = k.Ends.Join(ends)
	if k.Device != o.device {
		k.Device = ""
	}
}

// reportUnmet also reports the missing input of windows that have no rows, because that input could have made some.
func (r *repair) reportUnmet() {
	if wroteRows := r.outcome.Added+r.outcome.Changed+r.outcome.Withdrawn > 0; wroteRows {
		for _, o := range r.gapsAfter {
			r.report(&o, o.ends, 0)
		}
	}

	for _, out := range r.outputs {
		for _, o := range out.obstacles.all {
			if o.kind == missingInput {
				r.report(&o, o.ends, 0)
			}
		}
	}
}

// findings returns what the finished piece has learned about a topic.
func (r *repair) findings(t *topic) Findings {
	lacking := doubts.Builder{Grid: t}
	computed := windows.Span{After: windows.Unset, Until: windows.Unset}
	for _, out := range t.outputs {
		computed.After = max(computed.After, out.endBefore(r.owned.First()))
		computed.Until = max(computed.Until, out.endBefore(r.owned.End()))

		for _, o := range out.obstaclesByRow() {
			if o.kind == missingInput {
				lacking.Add(o.device, o.ends, doubts.Doubt{Obstacle: o.reason})
			}
		}
	}

	return Findings{
		Computed: computed,
		Kept:     t.kept.Set(), Lacking: lacking.Set(), Unreplaced: t.unreplaced.Set(),
		Marked: t.marked.Set(), Written: t.written.Set(),
	}
}

// obstaclesByRow returns the obstacles of an output, each with the device of the rows that it affects.
func (out *output) obstaclesByRow() (list []obstacle) {
	for _, device := range slices.Sorted(maps.Keys(out.obstacles.byDevice)) {
		for _, o := range out.obstacles.byDevice[device] {
			if out.deviceKey < 0 { // the loss of one device affects every row
				o.device = ""
			}
			list = append(list, o)
		}
	}
	return list
}
