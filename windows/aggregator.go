package windows

import (
	"encoding/binary"
	"errors"
	"slices"
	"unsafe"
)

// An Aggregator computes aggregates for windows whose edges differ from group to group. The
// caller keeps the partial aggregates, in [Partials]. The results are those of an [Operator].
//
// All partials have the widest layout. The narrow layouts of an Operator pay off when a slice has
// thousands of rows; here, every group would have to convert between them on its own.
//
// An Aggregator is not safe for concurrent use.
type Aggregator struct {
	sh      *shape
	merging *shape // like sh, but without the multisets of the columns in held
	held    []int  // columns whose values are in a ValueSets
	lay     *layout
	fin     []finisher
	none    Partials // one partial without records
	scratch Partials // one partial
}

// Partials is a list of partial aggregates that belong to one Aggregator. The zero value is empty.
type Partials struct {
	words []uint64
	texts *texts // nil while there are only numbers, which keeps the state of a key in few cache lines
}

// own returns the texts for changing them.
func (p *Partials) own() *texts {
	if p.texts == nil {
		p.texts = &texts{}
	}
	return p.texts
}

// Reset empties the list and keeps its memory.
func (p *Partials) Reset() {
	p.words = p.words[:0]
	if p.texts != nil {
		p.texts.reset()
	}
}

// Bytes returns about how much memory the list refers to.
func (p *Partials) Bytes() int {
	if p.texts == nil {
		return cap(p.words) * 8
	}
	return int(unsafe.Sizeof(*p.texts)) + cap(p.words)*8 + cap(p.texts.s)*16 + cap(p.texts.sets)*8 + cap(p.texts.tuple) + p.texts.bytes
}

// NewAggregator returns an Aggregator for valid aggregates.
func NewAggregator(aggregates []Aggregate) *Aggregator {
	a := &Aggregator{sh: newShape(aggregates)}
	a.merging, a.lay, a.fin = a.sh, a.sh.widest(), finishersOf(aggregates, a.sh.cols)
	a.Push(&a.none)
	a.Push(&a.scratch)
	a.scratch.own()
	return a
}

func (a *Aggregator) row(p *Partials, i int) []uint64 {
	n := a.lay.stride
	return p.words[i*n : i*n+n : i*n+n]
}

// Len returns the number of partials in p.
func (a *Aggregator) Len(p *Partials) int { return len(p.words) / a.lay.stride }

// Records returns how many records the i-th partial of p has.
func (a *Aggregator) Records(p *Partials, i int) int64 { return recordsOf(p.words[i*a.lay.stride]) }

// Push appends a partial without records to p.
func (a *Aggregator) Push(p *Partials) { p.words = append(p.words, make([]uint64, a.lay.stride)...) }

// Refuses returns the aggregates, as a bit set, that cannot take their argument. Add leaves the
// record out of those aggregates only.
func (a *Aggregator) Refuses(args []Value) (refused uint64) {
	for j := range a.sh.cols {
		c := &a.sh.cols[j]
		switch v := &args[c.arg]; v.kind {
		case Null, Bigint, Float:
		case Record, Array:
			refused |= c.numeric | c.ordered
		default:
			if c.numeric != 0 {
				if n := numberOf(v); n.kind != Bigint && n.kind != Float {
					refused |= c.numeric
				}
			}
		}
	}
	return refused
}

// Add adds a record to the i-th partial of p, which must not have been merged or sealed.
func (a *Aggregator) Add(p *Partials, i int, floats KeyFloats, args []Value) {
	w := a.row(p, i)
	w[0] = (w[0] + 1) | uint64(floats.bits)<<countBits
	for j := range a.sh.cols {
		switch c := &a.sh.cols[j]; {
		case args[c.arg].kind == Null:
		case c.parts == 0:
			w[a.lay.at[j]]++
		case c.parts&partValues != 0 || args[c.arg].kind == String:
			c.addWide(w[a.lay.at[j]:], &args[c.arg], p.own())
		default:
			c.addWide(w[a.lay.at[j]:], &args[c.arg], p.texts)
		}
	}
}

// Finish sets the values, errors, record count and key types of r from the i-th partial of p.
func (a *Aggregator) Finish(r *Result, p *Partials, i int) {
	w := a.row(p, i)
	if len(r.Values) != len(a.fin) {
		r.Values = make([]Value, len(a.fin))
	}
	r.Records, r.KeyFloats.bits = recordsOf(w[0]), uint32(w[0]>>countBits)
	a.sh.finish(a.fin, a.lay, w, p.texts, r)
}

