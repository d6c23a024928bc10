package past

import (
	"bytes"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// A query without groups whose rows are not in the order of arrival would have to read every part before its first
// row. It avoids that by reading the parts in the order of the lowest sort key that each can have:
//
//   - With a limit, the last wanted row so far is the cutoff. Workers skip the pages and rows after the cutoff, and
//     the query ends at the first part that lies after it.
//   - Without ORDER BY and without a limit, the next part's earliest time of measurement is the watermark.

// maxCutoffRows is the largest limit for which the cutoff is worth a sort after each part.
const maxCutoffRows = 1 << 16

// orderParts chooses how a query without groups sorts. It sets part.lowest and sorts the parts by it, if that lets
// the query end or answer sooner.
func (r *run) orderParts(parts []*part) {
	q := r.q
	hasGroups := slices.ContainsFunc(q.leaves, func(leaf *sql.Query) bool { return leaf.Window != nil })
	if hasGroups || !slices.Equal(q.leaves, q.Outputs) || q.timed || q.dedups || r.o.replay != nil || r.refresh != nil || (!q.sorted && !r.o.Measured) {
		return
	}
	r.cutsOff = r.wanted <= maxCutoffRows
	r.streams = !r.cutsOff && !q.sorted
	if !r.cutsOff && !r.streams {
		r.stretchKeys = r.keysBeforeTime()
		return
	}
	for _, p := range parts {
		p.lowest = r.lowestKey(p)
	}
	slices.SortStableFunc(parts, func(a, b *part) int { return bytes.Compare(a.lowest, b.lowest) })
}

// lowestKey returns bytes that no sort key of a part comes before.
func (r *run) lowestKey(p *part) []byte {
	leaf := r.q.leaves[0]
	if !r.q.sorted {
		first, _ := p.times(true)
		// In PostgreSQL's dialect any rows will do, so a preview need not search all later records for late uploads.
		if first == windows.MinTick && leaf.Strict && r.wanted < all && leaf.Skip == 0 {
			first, _ = p.times(false)
		}
		return appendTime(nil, first)
	}
	if len(r.q.leaves) > 1 || leaf.ColumnPlan() == nil {
		return nil
	}
	by := leaf.ColumnPlan().Order[0]
	if times := p.timesOfMember(leaf, by.Value); !times.Covers(windows.AllTime()) {
		first := times.First()
		if by.Desc {
			first = times.Last()
		}
		return leaf.AppendSortValue(nil, 0, windows.DatetimeOf(first))
	}

	origin := by.Value.Term.Origin
	if origin < sql.FromArrival || by.Value.Term.Path != nil {
		return nil
	}
	first, last := p.times(r.isMeasured(origin))
	if by.Desc {
		first = last
	}
	return leaf.AppendSortValue(nil, 0, windows.DatetimeOf(first))
}

// timesOfMember returns the times that the first sort key of a leaf can have in the part, if the key is a column that
// is an edge of the windows there.
func (p *part) timesOfMember(leaf *sql.Query, key *sql.Formula) windows.Span {
	isConverted := key.Loop == sql.LoopConvert && key.To == windows.Datetime
	if isConverted {
		key = key.Operands[0]
	}

	isTime := isConverted || key.Term.Origin >= sql.FromArrival || !leaf.SortsAsText(0)
	if key.Loop != sql.LoopColumn || len(key.Term.Path) != 1 || !isTime {
		return windows.AllTime()
	}
	return p.info.TimesOf(strings.ToLower(key.Term.Path[0]))
}

func (r *run) isMeasured(time sql.Origin) bool {
	return time == sql.FromMeasured || (time == sql.FromClock && r.o.Measured)
}

// times returns bounds of the part's arrival times, or of its times of measurement.
func (p *part) times(measured bool) (first, last windows.Tick) {
	switch known := p.info.Measured; {
	case !measured, p.byWindow && p.info.Labels.Unlabeled == 0: // the bounds of such a part are those of its windows
		return tickOf(p.info.MinTime), tickOf(p.info.MaxTime) + windows.Millisecond
	case p.source == history.Devices && !known.IsZero():
		return tickOf(known.FromMillis()), tickOf(known.ToMillis())
	}
	return windows.MinTick, tickOf(p.info.MaxTime) + arrivalLead
}

// keepFirst takes the wanted entries of some runs, and updates the cutoff.
func (s *sorter) keepFirst(runs []*sortedRun) error {
	err := s.merge(runs, slices.Clone(s.cutoff), func(key, value []byte) error {
		if s.rejects(key) {
			return nil
		}
		return s.add(key, value)
	})
	s.codec.discard(runs)
	if len(runs) > 0 && int64(len(s.entries)) >= s.keep {
		s.trim()
	}
	return err
}

// HasEnough implements vectors.Host.
func (l *leaf) HasEnough() bool { return l.writes && l.q.Window == nil && l.w.output.cutoff != nil }

// IsLate implements vectors.Host.
func (l *leaf) IsLate(first windows.Value) bool {
	w := l.w
	if l.q.Sorted() {
		w.key = l.q.AppendSortValue(w.key[:0], 0, first)
	} else {
		w.key = appendTime(w.key[:0], first.Datetime())
	}
	return w.output.rejects(w.key)
}
