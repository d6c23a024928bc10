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
	chunks                           chunkPool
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
	return &partition.Effects{Pool: &b.chunks}
}

// giveEffects takes back effects that were committed.
func (b *buffers) giveEffects(e *partition.Effects) {
	e.Pool = &b.chunks // a core makes its first effects itself
	e.Reset()
	b.effectsPool.Put(e)
}

// chunkPool lends the memory for the bytes of outputs, piece by piece. If effects kept that
// memory, every core would soon hold enough for two bursts of rows, however few rows it has.
type chunkPool struct{ pool sync.Pool }

func (p *chunkPool) Get() []byte {
	if c, ok := p.pool.Get().(*[]byte); ok {
		return *c
	}
	return nil
}

func (p *chunkPool) Put(c []byte) { p.pool.Put(&c) }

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
