package eventlog

import (
	"cmp"
	"container/list"
	"context"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	defaultReadBytes = 32 << 20
	// concurrentFetches is how many cursors may fetch and decode at a time.
	concurrentFetches = 4
	// maxWindowBytes bounds the window of one cursor.
	maxWindowBytes = 4 << 20
	// windowIdleTime is how long a window may go unused before it is dropped, so that
	// stalled readers do not reduce the share of the others.
	windowIdleTime = 5 * time.Second
)

// readBudget bounds the memory of all cursors of a log, however many there are.
//
// A cursor needs memory twice. While it fetches, it holds whole record batches, which it
// cannot make smaller than their producer did; so only a few cursors fetch at a time, and
// none waits for records or for its client meanwhile. Between fetches it holds a window:
// copies of the next records, as many as its share of the budget allows. When the windows
// together exceed the budget, the least recently used are dropped, and their cursors fetch
// the same records again when they are asked for them.
//
// A semaphore of bytes would be simpler, but readers that have stalled would hold all of
// it, and the others would wait for ever.
type readBudget struct {
	limit   int
	now     func() time.Time
	turns   chan *Piece  // a cursor takes one to fetch, and decodes into it
	dropped atomic.Int64 // bytes of windows

	mu      sync.Mutex // guards the following, and the windows of all cursors
	used    int
	windows list.List    // of the *Cursor that have records, the least recently used first
	client  hiddenClient // for fetches from another process; nil until the first
	closed  bool
}

func newReadBudget(limit int64, now func() time.Time) *readBudget {
	b := &readBudget{limit: int(cmp.Or(limit, defaultReadBytes)), now: now, turns: make(chan *Piece, concurrentFetches)}
	for range concurrentFetches {
		b.turns <- new(Piece)
	}
	return b
}

// beginFetch waits for a turn, and returns it with the size of the window that the cursor
// may fill. The caller ends the turn with endFetch.
func (b *readBudget) beginFetch(ctx context.Context) (turn *Piece, share int, err error) {
	if err := ctx.Err(); err != nil {
		return nil, 0, err
	}
	select {
	case turn = <-b.turns:
	case <-ctx.Done():
		return nil, 0, ctx.Err()
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for now := b.now(); b.windows.Len() > 0 && now.Sub(b.oldestLocked().usedAt) > windowIdleTime; {
		b.evictLocked()
	}
	// Half of an equal share leaves room for the windows that were filled while there
	// were fewer cursors.
	return turn, min(maxWindowBytes, b.limit/(2*(b.windows.Len()+1))), nil
}

func (b *readBudget) endFetch(turn *Piece) {
	turn.Clear()
	b.turns <- turn
}

// keepLocked gives a cursor that has no window the records, and drops other windows to make
// room for them.
func (b *readBudget) keepLocked(c *Cursor, records []*Record, bytes int) {
	for b.windows.Len() > 0 && b.used+bytes > b.limit {
		b.evictLocked()
	}
	c.window, c.bytes, c.usedAt, c.entry = records, bytes, b.now(), b.windows.PushBack(c)
	b.used += bytes
}

func (b *readBudget) oldestLocked() *Cursor { return b.windows.Front().Value.(*Cursor) }

// evictLocked drops the least recently used window.
func (b *readBudget) evictLocked() {
	c := b.oldestLocked()
	b.dropped.Add(int64(c.bytes))
	c.end = c.position
	b.releaseLocked(c)
}

// releaseLocked takes back the memory of a cursor's window, if it has one.
func (b *readBudget) releaseLocked(c *Cursor) {
	if c.entry != nil {
		b.windows.Remove(c.entry)
	}
	b.used -= c.bytes
	c.window, c.bytes, c.entry = nil, 0, nil
}

func (b *readBudget) inUse() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

// sharedClient returns the client by which all cursors fetch from another process.
func sharedClient(l *Log) (*kgo.Client, error) {
	b := l.reads
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.closed {
		return nil, ErrClosed
	}
	if b.client == nil {
		client, err := newClient(l, namedFetches(), kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			conn, err := l.opts.DialContext(ctx, network, address)
			if err == nil {
				l.opts.setbacks.dials.Add(1)
			}
			return conn, err
		}))
		if err != nil {
			return nil, err
		}
		b.client = client
	}
	return b.client.(*kgo.Client), nil
}

func (b *readBudget) close() {
	b.mu.Lock()
	client, _ := b.client.(*kgo.Client)
	b.client, b.closed = nil, true
	b.mu.Unlock()
	if client != nil {
		client.Close()
	}
}

// RecordBytes is about what a record takes in memory.
func RecordBytes(r *Record) int {
	const recordBytes, headerBytes = 200, 40
	return recordBytes + headerBytes*len(r.Headers) + recordSize(r)
}

// CloneRecord returns a copy of a record that shares no memory with the record's fetch.
func CloneRecord(r *Record) *Record {
	size := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		size += len(h.Value)
	}
	buf := make([]byte, 0, size)
	clone := func(b []byte) []byte {
		if b == nil {
			return nil
		}
		buf = append(buf, b...)
		return buf[len(buf)-len(b) : len(buf) : len(buf)]
	}
	c := *r
	c.Key, c.Value, c.Headers, c.Context = clone(r.Key), clone(r.Value), nil, nil
	if len(r.Headers) > 0 {
		c.Headers = make([]Header, len(r.Headers))
		for i, h := range r.Headers {
			c.Headers[i] = Header{Key: h.Key, Value: clone(h.Value)}
		}
	}
	return &c
}
