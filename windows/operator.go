package windows

import "slices"

// Operator keeps the windows of one query over one partition. Records go in by Add;
// when the watermark passes a window, Fire gives a row for each of its groups.
//
// # From a record to a row
//
//  1. Time is cut wherever some window starts or ends. Add finds the slice that holds
//     the record's time, and in it the row of the record's group: the aggregates of
//     that group over that slice alone. It changes this one row, however many windows
//     overlap there.
//  2. Fire closes the windows that end before the watermark, the earliest first. A
//     window is the merge of its slices, group by group.
//  3. A slice whose last window has closed is dropped. With AcceptLate it stays for
//     Grace: a late record changes it and marks the group's row in each window that
//     has closed, and FireDirty emits those rows again.
//
// # Example
//
// The sum of the last 10 s every 5 s, with 2 s for records out of order and a grace of
// 5 s. The slices are (0, 5], (5, 10] and so on. ExampleOperator runs it.
//
//	record     value  watermark  what happens
//	3 at 3       1        1      goes into the slice (0, 5]
//	8 at 8       2        6      the window (-5, 5] closes with 1
//	12 at 12     4       10      (0, 10] stays open: a record of 10 is still in time
//	13 at 13     8       11      (0, 10] closes with 1 + 2 = 3
//	9 at 14     16       11      late: (0, 10] is emitted again, with 19
//	22 at 22    32       20      (5, 15] closes with 2 + 4 + 8 + 16 = 30
//	4 at 23     64       20      refused: the grace of (0, 10] ended at 15
//
// # Invariants
//
//   - Slices are in the order of time and never overlap.
//   - Every window that ends before the watermark has been emitted. What late records
//     change in one after that is left to FireDirty.
//   - Rows are a function of the calls alone: not of memory, of saves, or of the order
//     in maps. Which slices are merged with which first follows from the window's end,
//     so that sums of floats have the same bits after a recovery.
//
// Why not a row for each window and group: a record would change twelve of them where a
// window of a minute begins every 5 s. Why not keep running totals from one window to
// the next and subtract what leaves: a minimum can't be taken back, and sums of floats
// would drift.
//
// An Operator is not safe for concurrent use.
type Operator struct {
	// What each record needs comes first and lies together: of a thousand operators none is in
	// the processor's cache when a record comes.

	err     error  // the first one; nothing works after it
	cur     *slice // that the last record went to
	grew    bool   // since the bytes were booked that are charged
	single  bool   // each window is one slice
	lookup  bool   // closed slices keep their index, since single groups are looked up in them
	revises bool   // late records revise rows, for which closed slices stay
	sh      *shape
	floats  uint64 // KeyFloats of the record that AddFloats is adding, as bits of a row's first word

	// The state. Save writes it, with the lines and the late windows below.
	keys      *keyTable
	watermark Tick     // with a timeline a key: the floor
	next      Tick     // last instant of the earliest window that has something to emit
	slices    []*slice // by time

	opt   Options
	edges edges
	fin   []finisher

	late []lateWindow // closed windows that late records have changed

	lines    map[string]*line // with a timeline a key, by that key
	lineText int              // bytes of their names
	sweepAt  int              // lines at which those without use are dropped

	// What makes it fast and shows in no row.
	hint    int // rows to expect in a slice
	stacks  stacks
	touched uint8 // by Touch; means nothing

	// Buffers that are used again.
	ranks     rankSet
	ordered   []uint32
	parts     []partial
	folds     [4]fold
	tile      tile
	cursors   []cursor
	takingOut []uint32
	result    Result
	blocks    blockWriter
	freeRows  []*rows
	freeIndex []index
	maxFree   int  // of each of the two above
	incoming  rows // the partial that Merge was given

	store   State
	gone    []Tick // slices that the store still has
	charged int64  // bytes booked on the budget
}

// Outcome tells what became of a record.
type Outcome struct {
	// Refused are the aggregates, as a bit set, that could not take their
	// argument; the others have.
	Refused uint64
	// NewSlice says that the record began a slice: its position may be the
	// oldest that the state depends on.
	NewSlice bool
	// NoWindow says that no window holds the record's time, PastGrace that all
	// that do are closed for good. Either way the record is in no result.
	NoWindow, PastGrace bool
}

// Add takes a record: its position in the input, its time after the policies,
// its group key as a tuple and the arguments of the aggregates. Nothing it is
// given is kept.
func (o *Operator) Add(pos int64, ts Tick, key []byte, args []Value) Outcome {
	if o.lookup {
		return o.addLookup(nil, pos, ts, key, args)
	}
	if ts < o.watermark && !o.inGrace(ts) {
		return Outcome{PastGrace: true}
	}
	var out Outcome
	s := o.cur
	if s == nil || ts <= s.lo || ts > s.hi {
		if s, out = o.enter(ts, pos); s == nil {
			return out
		}
	}
	row, _ := o.rowFor(s, key)
	out.Refused = o.take(s, row, args)
	if o.grew {
		o.settle()
	}
	return out
}

// enter makes the open slice that holds ts the present one, if a window holds it.
func (o *Operator) enter(ts Tick, pos int64) (*slice, Outcome) {
	lo, hi := o.sliceBounds(ts)
	s, out := o.sliceFor(lo, hi, pos)
	if s != nil {
		o.cur = s
		o.next = min(o.next, o.due(s))
	}
	return s, out
}

