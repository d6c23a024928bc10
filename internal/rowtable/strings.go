package rowtable

import (
	"strings"
	"sync"
)

// blockSize is the size of the blocks of a Strings. The collector frees a block only when all of its
// strings are unused, so this is also the most that one string can keep in memory.
const blockSize = 512

// Strings packs short strings that stay for as long as a device is connected, so that about 20 of them
// share one object on the heap. The zero value is ready to use, and is safe for concurrent use.
type Strings struct {
	mu    sync.Mutex // guards block
	block strings.Builder
}

// Clone is like [strings.Clone].
func (p *Strings) Clone(s string) string {
	if s == "" || len(s) > blockSize/4 {
		return strings.Clone(s)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.block.Len()+len(s) > p.block.Cap() {
		p.block.Reset()
		p.block.Grow(blockSize)
	}
	p.block.WriteString(s)
	return p.block.String()[p.block.Len()-len(s):]
}
