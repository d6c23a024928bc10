package windows

import "encoding/binary"

// A batch has the partials of many groups, for a query that has an end: see [Options.Finite]. Where each file of a
// history has thousands of groups, sorting and encoding them one by one would cost more than reading the file.
//
//	version 4 | for each column: mode (1) | for each group: length of its key (uvarint) | key | words (8 each)
//
// The bytes last only as long as the process. Rows that refer to texts or multisets cannot be in a batch.
const (
	batchVersion = 4
	// batchBytes is the size at which a batch is full. Its reader checks its memory only between batches.
	batchBytes = 4 << 10
)

// FitsBatches reports whether [Operator.Batches] can give the groups of the operator.
func (o *Operator) FitsBatches() bool {
	if !o.opt.Finite || len(o.slices) != 1 {
		return false
	}

	t := &o.slices[0].rows.texts
	return len(t.s)+len(t.sets) == 0
}

// Batches gives the groups of the only slice in any order. [Operator.Merge] takes a batch in place of a partial, and
// ignores its own key. A batch is valid only during the call of emit.
func (o *Operator) Batches(emit func(batch []byte) error) error {
	r := o.slices[0].rows
	narrow := o.sh.narrowest(r)
	words := make([]uint64, narrow.stride)

	header := []byte{batchVersion}
	for _, m := range narrow.modes {
		header = append(header, byte(m))
	}

	batch := header
	for i, number := range r.keys {
		if r.row(i)[0] == 0 { // see EmptyGroups
			continue
		}

		o.sh.narrowRow(words, narrow, r.row(i), r.lay)
		batch = appendText(batch, o.keys.name(number))
		for _, word := range words {
			batch = binary.LittleEndian.AppendUint64(batch, word)
		}

		if len(batch) >= batchBytes {
			if err := emit(batch); err != nil {
				return err
			}
			batch = batch[:len(header)]
		}
	}

	if len(batch) == len(header) {
		return nil
	}
	return emit(batch)
}

// narrowest returns the narrowest layout that holds some rows, so that their reader needs no more memory for a batch
// than for single partials.
func (sh *shape) narrowest(r *rows) *layout {
	for j := range sh.cols {
		c, joined := &sh.cols[j], modeNone
		for i := 0; i < len(r.keys) && joined != modeWide; i++ {
			joined = joinModes(joined, c.rowMode(r.lay.modes[j], r.row(i)[r.lay.at[j]:]))
		}
		sh.modes[j] = joined
	}
	return sh.layout(sh.modes)
}

// narrowRow is the opposite of convertRow. The layout of dst must hold the values of src.
func (sh *shape) narrowRow(dst []uint64, to *layout, src []uint64, from *layout) {
	dst[0] = src[0]
	for i := range sh.cols {
		c := &sh.cols[i]
		d, s := dst[to.at[i]:], src[from.at[i]:]
		switch m := to.modes[i]; m {
		case modeNone:
		case from.modes[i]:
			copy(d, s[:c.width(m)])
		default:
			c.fromWide(d, s, m)
		}
	}
}

// fromWide is the opposite of toWide.
func (c *column) fromWide(d, s []uint64, to mode) {
	d[0] = s[0]
	if c.parts&partSum != 0 {
		at := c.wide.sum
		if to == modeBigint {
			at += 2
		}
		d[c.narrow.sum], d[c.narrow.sum+1] = s[at], s[at+1]
	}
	if c.parts&partMoments != 0 {
		copy(d[c.narrow.moments:c.narrow.moments+2], s[c.wide.moments:])
	}
	if c.parts&partMin != 0 {
		d[c.narrow.min] = s[c.wide.min]
	}
	if c.parts&partMax != 0 {
		d[c.narrow.max] = s[c.wide.max]
	}
}

// mergeBatch is Merge for each group of a batch.
func (o *Operator) mergeBatch(pos int64, ts Tick, batch []byte) (out Outcome, err error) {
	lay, rest := o.sh.batchLayout(batch)
	if lay == nil {
		return out, badPartial("its columns differ from those of the query")
	}

	in := &o.incoming
	in.reset(lay)
	for len(rest) > 0 {
		size, used := binary.Uvarint(rest)
		if used <= 0 || size > uint64(len(rest)) || used+int(size)+8*lay.stride > len(rest) {
			return out, badPartial("damaged groups")
		}
		key := rest[used : used+int(size)]
		rest = rest[used+len(key):]

		if in.lay != lay || len(in.keys) != 1 { // takePartial may have widened the row
			in.reset(lay)
			in.push(0)
		}
		for i := range in.words {
			in.words[i] = binary.LittleEndian.Uint64(rest[8*i:])
		}
		rest = rest[8*lay.stride:]

		s, row, placed := o.rowAt(pos, ts, key)
		if s == nil {
			return placed, nil
		}
		out.NewSlice = out.NewSlice || placed.NewSlice
		o.takePartial(s, row, in)
	}

	if o.grew {
		o.settle()
	}
	return out, nil
}

// batchLayout reads the header of a batch. The layout is nil if the header is malformed.
func (sh *shape) batchLayout(batch []byte) (l *layout, groups []byte) {
	if len(batch) <= len(sh.cols) {
		return nil, nil
	}

	for i := range sh.cols {
		sh.modes[i] = mode(batch[1+i] & 3)
	}
	return sh.layout(sh.modes), batch[1+len(sh.cols):]
}