// calendarSliceAt returns the open slice that holds ts, or nil. It returns nil for regular windows,
// whose edges are faster to compute than to look up.
func (o *Operator) calendarSliceAt(ts Tick) *slice {
	if o.edges.calendar {
		if i := o.search(ts); i < len(o.slices) && o.slices[i].lo < ts {
			return o.slices[i]
		}
	}
	return nil
}

// sliceBounds is edges.slice, without the cost of the calendar for a slice that is open.
func (o *Operator) sliceBounds(ts Tick) (lo, hi Tick) {
	if s := o.calendarSliceAt(ts); s != nil {
		return s.lo, s.hi
	}
	return o.edges.slice(ts)
}

// windowsOf is edges.windowsOf, without the cost of the calendar for a slice that is open.
func (o *Operator) windowsOf(lo, hi Tick) (first, final Tick) {
	if s := o.calendarSliceAt(hi); s != nil {
		return s.first, s.last
	}
	return o.edges.windowsOf(lo, hi)
}

// inGrace reports whether late records at ts are still taken, to be sent as partials
// of their own.
func (o *Operator) inGrace(ts Tick) bool {
	if !o.opt.AcceptLate {
		return false
	}
	first, last := o.edges.windowsOf(o.edges.slice(ts))
	if o.edges.sliced {
		last = o.edges.finalLast(ts)
	}
	return first > last || !o.closedFor(last, o.watermark)
}

// due is the last instant of the earliest window of a slice that Fire has not emitted.
// Where it drops a slice as soon as that is emitted, one below the watermark was begun
// by a late record.
func (o *Operator) due(s *slice) Tick {
	if o.single && !o.lookup {
		return s.first
	}
	return o.firstOpen(s, o.watermark)
}

// sliceFor finds or makes the slice (lo, hi].
func (o *Operator) sliceFor(lo, hi Tick, pos int64) (*slice, Outcome) {
	i := o.search(hi)
	if i < len(o.slices) && o.slices[i].hi == hi {
		s := o.slices[i]
		if s.place != inMemory {
			o.restore(s)
		}
		return s, Outcome{}
	}
	first, last := o.edges.windowsOf(lo, hi)
	if first > last {
		return nil, Outcome{NoWindow: true}
	}
	s := o.newSlice(lo, hi, pos)
	o.slices = slices.Insert(o.slices, i, s)
	o.grew = true
	return s, Outcome{NewSlice: true}
}

// search returns the place of the first slice that does not end before t.
func (o *Operator) search(t Tick) int {
	i, _ := slices.BinarySearchFunc(o.slices, t, func(s *slice, t Tick) int {
		if s.hi < t {
			return -1
		}
		return 1
	})
	return i
}

func (o *Operator) newSlice(lo, hi Tick, pos int64) *slice {
	s := &slice{lo: lo, hi: hi, pos: pos, rows: o.newRows(o.sh.lowest)}
	s.first, s.last = o.edges.windowsOf(lo, hi)
	o.newIndex(s)
	return s
}

// rowFor finds or makes the row of a key in a slice with an index.
func (o *Operator) rowFor(s *slice, key []byte) (row int, isNew bool) {
	n, hash, ok := o.keys.find(key)
	if !ok {
		n = o.keys.add(key, hash)
	}
	return o.rowOf(s, n)
}

// rowOf is rowFor for the number of a key.
func (o *Operator) rowOf(s *slice, n uint32) (row int, isNew bool) {
	if row = s.index.find(s.rows.keys, n); row >= 0 {
		if s.rows.words[row*s.rows.lay.stride] != 0 {
			return row, false
		}
	} else {
		row = len(s.rows.keys)
		o.grew = o.grew || row == cap(s.rows.keys)
		clear(s.rows.push(n))
		s.index.insert(s.rows.keys, o.keys.numbers())
	}
	o.keys.take(n)
	s.live++
	return row, true
}

// firstOpen is the last instant of the first window of a slice that ends at
// watermark or later.
func (o *Operator) firstOpen(s *slice, watermark Tick) Tick {
	if s.first >= watermark {
		return s.first
	}
	return o.edges.firstLast(watermark)
}

// take adds a record to a row of an open slice.
func (o *Operator) take(s *slice, row int, args []Value) (refused uint64) {
	s.changed = true
	s.records++
	l := s.rows.lay
	w := s.rows.row(row)
	w[0] = (w[0] + 1) | o.floats
	for i := range o.sh.cols {
		c := &o.sh.cols[i]
		v := &args[c.arg]
		switch m := l.modes[i]; {
		case v.kind == Null:
		case c.parts == 0:
			w[l.at[i]]++
		case m == modeFloat && v.kind == Float:
			c.addFloat(w[l.at[i]:], v.Float())
		case m == modeBigint && v.kind == Bigint:
			c.addBigint(w[l.at[i]:], v.Bigint())
		default:
			if to := joinModes(m, modeFor(v.kind)); to != m {
				o.sh.widen(s.rows, o.sh.with(l, i, to))
				l = s.rows.lay
				w = s.rows.row(row)
				o.grew = true
			}
			switch l.modes[i] {
			case modeFloat:
				c.addFloat(w[l.at[i]:], v.Float())
			case modeBigint:
				c.addBigint(w[l.at[i]:], v.Bigint())
			default:
				refused |= c.addWide(w[l.at[i]:], v, &s.rows.texts)
				o.grew = o.grew || c.parts&partValues != 0 && s.rows.texts.grown()
			}
		}
	}
	return refused
}
