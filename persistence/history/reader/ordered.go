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
	var open []*cursor
	defer func() {
		for _, c := range open {
			c.stop()
		}
	}()
	for waiting := s.Parts; len(waiting)+len(open) > 0; {
		var c *cursor
		if len(open) > 0 {
			c = slices.MinFunc(open, func(a, b *cursor) int {
				return cmp.Or(cmp.Compare(a.row.Time, b.row.Time), cmp.Compare(a.row.Partition, b.row.Partition), cmp.Compare(a.row.Offset, b.row.Offset))
			})
		}
		// A part is begun only when it could have the next row.
		if len(waiting) > 0 && (c == nil || waiting[0].Info().MinTime <= c.row.Time) {
			if len(open) == maxOverlap {
				return fmt.Errorf("cannot order the rows, because more than %d files overlap in time; choose a shorter range", maxOverlap)
			}
			c = newCursor(ctx, waiting[0])
			open, waiting = append(open, c), waiting[1:]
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
}

func newCursor(ctx context.Context, part history.Part) *cursor {
	c := new(cursor)
	c.next, c.stop = iter.Pull(func(yield func(*history.Batch) bool) {
		c.err = part.Scan(ctx, func(b *history.Batch) error {
			if !yield(b) {
				return errStopped
			}
			return nil
		})
	})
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
