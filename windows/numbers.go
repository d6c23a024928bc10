package windows

import "math/bits"

// An operator that reads stored columns takes many records in one call. It gets their groups as runs, and
// each argument as plain numbers. The rows are bit for bit those that Add would give for the same records
// in the same order.

// Run says that the records [From, To) belong to a group that [Operator.Group] has returned.
type Run struct{ Group, From, To int32 }

// Numbers has one argument of the aggregates for many records. In the bit sets, record i is the bit
// 1<<(i%64) of the word i/64.
type Numbers struct {
	// Kind is Float if the values are in Floats, Bigint or Datetime if they are in Ints, and Bit if they are in
	// Marked. It is String if Entry gives the values of Codes, which can be any scalars. It is Null for an
	// argument that is only counted. No value is NaN.
	Kind   Kind
	Floats []float64
	Ints   []int64
	Codes  []int32
	Entry  func(code int32) Value
	// Present has the records whose argument is not NULL; nil stands for all records.
	Present []uint64
	// Marked has the bits that are true, or the elements of Floats that stand for the equal bigint. It may be nil.
	Marked []uint64
}

func hasBit(set []uint64, i int32) bool { return set[i>>6]>>(i&63)&1 != 0 }

func (n *Numbers) has(i int32) bool { return n.Present == nil || hasBit(n.Present, i) }

// repeatsAt reports whether an integer equals the one before it.
func (n *Numbers) repeatsAt(i int32) bool { return n.Ints[i] == n.Ints[i-1] && n.has(i-1) }

func (n *Numbers) at(i int32) Value {
	switch {
	case n.Kind == String:
		return n.Entry(n.Codes[i])
	case n.Kind == Bit:
		return BitOf(hasBit(n.Marked, i))
	case n.Kind != Float:
		return scalar(n.Kind, uint64(n.Ints[i]))
	case n.Marked != nil && hasBit(n.Marked, i):
		return BigintOf(int64(n.Floats[i]))
	}
	return FloatOf(n.Floats[i])
}

// pair returns a number for a group and the text or the bit of a record. It is never 0.
func (n *Numbers) pair(group, i int32) uint64 {
	pair := uint64(group+1) << 32
	if n.Kind == String {
		pair |= uint64(n.Codes[i])
	} else if hasBit(n.Marked, i) {
		pair++
	}
	return pair
}

// KeepWide prepares a new operator for AddRuns. Its rows then always have the widest layout, so its memory
// does not depend on the order in which groups and values are added.
func (o *Operator) KeepWide() { o.sh.lowest = o.sh.widest() }

// Group finds or makes the group of a key at a time that no closed window holds. A new group must get a
// record from AddRuns before any other method is called.
func (o *Operator) Group(ts Tick, key []byte, floats KeyFloats) (group int32, isNew bool) {
	if o.cur == nil || ts <= o.cur.lo || ts > o.cur.hi {
		o.enter(ts, 0)
	}

	n := o.keys.intern(key)
	row := o.cur.index.find(o.cur.rows.keys, n)
	if row < 0 { // rowOf would also take a row without records for a new row
		row, isNew = o.rowOf(o.cur, n)
	}
	o.cur.rows.row(row)[0] |= uint64(floats.bits) << countBits
	return int32(row), isNew
}

// AddRuns adds records to groups of the slice that Group has used last. An argument of an aggregate that is
// [AggregateKind.Numeric] must have only numbers, and that of a list must be NULL.
func (o *Operator) AddRuns(runs []Run, args []Numbers) {
	s := o.cur
	words, stride, t := s.rows.words, s.rows.lay.stride, &s.rows.texts
	var records int32
	for _, r := range runs {
		words[int(r.Group)*stride] += uint64(r.To - r.From)
		records += r.To - r.From
	}
	s.records += int64(records)
	s.changed = true
	for i := range o.sh.cols {
		c := &o.sh.cols[i]
		n, words := &args[c.arg], words[s.rows.lay.at[i]:]
		switch {
		case c.parts == 0 || n.Kind == Null:
			for _, r := range runs {
				words[int(r.Group)*stride] += n.count(r)
			}
			continue
		case (n.Kind == String || n.Kind == Bit) && c.countsRepeats:
			c.countCodes(words, stride, runs, n, t)
			continue
		case n.Kind == String || n.Kind == Bit:
			c.addCodes(words, stride, runs, n, t)
			continue
		case n.Kind == Float && n.Present == nil && n.Marked == nil:
			c.addFloatRuns(words, stride, runs, n.Floats, t)
		default:
			for _, r := range runs {
				c.addNumbers(words[int(r.Group)*stride:], n, r, t)
			}
		}
		if c.parts&partValues != 0 {
			for _, r := range runs {
				c.keepNumbers(words[int(r.Group)*stride:], n, r, t)
			}
		}
	}
}

