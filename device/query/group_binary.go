package query

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/binread"
)

// Groups as bytes, so that rows can be counted in one process and merged in another:
//
//	format (1 byte), number of groups
//	for each group, in the order of their keys: its key, and of each column
//	  flags (1 byte): which of the following there are
//	  count
//	  sum and rest (8 bytes each, little endian)
//	  best
//	  the oldest time, and the numbers of unfit and stale values; only with Query.Freshness
//	only if the condition is undecided for a device, which needs Freshness.Conditions:
//	  the same three numbers for all such devices, and the number of groups that have left some out
//	  for each of those groups: the text of its key behind its length, and the three numbers
//
// Numbers are unsigned varints. Values are JSON texts behind their length, empty for
// undefined. The columns are those of the query, which both sides know.
const groupsFormat = 1

// Flags of a column.
const (
	hasCount = 1 << iota
	hasSum
	hasBest
	hasTally
)

// AppendBinary appends the groups as [Query.DecodeGroups] reads them.
func (g *Groups) AppendBinary(dst []byte) ([]byte, error) {
	dst = append(dst, groupsFormat)
	dst = binary.AppendUvarint(dst, uint64(len(g.byKey)))
	for _, text := range slices.Sorted(maps.Keys(g.byKey)) {
		from := g.byKey[text]
		dst = from.key.appendBinary(dst)
		for i := range from.columns {
			dst = from.columns[i].appendBinary(dst)
		}
	}
	if g.undecided == (tally{}) {
		return dst, nil
	}

	dst = binary.AppendUvarint(g.undecided.appendBinary(dst), uint64(len(g.leftOut)))
	for _, text := range slices.Sorted(maps.Keys(g.leftOut)) {
		t := g.leftOut[text]
		dst = t.appendBinary(append(binary.AppendUvarint(dst, uint64(len(text))), text...))
	}
	return dst, nil
}

func (t *tally) appendBinary(dst []byte) []byte {
	for _, n := range []uint64{t.oldest, t.unfit, t.stale} {
		dst = binary.AppendUvarint(dst, n)
	}
	return dst
}

func (v *Value) appendBinary(dst []byte) []byte {
	text := v.AppendJSON(nil)
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

func (p *partial) appendBinary(dst []byte) []byte {
	flags := byte(0)
	if p.count != 0 {
		flags |= hasCount
	}
	if p.sum != 0 || p.rest != 0 {
		flags |= hasSum
	}
	if p.best.kind != Undefined {
		flags |= hasBest
	}
	if p.tally != (tally{}) {
		flags |= hasTally
	}
	dst = append(dst, flags)
	if flags&hasCount != 0 {
		dst = binary.AppendUvarint(dst, uint64(p.count))
	}
	if flags&hasSum != 0 {
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(p.sum))
		dst = binary.LittleEndian.AppendUint64(dst, math.Float64bits(p.rest))
	}
	if flags&hasBest != 0 {
		dst = p.best.appendBinary(dst)
	}
	if flags&hasTally != 0 {
		dst = p.tally.appendBinary(dst)
	}
	return dst
}

// DecodeGroups reads what [Groups.AppendBinary] wrote of groups of the same query. The
// error is ErrGroups or wraps device.ErrCorrupt.
func (q *Query) DecodeGroups(b []byte) (*Groups, error) {
	size := len(b)
	d := groupsDecoder{binread.New(b)}
	if d.Byte() != groupsFormat {
		d.Fail()
	}

	g := q.NewGroups()
	for left := d.Uvarint(); left > 0 && !d.Failed(); left-- {
		key := d.value()
		text := groupKey(&key)
		repeatedKey := q.GroupBy != nil && g.byKey[text] != nil
		unexpectedKey := q.GroupBy == nil && text != ""
		if repeatedKey || unexpectedKey {
			d.Fail()
			break
		}

		into, err := g.at(text, key)
		if err != nil {
			return nil, err
		}
		for i := range into.columns {
			into.columns[i] = d.partial()
		}
	}

	if d.Len() > 0 && q.MayBeUndecided() {
		g.undecided = d.tally()
		for left := d.Uvarint(); left > 0 && !d.Failed(); left-- {
			g.leaveOut(d.Text(), d.tally())
		}
	}

	if !d.Done() {
		return nil, fmt.Errorf("cannot decode the GROUP BY results of a query (%d bytes): %w", size, device.ErrCorrupt)
	}
	return g, nil
}

// groupsDecoder reads the parts of encoded groups.
type groupsDecoder struct{ binread.Reader }

func (d *groupsDecoder) float() float64 {
	if b := d.Take(8); b != nil {
		return math.Float64frombits(binary.LittleEndian.Uint64(b))
	}
	return 0
}

func (d *groupsDecoder) tally() tally { return tally{d.Uvarint(), d.Uvarint(), d.Uvarint()} }

func (d *groupsDecoder) value() Value {
	text := d.Text()
	v := OfJSON(text)
	if v.kind == Undefined && text != "" {
		d.Fail()
	}
	return v
}

func (d *groupsDecoder) partial() (p partial) {
	flags := d.Byte()
	if flags >= hasTally<<1 {
		d.Fail()
	}
	if flags&hasCount != 0 {
		p.count = d.UpTo(math.MaxInt64)
	}
	if flags&hasSum != 0 {
		p.sum, p.rest = d.float(), d.float()
	}
	if flags&hasBest != 0 {
		p.best = d.value()
	}
	if flags&hasTally != 0 {
		p.tally = d.tally()
	}
	return p
}
