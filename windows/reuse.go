package windows

// Rest gives memory back if there is no state. It changes nothing that can be
// observed, so that a caller may do it whenever nothing comes in.
func (o *Operator) Rest() {
	if len(o.slices) > 0 || o.keys.short == nil && o.freeRows == nil {
		return
	}
	o.freeRows, o.freeIndex, o.ordered = nil, nil, nil
	o.blocks, o.tile = blockWriter{}, tile{}
	if len(o.late) == 0 {
		o.keys.shrink()
	}
	o.settle()
}

func (o *Operator) newRows(l *layout) *rows {
	if n := len(o.freeRows); n > 0 {
		r := o.freeRows[n-1]
		o.freeRows = o.freeRows[:n-1]
		r.reset(l)
		return r
	}
	return &rows{lay: l}
}

func (o *Operator) recycle(r *rows) {
	if len(o.freeRows) < o.maxFree {
		r.texts.reset()
		o.freeRows = append(o.freeRows, r)
	}
}

func (o *Operator) newIndex(s *slice) {
	if n := len(o.freeIndex); n > 0 {
		s.index = o.freeIndex[n-1]
		o.freeIndex = o.freeIndex[:n-1]
	}
	s.index.rebuild(s.rows.keys, o.keys.numbers(), max(o.hint, len(s.rows.keys)))
}

func (o *Operator) recycleIndex(s *slice) {
	if s.index.slots != nil && len(o.freeIndex) < o.maxFree {
		o.freeIndex = append(o.freeIndex, s.index)
	}
	s.index = index{}
}

// freeSlice returns the buffers of a slice.
func (o *Operator) freeSlice(s *slice) {
	if s.rows != nil {
		o.recycle(s.rows)
		s.rows = nil
	}
	o.recycleIndex(s)
}
