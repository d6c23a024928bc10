package windows

import "math"

// A column is one argument of the aggregates with the components that they
// share: AVG(x), SUM(x) and COUNT(x) keep one count and one sum.
type column struct {
	arg   int
	parts parts
	text  bool        // min and max order all text by its bytes
	limit uint64      // of its multiset
	form  *sketchForm // of its multiset, nil: it is exact
	// sets says that an aggregate takes the multiset as a set of values, in which 8 and 8.0 are
	// one. Otherwise it only gives lists, whose values keep their types.
	sets   bool
	bags   bool // the multiset keeps its numbers in a [numberBag]
	recent recentNumbers
	// countsRepeats says that an aggregate needs to know how often each value came.
	countsRepeats bool
	// reorder: see [Options.Reorder].
	reorder func(entry []Value) bool
	scalars []Value // scratch space of reorderList
	// refused by numbers and by order: the aggregates, as a bit set, that can't
	// take a value that is not a number, or one without an order.
	numeric, ordered uint64
	narrow, wide     offsets
}

// parts are the components of a column beside its count.
type parts uint8

const (
	partSum parts = 1 << iota
	partMoments
	partMin
	partMax
	partValues // a multiset; such a column is always wide
)

// mode is the form of a column's partials in one slice. The narrow forms hold
// what is left to hold while only bigints or only floats were seen; they widen
// without loss when another kind comes, so that no result depends on the mode.
//
//	none    nothing: only NULLs so far
//	bigint  n | lo hi | mean m2 | min | max
//	float   n | s c   | mean m2 | min | max
//	wide    n | num | meta | s c lo hi | mean m2 | min | max | values
//
// n counts the values, num those that are numbers. A min or max that is a
// string is an index into the texts beside the rows, and values are the place of a
// multiset there, from 1. Words of components that
// no aggregate needs are left out.
type mode uint8

const (
	modeNone mode = iota
	modeBigint
	modeFloat
	modeWide
)

// The meta word: kinds of min and max, and whether sums hold either part.
const (
	metaMaxShift = 8
	metaFloat    = 1 << 16
	metaBigint   = 1 << 17
)

// offsets are the places of components in a row, relative to the column.
type offsets struct{ sum, moments, min, max, values, width int }

func offsetsOf(p parts, at, sumWords int) offsets {
	o := offsets{}
	for _, c := range []struct {
		part  parts
		place *int
		words int
	}{{partSum, &o.sum, sumWords}, {partMoments, &o.moments, 2}, {partMin, &o.min, 1}, {partMax, &o.max, 1}, {partValues, &o.values, 1}} {
		if p&c.part != 0 {
			*c.place = at
			at += c.words
		}
	}
	o.width = at
	return o
}

// columnsOf groups aggregates by argument, in order of their first use.
func columnsOf(aggs []Aggregate) []column {
	var cols []column
	for i, a := range aggs {
		if a.Kind == CountAll {
			continue
		}
		c := -1
		for j := range cols {
			if cols[j].serves(a) {
				c = j
			}
		}
		if c < 0 {
			c = len(cols)
			cols = append(cols, column{arg: a.Arg, form: a.Kind.sketch()})
		}
		switch a.Kind {
		case Sum, Avg:
			cols[c].parts |= partSum
		case Var, Varp, Stdev, Stdevp:
			cols[c].parts |= partMoments
		case Min:
			cols[c].parts |= partMin
			cols[c].text = a.Text
		case Max:
			cols[c].parts |= partMax
			cols[c].text = a.Text
		case CountDistinct, PercentileCont, PercentileDisc, Lowest, Collect, ApproxDistinct, ApproxPercentile, MostFrequent:
			cols[c].keep(a)
		}
		if a.Kind.Numeric() {
			cols[c].numeric |= 1 << i
		}
		if a.Kind.Numeric() || a.Kind == MostFrequent {
			cols[c].countsRepeats = true
		}
		if a.Kind == Min || a.Kind == Max {
			cols[c].ordered |= 1 << i
		}
	}
	for i := range cols {
		c := &cols[i]
		c.narrow = offsetsOf(c.parts, 1, 2)
		c.wide = offsetsOf(c.parts, 3, 4)
	}
	return cols
}

// serves reports whether an aggregate can share the column. What one needs exactly, another
// may have as a sketch.
func (c *column) serves(a Aggregate) bool { return c.arg == a.Arg && c.form == a.Kind.sketch() }

// keep says that an aggregate needs the values of the column: all of them, or the lowest.
func (c *column) keep(a Aggregate) {
	limit := uint64(0)
	switch a.Kind {
	case Lowest:
		limit = uint64(a.Limit)
	case Collect:
		limit = uint64(max(a.Limit, MaxListed)) + 1 // which says that there were too many
	default:
		c.sets = true
	}
	if c.parts&partValues == 0 || limit == 0 || c.limit > 0 && limit > c.limit {
		c.limit = limit
	}
	c.parts |= partValues
}

// lowestMode is the mode of a column in an empty slice. A column that is only
// counted has one form.
func (c *column) lowestMode() mode {
	switch {
	case c.parts == 0:
		return modeFloat
	case c.parts&partValues != 0:
		return modeWide
	}
	return modeNone
}

