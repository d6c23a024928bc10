package recompute

import (
	"maps"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// keep reports rows that an obstacle has kept from being repaired.
func (r *repair) keep(o *obstacle, ends windows.Span, rows int64) {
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
			r.keep(&o, o.ends, 0)
		}
	}

	for _, out := range r.outputs {
		for _, o := range out.obstacles.all {
			if o.kind == missingInput {
				r.keep(&o, o.ends, 0)
			}
		}

		for _, o := range slices.Concat(slices.Collect(maps.Values(out.obstacles.byDevice))...) {
			if o.reason.Code == reasons.NeedsReread {
				r.outcome.Outdated = append(r.outcome.Outdated, Kept{Device: o.device, Ends: o.ends})
			}
		}
	}
}
