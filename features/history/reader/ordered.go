package reader

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/gemello/gemello/persistence/history"
)

// maxOverlap limits the parts that are scanned at the same time. The parts of one device follow each
// other, so only a few are open at once.
const maxOverlap = 64

// readAhead is how many of the following parts read their first batch in the background. For one
// device, that batch is most of a file's work, and from a bucket it takes several requests.
const readAhead = 3

var errStopped = errors.New("the scan was stopped")

// OrderedOptions configure [Ordered]. The zero value is usable.
type OrderedOptions struct {
	// Skip is called for a missing or damaged file. If it returns true, the remaining rows of the other
	// parts are still read. If Skip is nil, the error ends the read.
	Skip func(*history.FileError) bool
	// Progress is called after each part, with the number of parts that are done.
	Progress func(done, total int)
}

// Ordered calls visit with the rows of a snapshot of one device, oldest first. The filter's columns
// must include the time and the offset. A row is valid only during the call. Ordered may be called
// again with the same snapshot.
//
// The records that a topic's log still holds are in the order of their offsets. That is the order of
// time only if the timestamps of the key ascend.
func Ordered(ctx context.Context, s *history.Snapshot, o OrderedOptions, visit func(*history.Row) error) error {
	var open, ahead []*cursor // ahead has the cursors of the first waiting parts
	ctx, cancel := context.WithCancel(ctx)
	defer func() {
		cancel()
		for _, c := range slices.Concat(open, ahead) {
			<-c.began
			c.stop()
		}
	}()
	for waiting := s.Parts; len(waiting)+len(open) > 0; {
		for len(ahead) < min(readAhead, len(waiting)) {
			ahead = append(ahead, newCursor(ctx, waiting[len(ahead)]))
		}
		var c *cursor
		if len(open) > 0 {
			c = slices.MinFunc(open, func(a, b *cursor) int {
				return cmp.Or(cmp.Compare(a.row.Time, b.row.Time), cmp.Compare(a.row.Partition, b.row.Partition), cmp.Compare(a.row.Offset, b.row.Offset))
			})
		}
		// A part is opened only when it could have the next row.
		if len(waiting) > 0 && (c == nil || waiting[0].Info().MinTime <= c.row.Time) {
			if len(open) == maxOverlap {
				return fmt.Errorf("cannot order the rows, because more than %d files overlap in time; choose a shorter range", maxOverlap)
			}
			c = ahead[0]
			open, ahead, waiting = append(open, c), ahead[1:], waiting[1:]
			<-c.began
		} else if err := visit(&c.row); err != nil {
			return err
		}
		if c.advance() {
			continue
		}
		if failed, ok := errors.AsType[*history.FileError](c.err); c.err != nil && (!ok || o.Skip == nil || !o.Skip(failed)) {
			return c.err
		}
		open = slices.DeleteFunc(open, func(other *cursor) bool { return other == c })
		if o.Progress != nil {
			o.Progress(len(s.Parts)-len(waiting)-len(open), len(s.Parts))
		}
	}
	return nil
}

// cursor is the current row of a part that is being scanned.
type cursor struct {
	row   history.Row
	batch *history.Batch
	index int   // of the row after row
	err   error // of the scan, once it has ended
	next  func() (*history.Batch, bool)
	stop  func()
	began chan struct{} // closed when the first batch is read; nothing else may be used before
}

// newCursor returns a cursor before the part's first row, and reads the first batch in the background.
func newCursor(ctx context.Context, part history.Part) *cursor {
	c := &cursor{began: make(chan struct{})}
	c.next, c.stop = iter.Pull(func(yield func(*history.Batch) bool) {
		c.err = part.Scan(ctx, func(b *history.Batch) error {
			if !yield(b) {
				return errStopped
			}
			return nil
		})
	})
	go func() {
		defer close(c.began)
		c.batch, _ = c.next() // if the scan has ended, advance finds that out again
	}()
	return c
}

// advance moves to the next row, and returns false when the scan has ended.
func (c *cursor) advance() (more bool) {
	for c.batch == nil || c.index == c.batch.Len {
		if c.batch, more = c.next(); !more {
			return false
		}
		c.index = 0
	}
	c.row = c.batch.Row(c.index)
	c.index++
	return true
}
