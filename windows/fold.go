package windows

// partial is what one slice knows of a key.
type partial struct {
	words []uint64
	texts *texts
	front bool // the slice begins before the flip of the window
}

// fold is the space for a merged row.
type fold struct {
	words []uint64
	texts texts
}

// fold merges the partials of a key in the order of their slices, associated
// by the flip alone: front from its end, back from its beginning, then both
// (semantics 8.3). With the flip after c, the slices a to f give
//
//	(a + (b + c)) + ((d + e) + f)
//
// which is how stacks add them up, too. It returns the row and its texts.
func (o *Operator) fold(l *layout, ps []partial) ([]uint64, *texts) {
	n := 0
	for n < len(ps) && ps[n].front {
		n++
	}
	var front, back partial
	if n > 0 {
		front = ps[n-1]
		for i := n - 2; i >= 0; i-- {
			front = o.mergeInto(l, i&1, ps[i], front)
		}
	}
	if n < len(ps) {
		back = ps[n]
		for i := n + 1; i < len(ps); i++ {
			back = o.mergeInto(l, 2+i&1, back, ps[i])
		}
	}
	switch {
	case n == 0:
		return back.words, back.texts
	case n == len(ps):
		return front.words, front.texts
	}
	// The front stands in fold 0 or in a slice, so fold 1 is free.
	row := o.mergeInto(l, 1, front, back)
	return row.words, row.texts
}

func (o *Operator) mergeInto(l *layout, f int, a, b partial) partial {
	d := &o.folds[f]
	if cap(d.words) < l.stride {
		d.words = make([]uint64, l.stride)
	}
	d.words = d.words[:l.stride]
	d.texts.reset()
	o.sh.mergeRow(l, d.words, &d.texts, a.words, a.texts, b.words, b.texts)
	return partial{words: d.words, texts: &d.texts}
}

// layoutOf brings the rows of slices to one layout.
func (o *Operator) layoutOf(ws []*slice) *layout {
	l := o.sh.lowest
	for _, s := range ws {
		l = o.sh.join(l, s.rows.lay)
	}
	for _, s := range ws {
		o.sh.widen(s.rows, l)
	}
	return l
}

// cursor walks the rows of a sorted slice.
type cursor struct {
	rows  *rows
	at    int
	front bool
}
