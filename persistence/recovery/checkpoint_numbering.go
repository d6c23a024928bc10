package recovery

import (
	"encoding/binary"

	"github.com/gemello/gemello/persistence/eventlog"
)

// gapMinBytes is the encoding of a zero Gap.
const gapMinBytes = 3

// appendNumbering appends the encoding of n. Gaps are stored as differences, because the offsets of
// a restored hub take eight bytes each.
func appendNumbering(b []byte, n *eventlog.Numbering) []byte {
	for _, v := range [...]int64{n.From, n.First, n.Next, n.Unnumbered} {
		b = binary.AppendVarint(b, v)
	}
	b = binary.AppendUvarint(b, uint64(len(n.Gaps)))
	before := eventlog.Gap{To: n.From, Next: n.First}
	for _, g := range n.Gaps {
		for _, v := range [...]int64{g.From - before.To, g.To - g.From, g.Next - before.Next} {
			b = binary.AppendVarint(b, v)
		}
		before = g
	}
	return b
}

func decodeNumbering(w *decoder) *eventlog.Numbering {
	n := &eventlog.Numbering{From: w.varint(), First: w.varint(), Next: w.varint(), Unnumbered: w.varint()}
	before := eventlog.Gap{To: n.From, Next: n.First}
	for range w.count(gapMinBytes) {
		g := eventlog.Gap{From: before.To + w.varint()}
		g.To = g.From + w.varint()
		g.Next = before.Next + w.varint()
		n.Gaps, before = append(n.Gaps, g), g
	}
	return n
}
