package windows

// New rules of a time zone can move the edges of windows. Saved slices, partials and timers then name ends that are
// no ends any more. Each goes to the nearest present end, so a window keeps what it has counted.
//
// Why not put it into the slice that contains the former end: if a month now ends an hour earlier, all of its records
// would count in the next month.

// PresentEdge returns the last instant of the slice that takes the place of the slice with the given last instant.
// That is the same instant, unless other zone rules have given it.
func (w *Window) PresentEdge(last Tick) Tick {
	if w.Zone == nil {
		return last
	}

	lo, hi := w.Slice(last)
	return nearer(last, lo, hi)
}

func nearer(t, lo, hi Tick) Tick {
	if t-lo < hi-t {
		return lo
	}
	return hi
}

// presentEdge is [Window.PresentEdge] for the operator's windows.
func (e *edges) presentEdge(last Tick) Tick {
	if e.zone == nil {
		return last
	}

	lo, hi := e.slice(last)
	return nearer(last, lo, hi)
}

// moveSaved returns the present end for a saved slice that follows the loaded ones, and lets the next Save move the slice.
func (o *Operator) moveSaved(saved Tick) Tick {
	end := o.edges.presentEdge(saved)
	if n := len(o.slices); n > 0 && end <= o.slices[n-1].hi { // around the change of the clocks, two slices can meet
		_, end = o.edges.slice(o.slices[n-1].hi + 1)
	}

	if end != saved {
		o.gone = append(o.gone, saved)
	}
	return end
}

// turnBack takes the loaded watermarks back by as much as the edges have become earlier. The watermarks could otherwise
// have passed the end of a window that is still open.
func (o *Operator) turnBack(by Tick) {
	if o.watermark != Unset {
		o.watermark -= by
	}
	for _, ln := range o.lines {
		if ln.watermark != Unset {
			ln.watermark -= by
		}
	}
}

// Reopen takes the watermark of a loaded operator back, so that the slice with the given last instant is open.
func (o *Operator) Reopen(last Tick) error {
	o.watermark = min(o.watermark, last)
	return o.loaded()
}