// addCodes adds texts or bits. Their aggregates are extremes and distinct counts, so a value that its group has
// just had only needs to be counted.
func (c *column) addCodes(words []uint64, stride int, runs []Run, n *Numbers, t *texts) {
	var recent [256]uint64
	for _, r := range runs {
		w, repeats := words[int(r.Group)*stride:], uint64(0)
		for i := r.From; i < r.To; i++ {
			if !n.has(i) {
				continue
			}
			if n.Kind == String && n.Present == nil {
				same := RunEnd(n.Codes[i+1:r.To], 0, n.Codes[i])
				i += int32(same)
				repeats += uint64(same)
			}
			pair := n.pair(r.Group, i)
			if seen := &recent[uint8(pair)+uint8(r.Group)*17]; *seen == pair {
				repeats++
			} else {
				*seen = pair
				v := n.at(i)
				c.addWide(w, &v, t)
			}
		}
		w[0] += repeats
	}
}

// RunEnd returns the first place from i on that has another word than w, or else len(words).
func RunEnd[T int32 | int64](words []T, i int, w T) int {
	rest := words[i:]
	for len(rest) >= 4 && (rest[0]^w)|(rest[1]^w)|(rest[2]^w)|(rest[3]^w) == 0 {
		rest = rest[4:]
	}
	for len(rest) > 0 && rest[0] == w {
		rest = rest[1:]
	}
	return len(words) - len(rest)
}

// keepNumbers is keepValue for a run.
func (c *column) keepNumbers(w []uint64, n *Numbers, r Run, t *texts) {
	i := r.From
	if c.bags && n.Kind == Float && n.Present == nil {
		m := c.ownMultiset(w, t)
		t.bytes -= m.bag.bytes()
		if !c.countsRepeats && r.To-r.From >= leastFiltered {
			i += c.recent.addNew(m.ownBag(), n.Floats[i:r.To])
		} else {
			i += m.ownBag().addFloats(n.Floats[i:r.To])
		}
		t.bytes += m.bag.bytes()
	}

	skipsRepeats := !c.countsRepeats && n.Kind != Float
	for ; i < r.To; i++ {
		isRepeat := skipsRepeats && i > r.From && n.repeatsAt(i)
		if n.has(i) && !isRepeat {
			v := n.at(i)
			c.keepValue(w, &v, t)
		}
	}
}

// addFloatRuns calls addFloats for each run. If the keys change from record to record, that call would take most
// of the time, so a single float that is no new extreme is added here.
func (c *column) addFloatRuns(words []uint64, stride int, runs []Run, floats []float64, t *texts) {
	parts, at := c.parts, c.wide
	if parts == partSum {
		addSumRuns(words, stride, runs, floats)
		return
	}
	for _, r := range runs {
		w, x := words[int(r.Group)*stride:], floats[r.From]
		if r.To > r.From+1 || parts&partMoments != 0 ||
			(parts&partMin != 0 && (Kind(w[2]) != Float || x < f64(w[at.min]))) ||
			(parts&partMax != 0 && (Kind(w[2]>>metaMaxShift) != Float || x > f64(w[at.max]))) {
			c.addFloats(w, floats[r.From:r.To], t)
			continue
		}
		if parts&partSum != 0 {
			sum, lost := addTo(f64(w[at.sum]), f64(w[at.sum+1]), x)
			w[at.sum], w[at.sum+1] = u64(sum), u64(lost)
		}
		w[0], w[1], w[2] = w[0]+1, w[1]+1, w[2]|metaFloat
	}
}

// addSumRuns is addFloatRuns for the usual column, which has nothing but a sum.
func addSumRuns(words []uint64, stride int, runs []Run, floats []float64) {
	for _, r := range runs {
		at, count := int(r.Group)*stride, uint64(r.To-r.From)
		w := words[at : at+5 : at+5]
		sum, lost := f64(w[3]), f64(w[4])
		sum, lost = addTo(sum, lost, floats[r.From])
		if count > 1 {
			for _, x := range floats[r.From+1 : r.To] {
				sum, lost = addTo(sum, lost, x)
			}
		}
		w[0], w[1], w[2], w[3], w[4] = w[0]+count, w[1]+count, w[2]|metaFloat, u64(sum), u64(lost)
	}
}

// count returns the number of values in a run.
func (n *Numbers) count(r Run) uint64 {
	if n.Present == nil {
		return uint64(r.To - r.From)
	}
	return countShared(n.Present, n.Present, r)
}

// countShared returns how many records of a run are in both of two sets.
func countShared(a, b []uint64, r Run) (count uint64) {
	for i := r.From; i < r.To; i = i&^63 + 64 {
		word := (a[i>>6] & b[i>>6]) >> (i & 63)
		if rest := r.To - i; rest < 64 {
			word &= 1<<rest - 1
		}
		count += uint64(bits.OnesCount64(word))
	}
	return count
}

