package eventlog

import (
	"sync"

	"github.com/gemello/gemello/persistence/logserver/batch"
)

// packers compress batches for all who write to a log. Each has large buffers, so they
// share a few.
type packers struct{ idle sync.Pool } // of *batch.Unpacker

// compress compresses a batch of least bytes or more, if that makes it smaller.
func (p *packers) compress(b *batch.Builder, c batch.Codec, least int) {
	if b.Size() < least {
		return
	}
	u, ok := p.idle.Get().(*batch.Unpacker)
	if !ok {
		u = new(batch.Unpacker)
	}
	defer p.idle.Put(u)
	b.Compress(u, c)
}