// Append appends the encoding of the i-th partial of p: its words as uvarints, and then its strings
// and multisets as a block has them.
func (a *Aggregator) Append(dst []byte, p *Partials, i int) []byte {
	w := a.row(p, i)
	for _, x := range w {
		dst = binary.AppendUvarint(dst, x)
	}
	for j := range a.sh.cols {
		if a.lay.modes[j] == modeWide {
			dst = a.sh.cols[j].appendTexts(dst, w[a.lay.at[j]:], p.texts)
		}
	}
	return dst
}

// Read appends to p the partial that Append has written at the start of b. It returns the rest of
// b, and false if b is malformed.
func (a *Aggregator) Read(p *Partials, b []byte) (rest []byte, ok bool) {
	a.Push(p)
	w := p.words[len(p.words)-a.lay.stride:]
	for i := range w {
		if w[i], b, ok = uvarint(b); !ok {
			return nil, false
		}
	}
	for j := range a.sh.cols {
		if a.lay.modes[j] != modeWide {
			continue
		}
		if b, ok = a.sh.cols[j].readTexts(w[a.lay.at[j]:], p.own(), b); !ok {
			return nil, false
		}
	}
	if p.texts != nil && len(p.texts.s)+len(p.texts.sets) == 0 {
		p.texts = nil
	}
	return b, recordsOf(w[0]) > 0
}

// shortList is the longest list that a sliding window merges like a minimum.
const shortList = 16

// NewSlidingAggregator returns an Aggregator for windows that records leave one by one.
//
// A sliding window keeps a merged partial for each instant. If those had all distinct values, the
// memory would grow with the square of the window. So merges leave such values out, and the window
// keeps them once, in a [ValueSets]. Values cannot be taken out of a sketch, so the APPROX_
// aggregates are exact here.
func NewSlidingAggregator(aggregates []Aggregate) *Aggregator {
	aggregates = slices.Clone(aggregates)
	for i := range aggregates {
		switch k := &aggregates[i].Kind; *k {
		case ApproxDistinct:
			*k = CountDistinct
		case ApproxPercentile:
			*k = PercentileDisc
		}
	}
	a := NewAggregator(aggregates)
	a.merging = &shape{cols: slices.Clone(a.sh.cols)}
	for i := range a.merging.cols {
		if c := &a.merging.cols[i]; c.parts&partValues != 0 && (c.limit == 0 || c.limit > shortList) {
			c.parts &^= partValues
			a.held = append(a.held, i)
		}
	}
	return a
}

// Seal ends the records of the i-th partial of p. A partial must be sealed before it is merged.
func (a *Aggregator) Seal(p *Partials, i int) {
	for j := 0; j < len(a.sh.cols) && p.texts != nil; j++ {
		if m := a.values(p, i, j); m != nil {
			m.order()
			m.bound()
			m.index = nil
		}
	}
}

// values returns the multiset of a column in the i-th partial of p, or nil.
func (a *Aggregator) values(p *Partials, i, column int) *multiset {
	c := &a.sh.cols[column]
	if c.parts&partValues == 0 {
		return nil
	}
	return c.multisetOf(a.row(p, i)[a.lay.at[column]:], p.texts)
}

// Merge merges the j-th partial of later into the i-th partial of p.
func (a *Aggregator) Merge(p *Partials, i int, later *Partials, j int) {
	w := a.row(p, i)
	if later.texts != nil {
		p.own()
	}
	a.merging.mergeRow(a.lay, w, p.texts, w, p.texts, a.row(later, j), later.texts)
	if p.texts != nil && len(p.words) == len(w) && len(p.texts.s)+len(p.texts.sets) > 8*len(a.sh.cols) {
		// A running total would otherwise keep every string that it has ever had.
		used := &texts{}
		a.sh.copyRow(a.lay, w, used, w, p.texts)
		p.texts = used
	}
}

// FinishMerged is Finish for the merge of the i-th partial of front, the only partial of back, and
// the values in sets. Either list may be nil.
func (a *Aggregator) FinishMerged(r *Result, front *Partials, i int, back *Partials, sets *ValueSets) {
	if front == nil {
		front, i = &a.none, 0
	}
	if back == nil {
		back = &a.none
	}
	to := &a.scratch
	if len(to.texts.s)+len(to.texts.sets) > 0 {
		to.texts.reset()
	}
	a.merging.mergeRow(a.lay, to.words, to.texts, a.row(front, i), front.texts, back.words, back.texts)
	for n, j := range a.held {
		to.words[a.lay.at[j]+a.sh.cols[j].wide.values] = to.texts.hold(&sets.sets[n])
	}
	a.Finish(r, to, 0)
	for n := range r.Errors {
		if e := &r.Errors[n]; len(a.held) > 0 && sets.Full() && errors.Is(e.Err, ErrManyValues) {
			e.Err = ErrManySlidingValues
		}
	}
}
