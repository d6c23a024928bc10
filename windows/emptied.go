package windows

// An operator that reads one file after the other mostly finds the same groups in each. To make them anew would cost
// more than to add the records, so the operator can keep its groups without their records.

// MaxKeptKey is the size of the longest key that [Operator.EmptyGroups] keeps.
const MaxKeptKey = len(shortName{}.text)

// EmptyGroups takes the records out of an operator for which FitsBatches is true. The numbers that Group has returned
// stay valid. EmptyGroups does nothing if the operator takes more than maxBytes, or has a long key.
func (o *Operator) EmptyGroups(maxBytes int64) {
	if o.keys.text > 0 || o.StateBytes() > maxBytes {
		return
	}

	s := o.slices[0]
	clear(s.rows.words)
	s.records = 0
}

// IsEmpty reports whether an operator with at most one slice has no records.
func (o *Operator) IsEmpty() bool { return len(o.slices) == 0 || o.slices[0].records == 0 }

// SkipEmptyGroups must precede Fire if EmptyGroups may have been called. Fire must then be the last call.
func (o *Operator) SkipEmptyGroups() {
	for _, s := range o.slices {
		s.live = s.rows.used()
	}
}

// used returns the number of rows that have records.
func (r *rows) used() (count int) {
	for i := range r.keys {
		count += bit(r.row(i)[0] != 0)
	}
	return count
}

// Fills reports whether the groups with records take at least some bytes, in an operator with at most one slice.
// Unlike StateBytes, it does not depend on what the operator had before EmptyGroups.
func (o *Operator) Fills(bytes int64) bool {
	if len(o.slices) == 0 {
		return false
	}

	// Both sizes include the room that slices and hash tables keep free.
	const keyBytes, wordBytes = 88, 9
	r, t := o.slices[0].rows, &o.slices[0].rows.texts
	texts := o.keys.text + len(o.keys.long)*48 + cap(t.s)*16 + cap(t.sets)*8 + t.bytes
	fills := func(groups int) bool { return int64(texts+groups*(keyBytes+wordBytes*r.lay.stride)) >= bytes }

	return fills(len(r.keys)) && fills(r.used()) // the first test spares most of the counting
}
