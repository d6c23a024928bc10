package host

import (
	"sync"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
)

// buffers lends the large buffers of commits to all cores of a node: only the
// commits that are under way hold one, and the collector takes back what a
// burst left behind.
type buffers struct {
	effectsPool, slabPool, piecePool sync.Pool
}

// piece returns memory for records that are applied.
func (b *buffers) piece() *eventlog.Piece {
	if p, ok := b.piecePool.Get().(*eventlog.Piece); ok {
		return p
	}
	return new(eventlog.Piece)
}

func (b *buffers) givePiece(p *eventlog.Piece) {
	p.Clear()
	b.piecePool.Put(p)
}

func (b *buffers) effects() *partition.Effects {
	if e, ok := b.effectsPool.Get().(*partition.Effects); ok {
		return e
	}
	return &partition.Effects{}
}

// giveEffects takes back effects that were committed. Those of more than so many
// bytes are left to the collector: the next core to get them would hold the buffers
// of a burst for as long as it has nothing to commit.
func (b *buffers) giveEffects(e *partition.Effects, most int) {
	if e.Bytes() > most {
		*e = partition.Effects{} // a core may still remember the address
		return
	}
	e.Reset()
	b.effectsPool.Put(e)
}

// slab is memory for the rows that a commit hands over at a time, and for their headers.
type slab struct {
	rows    []eventlog.Row
	headers []byte
}

func (b *buffers) slab() *slab {
	if s, ok := b.slabPool.Get().(*slab); ok {
		return s
	}
	return new(slab)
}

func (b *buffers) giveSlab(s *slab) {
	clear(s.rows[:cap(s.rows)])
	b.slabPool.Put(s)
}
