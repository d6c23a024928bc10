package windows

import "unsafe"

// Fire moves the watermark (with a timeline a key: the floor) to w and emits a
// row for each group of each window whose last instant lies before it, by end,
// then by group key (semantics 2.1, 5.2). It costs one comparison when nothing is
// due.
//
// The function emit must not call the operator. After an error, emit's or the
// store's, the operator must be thrown away.
func (o *Operator) Fire(w Tick, emit func(*Result) error) error {
	if o.err != nil {
		return o.err
	}
	if w <= o.watermark {
		return nil
	}
	w = min(w, MaxTick+2*MaxSpan) // beyond it nothing is left to close, and sums might overflow
	o.watermark = w
	if o.revises {
		// A window whose grace is over has its last revisions now or never.
		if err := o.purge(w, emit); err != nil {
			return o.fail(err)
		}
	}
	if o.next >= w && !o.outlived(w) {
		o.Rest()
		return nil
	}
	o.keys.note()
	// From window to window with a record: a watermark that leaps a year costs no more
	// than one that leaps a second.
	for o.next < w {
		last := o.next
		if err := o.fireWindow(last, emit); err != nil {
			return o.fail(err)
		}
		if !o.revises {
			o.expire(last)
		}
		o.next = o.nextWindow(last + 1)
	}
	if o.revises {
		o.expire(w - 1 - o.edges.after - o.opt.Grace)
	}
	if len(o.slices) == 0 {
		o.stacks.reset(o)
	}
	o.sweepLines()
	o.keys.sweep()
	o.settle()
	return o.err
}

// outlived reports whether the oldest slice is beyond its grace.
func (o *Operator) outlived(w Tick) bool {
	return o.revises && len(o.slices) > 0 && o.closedFor(o.slices[0].last, w)
}

// closedFor reports whether the window that ends with last is closed for good
// under the watermark w.
func (o *Operator) closedFor(last, w Tick) bool { return last+o.edges.after+o.opt.Grace < w }

// fail makes an error stick.
func (o *Operator) fail(err error) error {
	if o.err == nil {
		o.err = err
	}
	return o.err
}

// nextWindow is the last instant of the first window at or after from that has
// a record, never without one. It looks at one slice, however far away that is.
func (o *Operator) nextWindow(from Tick) Tick {
	for _, s := range o.slices[o.search(from-o.edges.longest):] { // those before end too early
		if s.last >= from {
			return o.firstOpen(s, from)
		}
	}
	return never
}

// members returns the slices of the window that ends with last.
func (o *Operator) members(last Tick) []*slice {
	before := o.edges.before(last)
	i := o.search(before + 1)
	for i < len(o.slices) && o.slices[i].lo < before {
		i++
	}
	j := o.search(last + 1)
	return o.slices[i:max(i, j)]
}

// fireWindow emits the rows of the window that ends with last. How its slices are
// merged depends on where they are and how many; the rows are the same:
//
//   - fireLookup: late records or a timeline a key, where groups are merged one by one
//     and some were emitted before;
//   - fireSingle: one slice is the whole window, as with tumbling ones;
//   - fireStreams: some slices are not in memory, and are read block by block;
//   - fireStacks: each group is in so many slices that merges are kept for the next windows;
//   - fireDirect: else.
func (o *Operator) fireWindow(last Tick, emit func(*Result) error) error {
	ws := o.members(last)
	if len(ws) == 0 {
		return nil
	}
	if o.lookup {
		return o.fireLookup(last, ws, emit)
	}
	o.keys.rankAll()
	if o.single {
		return o.fireSingle(last, ws[0], emit)
	}
	// No record can come to these slices any more: their rows are put in order once,
	// for all windows that they are still part of.
	evicted := false
	for _, s := range ws {
		if s.place != inMemory {
			evicted = true
		} else {
			o.sort(s)
		}
	}
	switch {
	case evicted:
		return o.fireStreams(last, ws, emit)
	case o.stacks.prepare(o, last, ws):
		return o.fireStacks(last, emit)
	}
	return o.fireDirect(last, ws, emit)
}

// emit gives one row to the caller.
func (o *Operator) emit(last Tick, key string, l *layout, w []uint64, t *texts, k ResultKind, rev int, emit func(*Result) error) error {
	r := &o.result
	if r.Last != last {
		r.Last, r.End, r.Start = last, last+o.edges.after, o.edges.before(last)+o.edges.after
	}
	r.Key = unsafe.Slice(unsafe.StringData(key), len(key))
	r.Kind, r.Revision, r.Records = k, rev, recordsOf(w[0])
	r.KeyFloats.bits = uint32(w[0] >> countBits)
	if o.opt.Partials {
		r.Partial = o.sh.appendPartial(r.Partial[:0], l, w, t)
		if err := emit(r); err != nil || o.sh.version == plainVersion {
			return err
		}
		r.Records = 0
		return o.sh.further(r.Partial, l, w, t, func(p []byte) error {
			r.Partial = p
			return emit(r)
		})
	}
	o.sh.finish(o.fin, l, w, t, r)
	return emit(r)
}

// fireSingle emits an open slice that is the whole window.
func (o *Operator) fireSingle(last Tick, s *slice, emit func(*Result) error) error {
	r := s.rows
	list := o.inOrder(s)
	for at, i := range list {
		o.warmRows(r, list, at)
		if err := o.emit(last, o.keys.name(r.keys[i]), r.lay, r.row(int(i)), &r.texts, Final, 0, emit); err != nil {
			return err
		}
	}
	return nil
}

// expire drops the slices whose final window ends with last or before.
func (o *Operator) expire(last Tick) {
	n := 0
	for n < len(o.slices) && o.slices[n].last <= last {
		s := o.slices[n]
		o.stacks.popThrough(o, s.lo)
		o.drop(s)
		n++
	}
	if n > 0 {
		m := copy(o.slices, o.slices[n:])
		clear(o.slices[m:])
		o.slices = o.slices[:m]
	}
}

// drop gives back what a slice holds; the caller takes it out of the list.
func (o *Operator) drop(s *slice) {
	if o.cur == s {
		o.cur = nil
	}
	if s.saved {
		o.gone = append(o.gone, s.hi)
	}
	if s.place == inScratch {
		o.unscratch(s)
	}
	for _, k := range s.kept {
		o.keys.release(k)
	}
	s.kept = nil
	if s.rows == nil {
		return
	}
	if o.stacks.back.rows == s.rows {
		o.stacks.reset(o)
	}
	o.hint = len(s.rows.keys)
	for i, k := range s.rows.keys {
		if s.complete() || s.rows.row(i)[0] != 0 {
			o.keys.release(k)
		}
	}
	o.freeSlice(s)
}
