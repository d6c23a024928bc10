package reader

import (
	"container/list"
	"sync"

	"github.com/gemello/gemello/features/history/rowfile"
)

// footerCache keeps the parsed footers that were used last. A file never changes and its name is never
// used again, so an entry cannot become wrong.
type footerCache struct {
	limit int64

	mu      sync.Mutex
	bytes   int64
	entries map[string]*list.Element
	order   list.List // of cachedFooter, the least recently used first
}

type cachedFooter struct {
	name   string
	footer *rowfile.File
}

func newFooterCache(limit int64) *footerCache {
	return &footerCache{limit: limit, entries: map[string]*list.Element{}}
}

func (c *footerCache) get(name string) *rowfile.File {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[name]
	if e == nil {
		return nil
	}
	c.order.MoveToBack(e)
	return e.Value.(cachedFooter).footer
}

func (c *footerCache) put(name string, footer *rowfile.File) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.entries[name] != nil {
		return
	}
	c.entries[name] = c.order.PushBack(cachedFooter{name, footer})
	for c.bytes += footer.MemoryBytes(); c.bytes > c.limit; {
		oldest := c.order.Remove(c.order.Front()).(cachedFooter)
		delete(c.entries, oldest.name)
		c.bytes -= oldest.footer.MemoryBytes()
	}
}