func (c *column) width(m mode) int {
	switch m {
	case modeNone:
		return 0
	case modeWide:
		return c.wide.width
	}
	return c.narrow.width
}

// modeFor is the mode that a value needs by itself.
func modeFor(k Kind) mode {
	switch k {
	case Bigint:
		return modeBigint
	case Float:
		return modeFloat
	}
	return modeWide
}

func joinModes(a, b mode) mode {
	switch {
	case a == b || b == modeNone:
		return a
	case a == modeNone:
		return b
	}
	return modeWide
}

func f64(w uint64) float64 { return math.Float64frombits(w) }
func u64(f float64) uint64 { return math.Float64bits(f) }

// lowerFloat and higherFloat take and return the bits of floats. NaN, which JSON can't bring,
// wins MIN and MAX; of equal values the first stays. The conditions are separate so that they
// compile to conditional moves: the processor cannot predict which reading is lower.
func lowerFloat(first, second uint64) uint64 {
	x := f64(second)
	if x < f64(first) {
		first = second
	}
	if x != x {
		first = second
	}
	return first
}

func higherFloat(first, second uint64) uint64 {
	x := f64(second)
	if x > f64(first) {
		first = second
	}
	if x != x {
		first = second
	}
	return first
}

// addFloat adds to a row in mode float.
func (c *column) addFloat(w []uint64, x float64) {
	n := w[0] + 1
	w[0] = n
	if c.parts&partSum != 0 {
		p := w[c.narrow.sum : c.narrow.sum+2]
		s, e := addTo(f64(p[0]), f64(p[1]), x)
		p[0], p[1] = u64(s), u64(e)
	}
	if c.parts&partMin != 0 {
		m := w[c.narrow.min]
		if n == 1 {
			m = u64(x)
		}
		w[c.narrow.min] = lowerFloat(m, u64(x))
	}
	if c.parts&partMax != 0 {
		m := w[c.narrow.max]
		if n == 1 {
			m = u64(x)
		}
		w[c.narrow.max] = higherFloat(m, u64(x))
	}
	if c.parts&partMoments != 0 {
		addMoments(w[c.narrow.moments:], n, x)
	}
}

func addMoments(w []uint64, n uint64, x float64) {
	m := moments{f64(w[0]), f64(w[1])}.with(n, x)
	w[0], w[1] = u64(m.mean), u64(m.m2)
}

// addBigint adds to a row in mode bigint.
func (c *column) addBigint(w []uint64, x int64) {
	n := w[0] + 1
	w[0] = n
	if c.parts&partSum != 0 {
		addInt(w[c.narrow.sum:], int128Of(x))
	}
	if c.parts&partMin != 0 {
		if m := &w[c.narrow.min]; n == 1 || x < int64(*m) {
			*m = uint64(x)
		}
	}
	if c.parts&partMax != 0 {
		if m := &w[c.narrow.max]; n == 1 || x > int64(*m) {
			*m = uint64(x)
		}
	}
	if c.parts&partMoments != 0 {
		addMoments(w[c.narrow.moments:], n, float64(x))
	}
}

// addInt adds to the words lo, hi.
func addInt(w []uint64, x int128) {
	s := int128{w[1], w[0]}.plus(x)
	w[0], w[1] = s.lo, s.hi
}

// addWide adds a value of any kind to a row in mode wide and returns the
// aggregates that refused it.
func (c *column) addWide(w []uint64, v *Value, t *texts) (refused uint64) {
	w[0]++
	given := v
	if v.kind == String && c.numeric != 0 {
		n := numberOf(v)
		v = &n
	}
	switch {
	case c.form == percentileForm:
		c.keepValue(w, v, t)
	case c.parts&partValues != 0:
		c.keepValue(w, given, t) // COUNT(DISTINCT …) may share it, and tells "8" from "08"
	}
	switch v.kind {
	case Bigint:
		w[1]++
		w[2] |= metaBigint
		if c.parts&partSum != 0 {
			addInt(w[c.wide.sum+2:], int128Of(v.Bigint()))
		}
		if c.parts&partMoments != 0 {
			addMoments(w[c.wide.moments:], w[1], float64(v.Bigint()))
		}
	case Float:
		w[1]++
		w[2] |= metaFloat
		if c.parts&partSum != 0 {
			p := w[c.wide.sum : c.wide.sum+2]
			s, e := addTo(f64(p[0]), f64(p[1]), v.Float())
			p[0], p[1] = u64(s), u64(e)
		}
		if c.parts&partMoments != 0 {
			addMoments(w[c.wide.moments:], w[1], v.Float())
		}
	case Record, Array:
		return c.numeric | c.ordered
	default:
		refused = c.numeric
	}
	if c.parts&partMin != 0 {
		c.keepExtreme(w, c.wide.min, 0, -1, given, t)
	}
	if c.parts&partMax != 0 {
		c.keepExtreme(w, c.wide.max, metaMaxShift, 1, given, t)
	}
	return refused
}
