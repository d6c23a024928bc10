package windows

import "fmt"

// Merge takes a partial: the row of one group in one slice, from an operator with
// Options.Partials. The position is that of the partial in this operator's input,
// ts is Result.Last and key is Result.Key (the caller may have mapped it to another
// group).
//
// # Grouping in two stages
//
// A source is partitioned by device, and a query groups by site: the records of a site
// are all over the partitions. Hence two operators (semantics 11):
//
//  1. In the core of each partition, one with the window Window.Slices and Partials.
//     When the watermark of the partition passes a slice, it gives a partial for each
//     group with records in it.
//  2. In one other core, one with the query's own window. It merges what comes into the
//     row of the group and slice, as if the records themselves had been added, and
//     fires by the watermark it is told: the least of the partitions' ones.
//
// # Example
//
// The count for each site every 10 s, from two partitions.
//
//	partition  record    watermark  partials           second operator
//	0          1 of s1       1
//	0          4 of s1       4
//	0          9 of s2       9
//	1          2 of s1       2
//	1          12 of s1     12      (s1, 10) = 1       s1 has 1, the watermark is 9
//	0          silence      11      (s1, 10) = 2,      s1 has 3, s2 has 1, the watermark
//	                                (s2, 10) = 1       is 11: both rows are emitted
//
// # Invariants
//
//   - The row of a slice is the merge of its partials in the order of the calls. Counts
//     and sums of bigints are the same in any order. Sums of floats and the moments of
//     variances may differ in their last bits; and of equal minima or maxima of
//     different kinds, 1 and 1.0, the first one stays. A caller whose rows must repeat
//     merges the partials of a slice in a fixed order of the partitions.
//   - A partition sends a partial before it tells a watermark beyond Last. So none is
//     ever too late here, but for those of late records.
//   - Where both operators have AcceptLate, a late record comes as a partial of its own
//     and revises rows here.
//
// Why not send the records: their number grows with the devices, that of the partials
// with the groups. A site of 10,000 devices that report every second sends one partial
// every 10 s from each partition, in place of 100,000 records in all.
//
// A malformed partial, or one of other aggregates, is an error that wraps ErrState and
// changes nothing. Errors of the store come with the next Fire, as after Add. An
// operator with PerKey has no use for partials and refuses them.
func (o *Operator) Merge(pos int64, ts Tick, key, partial []byte) (Outcome, error) {
	if o.opt.PerKey {
		return Outcome{}, fmt.Errorf("a window with one watermark per key (TIMESTAMP BY … OVER) cannot merge partial results from several partitions%.0w", ErrOptions)
	}
	if len(partial) > 0 && partial[0] == furtherVersion {
		return o.mergeFurther(pos, ts, key, partial)
	}
	if len(partial) > 0 && partial[0] == batchVersion && o.opt.Finite {
		return o.mergeBatch(pos, ts, partial)
	}
	in := &o.incoming
	if err := o.sh.decodePartial(in, partial); err != nil {
		return Outcome{}, err
	}
	s, row, out := o.rowAt(pos, ts, key)
	if s == nil {
		return out, nil
	}
	o.takePartial(s, row, in)
	if o.grew {
		o.settle()
	}
	return out, nil
}

// mergeFurther takes values that belong to the partial before. If this operator was not given
// that one, for having begun in between, it has no use for them.
func (o *Operator) mergeFurther(pos int64, ts Tick, key, partial []byte) (Outcome, error) {
	at, m, err := o.sh.decodeFurther(partial)
	if err != nil || !o.has(ts, key) {
		return Outcome{}, err
	}
	s, row, out := o.rowAt(pos, ts, key)
	if s == nil {
		return out, nil
	}
	s.changed = true
	o.sh.cols[at].takeValues(s.rows.row(row)[s.rows.lay.at[at]:], &s.rows.texts, m)
	o.settle()
	return out, nil
}

// has reports whether a group has records in the slice that holds ts, while such can come.
func (o *Operator) has(ts Tick, key []byte) bool {
	i := o.search(ts)
	if i == len(o.slices) || o.slices[i].lo >= ts {
		return false
	}
	s := o.slices[i]
	if s.place != inMemory {
		o.restore(s)
	}
	n, _, known := o.keys.find(key)
	return known && !s.sorted && s.has(n)
}

// rowAt finds or makes the row of a group in the slice that holds ts. There is no
// slice if the row would be in no result.
func (o *Operator) rowAt(pos int64, ts Tick, key []byte) (*slice, int, Outcome) {
	if o.lookup {
		return o.lookupRow(nil, pos, ts, key)
	}
	if ts < o.watermark && !o.inGrace(ts) {
		return nil, 0, Outcome{PastGrace: true}
	}
	var out Outcome
	s := o.cur
	if s == nil || ts <= s.lo || ts > s.hi {
		if s, out = o.enter(ts, pos); s == nil {
			return nil, 0, out
		}
	}
	row, _ := o.rowFor(s, key)
	return s, row, out
}

// takePartial merges the only row of in into a row of an open slice.
func (o *Operator) takePartial(s *slice, row int, in *rows) {
	s.changed = true
	l := o.sh.join(s.rows.lay, in.lay)
	if l != s.rows.lay {
		o.sh.widen(s.rows, l)
		o.grew = true
	}
	o.sh.widen(in, l)
	w, p := s.rows.row(row), in.row(0)
	w[0] = joinCounts(w[0], p[0])
	s.records += recordsOf(p[0])
	for i := range o.sh.cols {
		c, at := &o.sh.cols[i], l.at[i]
		a, b := w[at:at+c.width(l.modes[i])], p[at:at+c.width(l.modes[i])]
		switch l.modes[i] {
		case modeFloat:
			c.mergeFloat(a, a, b)
		case modeBigint:
			c.mergeBigint(a, a, b)
		case modeWide:
			a[2] = a[2]&0xffff | c.mergeNumbers(a, a, b)
			c.takeExtreme(a, &s.rows.texts, b, &in.texts, partMin, c.wide.min, 0, -1)
			c.takeExtreme(a, &s.rows.texts, b, &in.texts, partMax, c.wide.max, metaMaxShift, 1)
			if c.parts&partValues != 0 {
				c.takeValues(a, &s.rows.texts, c.multisetOf(b, &in.texts))
				o.grew = o.grew || s.rows.texts.grown()
			}
		}
	}
}

// takeExtreme is mergeExtreme in place: a text that is replaced frees its place.
func (c *column) takeExtreme(a []uint64, at *texts, b []uint64, bt *texts, part parts, place int, shift uint, sign int) {
	if k := Kind(b[2] >> shift); c.parts&part != 0 && k != Null {
		v := bt.value(k, b[place])
		c.keepExtreme(a, place, shift, sign, &v, at)
	}
}
