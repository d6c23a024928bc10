package table

import (
	"cmp"
	"math"
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// planComparisons sets part.compared. Comparing a row with its other versions costs ten times as much as reading its
// columns, so a part is spared that in these cases:
//
//   - A merge has compared the rows of the part's file. Then only the windows that other parts also have are compared.
//   - The table is large, and the part and its rivals are one run of a pipeline, which writes each row once.
//   - The caller wants the rows of neither the part nor its rivals.
func planComparisons(parts []*part, all newest.Summary) {
	// Any row of a window may be the revision of an earlier record without a label.
	lastUnlabeled := int64(math.MinInt64)
	for _, p := range parts {
		if p.info.Labels.Unlabeled > 0 {
			lastUnlabeled = max(lastUnlabeled, p.info.MaxTime)
		}
	}

	for p, r := range rivalsOf(parts) {
		labels := &p.info.Labels
		switch {
		case labels.Unlabeled > 0 || labels.Labeled == 0 || labels.FirstEnd <= lastUnlabeled:
			p.compared = history.Always()
		case p.excluded && r.ends.IsEmpty():
		case all.Records() >= newest.ManyRecords && r.labels.IsOneRun():
		case p.isResolved():
			p.compared = r.ends
		default:
			p.compared = history.Always()
		}
	}
}

// rivals describes the other parts that can have versions of the rows of a part.
type rivals struct {
	ends   windows.Span   // of the windows that the part shares with them
	labels newest.Summary // of them and the part
}

// rivalsOf returns the rivals of each part.
func rivalsOf(parts []*part) map[*part]*rivals {
	found := make(map[*part]*rivals, len(parts))
	for _, p := range parts {
		found[p] = &rivals{labels: p.info.Labels}
	}

	labeled := slices.DeleteFunc(slices.Clone(parts), func(p *part) bool { return p.info.Labels.Labeled == 0 })
	slices.SortFunc(labeled, func(a, b *part) int { return cmp.Compare(a.info.Labels.FirstEnd, b.info.Labels.FirstEnd) })

	for i, a := range labeled {
		for _, b := range labeled[i+1:] {
			shared := a.ends().Common(b.ends())
			if shared.IsEmpty() {
				break
			}
			if !a.excluded || !b.excluded {
				found[a].add(b, shared)
				found[b].add(a, shared)
			}
		}
	}
	return found
}

func (r *rivals) add(p *part, shared windows.Span) {
	r.ends = r.ends.Join(shared)
	r.labels.Merge(p.info.Labels)
}
