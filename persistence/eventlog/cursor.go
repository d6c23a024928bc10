package eventlog

import (
	"container/list"
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

// Cursor reads the committed records of a partition on behalf of a client, which may be slow,
// stall, or be one of thousands. It has no connection and no goroutine of its own, and the
// records that it has fetched ahead are within a budget that all cursors of the log share (see
// readBudget). A cursor is used by one goroutine.
type Cursor struct {
	log       *Log
	topic     string
	partition int32

	remote       any      // a *fetcher, hidden like hiddenClient; nil before the first fetch from another process
	topicID      [16]byte // of a topic in this process when it was first read
	stable, high int64    // as of the last fetch
	buffer       []byte   // what the next fetch from this process overwrites; may be nil
	uncommitted  bool     // fetches pass open transactions
	failures     int64    // of fetches from another process

	// The following are guarded by the lock of the budget.
	position int64     // the next offset to hand out; only the cursor's goroutine changes it
	end      int64     // window has all committed records in [position, end)
	window   []*Record // each in memory of its own
	bytes    int       // of window
	usedAt   time.Time
	entry    *list.Element // in the budget's list; nil while window is empty
}

// NewCursor returns a cursor at an offset. The caller closes it.
func (l *Log) NewCursor(topic string, partition int32, offset int64) *Cursor {
	return &Cursor{log: l, topic: topic, partition: partition, position: offset, end: offset}
}

// ScanRange is [Log.ReadRange] for what is read on behalf of a client: it reads through a
// cursor, so visit may take as long as it likes. Records may be kept.
func (l *Log) ScanRange(ctx context.Context, topic string, partition int32, from, to int64, visit func(*Record) error) error {
	c := l.NewCursor(topic, partition, from)
	defer c.Close()
	for {
		r, err := c.Peek(ctx, to)
		if r == nil {
			return err
		}
		c.MoveTo(r.Offset + 1)
		if err := visit(r); err != nil {
			return err
		}
	}
}

// Peek returns the first record from the cursor's position on, without moving past it, or nil
// if there is none before the offset to. It waits for transactions that are open before to. The
// error is ErrOffsetOutOfRange if the position is not on the log, or if to is beyond its end.
func (c *Cursor) Peek(ctx context.Context, to int64) (*Record, error) {
	for {
		r, end := c.head()
		if r != nil && r.Offset < to && ctx.Err() == nil {
			return r, nil
		}
		if r == nil {
			c.MoveTo(end)
		}
		if end >= to && (r == nil || r.Offset >= to) {
			return nil, nil
		}
		moved, err := c.fill(ctx, to)
		if err == nil && to > c.high {
			err = fmt.Errorf("cannot read further, because the partition ends at offset %d%.0w", c.high, ErrOffsetOutOfRange)
		}
		if err != nil && (ctx.Err() != nil || !passingFetchError(err)) {
			return nil, fmt.Errorf("cannot read topic %s partition %d at offset %d (reading up to offset %d): %w", c.topic, c.partition, c.position, to, readError(err))
		}
		if !moved {
			pause.For(ctx, metadataMinAge)
		}
	}
}

// head returns the first record of the window, if there is one, and where the window ends.
func (c *Cursor) head() (r *Record, end int64) {
	b := c.log.reads
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(c.window) > 0 {
		r = c.window[0]
	}
	return r, c.end
}

// MoveTo sets the position. Records of the window that lie ahead of it are kept.
func (c *Cursor) MoveTo(offset int64) {
	if offset == c.position {
		return
	}
	b := c.log.reads
	b.mu.Lock()
	defer b.mu.Unlock()
	if offset < c.position || offset >= c.end {
		c.position, c.end = offset, offset
		b.releaseLocked(c)
		return
	}
	c.position = offset
	for len(c.window) > 0 && c.window[0].Offset < offset {
		n := RecordBytes(c.window[0])
		c.bytes, b.used = c.bytes-n, b.used-n
		c.window[0], c.window = nil, c.window[1:]
	}
	if len(c.window) == 0 {
		b.releaseLocked(c)
		return
	}
	c.usedAt = b.now()
	b.windows.MoveToBack(c.entry)
}

// Close gives back the cursor's memory.
func (c *Cursor) Close() {
	b := c.log.reads
	b.mu.Lock()
	defer b.mu.Unlock()
	c.end = c.position
	b.releaseLocked(c)
}

// decodeStep is how many records are decoded at a time.
const decodeStep = 32

// fill fetches once, without waiting for records, and makes a window of the records before the
// offset to. It reports whether the log had anything at the position. The window must be empty.
func (c *Cursor) fill(ctx context.Context, to int64) (moved bool, err error) {
	b := c.log.reads
	turn, share, err := b.beginFetch(ctx)
	if err != nil {
		return false, err
	}
	defer b.endFetch(turn)
	// Records take several times as much memory as their batches.
	fetched, err := c.fetch(ctx, max(share/8, 1))
	if err != nil {
		return false, err
	}
	c.stable, c.high = fetched.Stable, fetched.High
	var window []*Record
	bytes, end := 0, fetched.Next
decode:
	for {
		records, err := fetched.Take(turn, decodeStep)
		if err != nil {
			return false, err
		}
		if len(records) == 0 {
			break
		}
		for _, r := range records {
			n := RecordBytes(r)
			if r.Offset >= to || len(window) > 0 && bytes+n > share {
				end = r.Offset
				break decode
			}
			window, bytes = append(window, CloneRecord(r)), bytes+n
		}
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if c.end = end; len(window) > 0 {
		b.keepLocked(c, window, bytes)
	}
	return end > c.position, nil
}
