package windows

import (
	"encoding/binary"
	"fmt"
	"math/bits"
)

// A partial is encoded as
//
//	version, 2 where a column has multisets, else 1 | records and KeyFloats (uvarint) | for each column: components<<2 | mode (1)
//	for each column whose mode is not none
//	  values (uvarint)
//	  wide: values that are numbers (uvarint) | meta word (uvarint)
//	  sum of floats: sum (8) | its compensation (uvarint of the reversed bytes)
//	  sum of bigints: lower half (varint) | upper half less the sign of the lower (varint)
//	  moments: mean (8) | sum of squared deviations (8)
//	  min, then max: float (8) | text: length (uvarint), bytes | other kinds (varint)
//	  values: a multiset (multiset_codec.go)
//
// Values beyond the first partialText bytes follow in partials of their own, which have
//
//	version 3 | column (uvarint) | a multiset
//
// with eight bytes little endian, and without what the column does not have. The
// mode is the narrowest that the row allows by itself, whatever the slice has for
// the sake of other groups: the bytes follow from the records of the group alone.
//
// Components are append-only: a new one takes a new version. Version 4 is that of a batch.
const (
	furtherVersion = 3

	// maxRecords bounds the counts in a partial, so that their sums can't overflow.
	maxRecords = 1 << countBits
)

// narrowMeta is what the meta word of a narrow column would be.
var narrowMeta = [...]uint64{
	modeBigint: metaBigint | uint64(Bigint)<<metaMaxShift | uint64(Bigint),
	modeFloat:  metaFloat | uint64(Float)<<metaMaxShift | uint64(Float),
	modeWide:   0,
}

// rowMode is the narrowest mode for a column of one row.
func (c *column) rowMode(m mode, w []uint64) mode {
	switch {
	case c.parts == 0:
		return modeFloat
	case m == modeNone || w[0] == 0:
		return modeNone
	case c.parts&partValues != 0:
		return modeWide
	case m != modeWide || w[1] < w[0]:
		return m
	case Kind(w[2]) == String || Kind(w[2]>>metaMaxShift) == String:
		return modeWide // numbers in quotes count as numbers, but extremes keep their text
	case w[2]&metaBigint == 0:
		return modeFloat
	case w[2]&metaFloat == 0:
		return modeBigint
	}
	return modeWide
}

func (sh *shape) appendPartial(dst []byte, l *layout, w []uint64, t *texts) []byte {
	dst = binary.AppendUvarint(append(dst, sh.version), w[0])
	for i := range sh.cols {
		c := &sh.cols[i]
		dst = append(dst, byte(c.parts)<<2|byte(c.rowMode(l.modes[i], w[l.at[i]:])))
	}
	for i := range sh.cols {
		dst = sh.cols[i].appendPartial(dst, l.modes[i], w[l.at[i]:], t)
	}
	return dst
}

func (c *column) appendPartial(dst []byte, m mode, w []uint64, t *texts) []byte {
	as := c.rowMode(m, w)
	if as == modeNone {
		return dst
	}
	dst = binary.AppendUvarint(dst, w[0])
	if c.parts == 0 {
		return dst
	}
	at, ints, meta := c.narrow, c.narrow.sum, narrowMeta[m]
	if m == modeWide {
		at, ints, meta = c.wide, c.wide.sum+2, w[2]
	}
	if as == modeWide {
		dst = binary.AppendUvarint(binary.AppendUvarint(dst, w[1]), meta)
	}
	if c.parts&partSum != 0 && meta&metaFloat != 0 {
		dst = binary.LittleEndian.AppendUint64(dst, w[at.sum])
		dst = binary.AppendUvarint(dst, bits.ReverseBytes64(w[at.sum+1]))
	}
	if c.parts&partSum != 0 && meta&metaBigint != 0 {
		lo, hi := int64(w[ints]), int64(w[ints+1])
		dst = binary.AppendVarint(binary.AppendVarint(dst, lo), hi-lo>>63)
	}
	if c.parts&partMoments != 0 && meta&(metaFloat|metaBigint) != 0 {
		dst = binary.LittleEndian.AppendUint64(dst, w[at.moments])
		dst = binary.LittleEndian.AppendUint64(dst, w[at.moments+1])
	}
	if c.parts&partMin != 0 {
		dst = appendExtreme(dst, Kind(meta), w[at.min], t)
	}
	if c.parts&partMax != 0 {
		dst = appendExtreme(dst, Kind(meta>>metaMaxShift), w[at.max], t)
	}
	if c.parts&partValues != 0 {
		if m := c.multisetOf(w, t); m == nil || m.sketch != nil {
			dst = appendMultiset(dst, m)
		} else {
			dst = appendCounted(dst, m.order()[:m.part(0)], m.over)
		}
		dst = c.appendBag(dst, c.multisetOf(w, t))
	}
	return dst
}

// further gives the partials with the values of a row that the first one has no room for.
func (sh *shape) further(dst []byte, l *layout, w []uint64, t *texts, emit func(partial []byte) error) error {
	for i := range sh.cols {
		c := &sh.cols[i]
		if c.parts&partValues == 0 || l.modes[i] == modeNone {
			continue
		}
		m := c.multisetOf(w[l.at[i]:], t)
		if m == nil {
			continue
		}
		for from := m.part(0); from < len(m.values); {
			to := m.part(from)
			dst = binary.AppendUvarint(append(dst[:0], furtherVersion), uint64(i))
			dst = appendCounted(dst, m.values[from:to], false)
			if err := emit(dst); err != nil {
				return err
			}
			from = to
		}
	}
	return nil
}

