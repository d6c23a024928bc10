package rowfile

import (
	"container/heap"
	"context"
	"io"
	"math"
	"slices"

	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Merge writes the rows of all files to w as one file. It needs about 1 MiB of memory for each file,
// and the size of a compressed row group for the output. If an input cannot be read, the error is a
// [*history.FileError].
//
// The columns for fields are filled from the bodies again, so the inputs may have any columns or none.
func Merge(ctx context.Context, w io.Writer, files []*File, fields shred.Plan) (Summary, error) {
	return MergeVersions(ctx, w, files, fields, func(newest.Place, *history.Row) Fate { return Current })
}

// Fate says what a merge does with a row.
type Fate int

// The fates of a row.
const (
	Current  Fate = iota
	Outdated      // the row is replaced or withdrawn, and is kept with that mark
	Dropped
)

// MergeVersions is [Merge] for the files of a topic. The place of a row has the index of its file, and its number in
// that file.
func MergeVersions(ctx context.Context, w io.Writer, files []*File, fields shred.Plan, fateOf func(newest.Place, *history.Row) Fate) (Summary, error) {
	out := NewWriter(w, WriterOptions{
		BinaryKeys: slices.ContainsFunc(files, func(f *File) bool { return f.summary.BinaryKeys }),
		Readings:   slices.ContainsFunc(files, (*File).HasReadings),
		Fields:     fields,
	})
	all := history.Filter{From: math.MinInt64, To: math.MaxInt64, Columns: history.AllColumns}
	var open cursors
	for i, f := range files {
		c := &cursor{place: newest.Place{Part: int32(i), Row: -1}}
		c.scanner.begin(f, parsedOf(f).RowGroups(), all, mergeReadAhead)
		if more, err := c.advance(ctx); err != nil {
			return Summary{}, err
		} else if more {
			open = append(open, c)
		}
	}
	heap.Init(&open)
	for len(open) > 0 {
		if fate := fateOf(open[0].place, &open[0].row); fate != Dropped {
			if err := out.write(&open[0].row, fate == Current); err != nil {
				return Summary{}, err
			}
		}
		switch more, err := open[0].advance(ctx); {
		case err != nil:
			return Summary{}, err
		case more:
			heap.Fix(&open, 0)
		default:
			heap.Pop(&open)
		}
	}
	return out.Close()
}

// cursor is the next row of a file that is being merged.
type cursor struct {
	row     history.Row
	place   newest.Place
	scanner scanner
	batch   *history.Batch
	index   int // of the row after row
}

func (c *cursor) advance(ctx context.Context) (more bool, err error) {
	if c.batch == nil || c.index == c.batch.Len {
		if c.batch, err = c.scanner.next(ctx); c.batch == nil {
			return false, err
		}
		c.index = 0
	}
	c.row = c.batch.Row(c.index)
	c.index++
	c.place.Row++
	return true, nil
}

// cursors is a heap that has the cursor with the first row on top.
type cursors []*cursor

func (h cursors) Len() int           { return len(h) }
func (h cursors) Less(i, j int) bool { return compareRows(&h[i].row, &h[j].row) < 0 }
func (h cursors) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *cursors) Push(c any)        { *h = append(*h, c.(*cursor)) }

func (h *cursors) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
