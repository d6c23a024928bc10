package windows

// Open is a window that holds records and has not closed.
type Open struct {
	Last, Start, End Tick // as in Result
	Records          int64
	// Keys counts the groups, -1 where that would take too long: see Operator.Open.
	Keys int64
}

// mostCounted bounds the rows that Open looks at: some milliseconds.
const mostCounted = 2 << 20

// Open appends the earliest open windows to dst, at most so many.
//
// Slices know how many records and groups they have. Groups of windows with several slices
// must be counted, since one can have records in each. That takes one pass over the slices:
//
//	slice     a        b        c        the last slice with k1, k2, k3
//	groups    k1 k2    k2 k3    k1       a: a a -    b: a b b    c: c b b
//
// Up to slice b there are two groups whose last slice is b or later, and three from a on. So
// the window (b) has two, and the window (a b) three.
//
// Of windows with more rows than mostCounted, or with slices that are not in memory, the
// groups are not counted. With a timeline a key, records and groups are those whose own
// timeline has not closed the window.
func (o *Operator) Open(dst []Open, most int) []Open {
	if o.err != nil {
		return dst
	}
	c := counter{o: o, left: mostCounted, next: -1}
	for last := o.next; last != never && most > 0; last = o.nextWindow(last + 1) {
		ws := o.members(last)
		if len(ws) == 0 {
			continue
		}
		w := Open{Last: last, Start: o.edges.before(last) + o.edges.after, End: last + o.edges.after}
		switch {
		case o.opt.PerKey:
			if w.Records, w.Keys = c.perKey(last, ws); w.Keys < 0 {
				return dst
			}
		case len(ws) == 1:
			w.Records, w.Keys = ws[0].records, int64(ws[0].live)
		default:
			for _, s := range ws {
				w.Records += s.records
			}
			w.Keys = c.groups(o.search(ws[0].hi), len(ws))
		}
		if w.Records > 0 {
			dst = append(dst, w)
			most--
		}
	}
	return dst
}

// counter counts the groups of one window after the other.
type counter struct {
	o     *Operator
	left  int      // rows that may still be looked at
	last  []int32  // by key: the last slice with it, plus one
	count []int64  // by slice: of how many keys it is the last one
	next  int      // slice to be looked at, -1 before the first
	seen  []uint32 // with a timeline a key: by key, the window that it was last counted in
	turn  uint32
}

// groups counts those of n slices that begin with one. Later calls may not go back.
func (c *counter) groups(first, n int) int64 {
	all := c.o.slices
	if c.next < 0 {
		c.next, c.last, c.count = first, make([]int32, c.o.keys.numbers()), make([]int64, len(all))
	}
	for ; c.next < first+n; c.next++ {
		s := all[c.next]
		if s.rows == nil || c.left < len(s.rows.keys) {
			c.left = -1
			return -1
		}
		c.left -= len(s.rows.keys)
		for i, k := range s.rows.keys {
			if c.o.lookup && s.rows.row(i)[0] == 0 {
				continue // it was taken out; to look at each row costs more than all else
			}
			if at := c.last[k]; at > 0 {
				c.count[at-1]--
			}
			c.last[k] = int32(c.next + 1)
			c.count[c.next]++
		}
	}
	total := int64(0)
	for _, n := range c.count[first : first+n] {
		total += n
	}
	return total
}

// perKey counts the records and groups whose own timeline has not closed a window.
func (c *counter) perKey(last Tick, ws []*slice) (records, keys int64) {
	if c.seen == nil {
		c.seen = make([]uint32, c.o.keys.numbers())
	}
	c.turn++
	for _, s := range ws {
		if s.rows == nil || c.left < len(s.rows.keys) {
			return 0, -1
		}
		c.left -= len(s.rows.keys)
		for i, k := range s.rows.keys {
			n := s.rows.row(i)[0] & countMask
			if ln := c.o.keys.lineOf(k); n == 0 || ln != nil && ln.watermark > last {
				continue
			}
			records += int64(n)
			if c.seen[k] != c.turn {
				c.seen[k] = c.turn
				keys++
			}
		}
	}
	return records, keys
}

// Passed is the greatest watermark by which a window has closed: that of the operator or, with
// a timeline a key, of the key that is ahead.
func (o *Operator) Passed() Tick {
	w := o.watermark
	for _, ln := range o.lines {
		w = max(w, ln.watermark)
	}
	return w
}