// decodeFurther reads such a partial.
func (sh *shape) decodeFurther(p []byte) (column int, m *multiset, err error) {
	at, p, ok := uvarint(p[1:])
	if !ok || at >= uint64(len(sh.cols)) || sh.cols[at].parts&partValues == 0 {
		return 0, nil, badPartial("its columns differ from those of the query")
	}
	m, p, ok = sh.cols[at].readMultiset(p)
	if !ok || m == nil || len(p) != 0 {
		return 0, nil, badPartial("damaged values")
	}
	return int(at), m, nil
}

func appendExtreme(dst []byte, k Kind, w uint64, t *texts) []byte {
	switch k {
	case Null:
		return dst
	case String:
		return appendText(dst, t.s[w])
	case Float:
		return binary.LittleEndian.AppendUint64(dst, w)
	}
	return binary.AppendVarint(dst, int64(w))
}

func badPartial(what string) error {
	return fmt.Errorf("cannot decode a partial aggregation result: %s; %w", what, ErrState)
}

// decodePartial replaces r by the one row of a partial, in the layout of its own
// modes. Errors wrap ErrState.
func (sh *shape) decodePartial(r *rows, p []byte) error {
	if len(p) == 0 || p[0] != sh.version {
		return badPartial("unknown version")
	}
	records, p, ok := uvarint(p[1:])
	if !ok || recordsOf(records) == 0 {
		return badPartial("invalid number of records")
	}
	if len(p) < len(sh.cols) {
		return badPartial("its columns differ from those of the query")
	}
	for i := range sh.cols {
		m := mode(p[i] & 3)
		if parts(p[i]>>2) != sh.cols[i].parts || sh.cols[i].parts == 0 && m != modeFloat || sh.cols[i].parts&partValues != 0 && m != modeNone && m != modeWide {
			return badPartial("its columns differ from those of the query")
		}
		sh.modes[i] = m
	}
	r.reset(sh.layout(sh.modes))
	w := r.push(0)
	clear(w)
	w[0] = records
	in := partialReader{p: p[len(sh.cols):]}
	for i, m := range r.lay.modes {
		if m != modeNone {
			sh.cols[i].readPartial(&in, m, w[r.lay.at[i]:], &r.texts)
			in.bad = in.bad || w[r.lay.at[i]] > records&countMask
		}
	}
	if in.bad || len(in.p) != 0 {
		return badPartial("damaged columns")
	}
	return nil
}

func (c *column) readPartial(in *partialReader, m mode, w []uint64, t *texts) {
	w[0] = in.uvarint()
	if c.parts == 0 {
		return
	}
	at, ints, meta, numbers := c.narrow, c.narrow.sum, narrowMeta[m], w[0]
	if m == modeWide {
		w[1], w[2] = in.uvarint(), in.uvarint()
		at, ints, meta, numbers = c.wide, c.wide.sum+2, w[2], w[1]
		in.bad = in.bad || !c.validMeta(w) || (numbers == 0) != (meta&(metaFloat|metaBigint) == 0)
	}
	in.bad = in.bad || c.rowMode(m, w) != m
	if c.parts&partSum != 0 && meta&metaFloat != 0 {
		w[at.sum] = in.word()
		w[at.sum+1] = bits.ReverseBytes64(in.uvarint())
	}
	if c.parts&partSum != 0 && meta&metaBigint != 0 {
		lo := in.varint()
		w[ints], w[ints+1] = uint64(lo), uint64(in.varint()+lo>>63)
	}
	if c.parts&partMoments != 0 && numbers != 0 {
		w[at.moments], w[at.moments+1] = in.word(), in.word()
	}
	if c.parts&partMin != 0 {
		w[at.min] = in.extreme(Kind(meta), t)
	}
	if c.parts&partMax != 0 {
		w[at.max] = in.extreme(Kind(meta>>metaMaxShift), t)
	}
	if c.parts&partValues != 0 {
		m, rest, ok := c.readValues(in.p)
		if in.p = rest; !ok {
			in.fail()
		}
		w[at.values] = t.hold(m)
	}
}

// partialReader reads the columns of a partial; once bad, it gives zeros.
type partialReader struct {
	p   []byte
	bad bool
}

func (r *partialReader) fail() {
	r.p, r.bad = nil, true
}

func (r *partialReader) uvarint() uint64 {
	n, used := binary.Uvarint(r.p)
	if used <= 0 {
		r.fail()
		return 0
	}
	r.p = r.p[used:]
	return n
}

func (r *partialReader) varint() int64 {
	n := r.uvarint()
	return int64(n>>1) ^ -int64(n&1)
}

func (r *partialReader) word() uint64 {
	if len(r.p) < 8 {
		r.fail()
		return 0
	}
	w := binary.LittleEndian.Uint64(r.p)
	r.p = r.p[8:]
	return w
}

func (r *partialReader) extreme(k Kind, t *texts) uint64 {
	switch k {
	case Null:
		return 0
	case Float:
		return r.word()
	case String:
		s, rest, ok := readText(r.p)
		if !ok {
			r.fail()
			return 0
		}
		r.p = rest
		return t.share(s)
	}
	return uint64(r.varint())
}