// bigints returns how many of the count values in a run are bigints.
func (n *Numbers) bigints(r Run, count uint64) uint64 {
	switch {
	case n.Kind == Bigint:
		return count
	case n.Marked == nil:
		return 0
	case n.Present == nil:
		return countShared(n.Marked, n.Marked, r)
	}
	return countShared(n.Marked, n.Present, r)
}

// addFloats is addWide for one or more floats.
func (c *column) addFloats(w []uint64, values []float64, t *texts) {
	if c.parts&partSum != 0 {
		p := w[c.wide.sum : c.wide.sum+2]
		sum, lost := f64(p[0]), f64(p[1])
		for _, x := range values {
			sum, lost = addTo(sum, lost, x)
		}
		p[0], p[1] = u64(sum), u64(lost)
	}
	if c.parts&partMoments != 0 {
		p := w[c.wide.moments : c.wide.moments+2]
		m := moments{f64(p[0]), f64(p[1])}
		for i, x := range values {
			m = m.with(w[1]+uint64(i+1), x)
		}
		p[0], p[1] = u64(m.mean), u64(m.m2)
	}
	if c.parts&(partMin|partMax) != 0 {
		low, high := values[0], values[0]
		for _, x := range values[1:] { // the built-in min would prefer -0 to an earlier 0
			if x < low {
				low = x
			}
			if x > high {
				high = x
			}
		}
		c.keepExtremes(w, FloatOf(low), FloatOf(high), t)
	}
	w[0], w[1], w[2] = w[0]+uint64(len(values)), w[1]+uint64(len(values)), w[2]|metaFloat
}

// addNumbers is addWide for a run that may have NULLs, and values of two kinds.
func (c *column) addNumbers(w []uint64, n *Numbers, r Run, t *texts) {
	count := n.count(r)
	if count == 0 {
		return
	}
	if c.parts&(partMin|partMax) != 0 {
		var low, high int32
		if n.Kind == Float {
			low, high = firstExtremes(n.Floats, n, r)
		} else {
			low, high = firstExtremes(n.Ints, n, r)
		}
		c.keepExtremes(w, n.at(low), n.at(high), t)
	}
	if w[0] += count; n.Kind == Datetime {
		return
	}
	bigints := n.bigints(r, count)
	if bigints > 0 {
		w[2] |= metaBigint
	}
	if bigints < count {
		w[2] |= metaFloat
	}
	if c.parts&partSum != 0 {
		n.addToSums(w[c.wide.sum:c.wide.sum+4], r)
	}
	if c.parts&partMoments != 0 {
		n.addToMoments(w[c.wide.moments:], w[1], r)
	}
	w[1] += count
}

// addToSums adds the values of a run to the sum of floats and the sum of bigints of a wide column.
func (n *Numbers) addToSums(w []uint64, r Run) {
	sum, lost, whole := f64(w[0]), f64(w[1]), int128{}
	for i := r.From; i < r.To; i++ {
		switch {
		case !n.has(i):
		case n.Kind == Bigint:
			whole = whole.plus(int128Of(n.Ints[i]))
		case n.Marked != nil && hasBit(n.Marked, i):
			whole = whole.plus(int128Of(int64(n.Floats[i])))
		default:
			sum, lost = addTo(sum, lost, n.Floats[i])
		}
	}
	w[0], w[1] = u64(sum), u64(lost)
	addInt(w[2:], whole)
}

// addToMoments adds the values of a run to the moments of some earlier numbers.
func (n *Numbers) addToMoments(w []uint64, earlier uint64, r Run) {
	for i := r.From; i < r.To; i++ {
		switch {
		case !n.has(i):
			continue
		case n.Kind == Bigint:
			addMoments(w, earlier+1, float64(n.Ints[i]))
		default:
			addMoments(w, earlier+1, n.Floats[i])
		}
		earlier++
	}
}

// firstExtremes returns the first records of a run with the lowest and the highest value. The run must
// have a value.
func firstExtremes[T int64 | float64](values []T, n *Numbers, r Run) (low, high int32) {
	for low = r.From; !n.has(low); {
		low++
	}
	high = low
	least, greatest := values[low], values[low]
	for i := low + 1; i < min(r.To, int32(len(values))); i++ { // later records are NULL
		switch x := values[i]; {
		case !n.has(i):
		case x < least:
			low, least = i, x
		case x > greatest:
			high, greatest = i, x
		}
	}
	return low, high
}

func (c *column) keepExtremes(w []uint64, low, high Value, t *texts) {
	if c.parts&partMin != 0 {
		c.keepExtreme(w, c.wide.min, 0, -1, &low, t)
	}
	if c.parts&partMax != 0 {
		c.keepExtreme(w, c.wide.max, metaMaxShift, 1, &high, t)
	}
}
