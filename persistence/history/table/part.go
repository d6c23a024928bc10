package table

import (
	"context"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// part is a part of the snapshot, without the rows that are hidden or outside the range.
//
// The place of a row is its offset in the log, whose retention can delete records between two scans. In a
// file, it is the row's number, because offsets repeat after a topic is created again.
type part struct {
	table  *Table
	source history.Part
	info   history.PartInfo // of the source
	number int32
	damage error // that Open has met

	// compared has the ends of the windows whose rows go into the table's index.
	compared windows.Span

	// excluded says that the caller wants none of the rows, which can still replace those of other parts.
	excluded bool
}

// Info implements [history.Part].
func (p *part) Info() history.PartInfo {
	info, t := p.info, p.table
	if t.byArrival || info.Labels.Labeled == 0 {
		return info
	}
	info.MinTime, info.MaxTime = max(info.Labels.FirstEnd, t.o.Windows.FromMillis()), min(info.Labels.LastEnd, t.o.Windows.LastMillis())
	if info.Labels.Unlabeled > 0 {
		info.MinTime, info.MaxTime = min(info.MinTime, p.info.MinTime), max(info.MaxTime, p.info.MaxTime)
	}
	return info
}

// ends returns the ends of the part's windows.
func (p *part) ends() windows.Span {
	return windows.BetweenMillis(p.info.Labels.FirstEnd, p.info.Labels.LastEnd)
}

// isResolved reports whether a scan can tell which rows count, as long as no other part has their windows.
func (p *part) isResolved() bool { return p.info.Current == history.AllCurrent || p.readsCurrent() }

// readsCurrent reports whether the part's pages tell the rows that count from those that do not.
func (p *part) readsCurrent() bool {
	return p.info.Current == history.SomeCurrent && p.info.Paged && !p.table.o.Withdrawn
}

// isInRange reports whether the table selects all rows of the part.
func (p *part) isInRange() bool {
	return !p.table.byArrival && p.info.Labels.Unlabeled == 0 && p.table.o.Windows.Covers(p.ends())
}

// describe is a [newest.Scan] of the part.
func (p *part) describe(ctx context.Context, need *newest.Need, visit func(*newest.Record)) error {
	labels := p.info.Labels
	if p.damage != nil || (labels.Unlabeled == 0 && !labels.HasWindows(need.Ends)) {
		return nil
	}
	columns := history.Key | history.Time | history.Properties
	if need.Bodies {
		columns |= history.Body
	}
	c := cursor{part: p}
	return p.source.Scan(ctx, func(b *history.Batch) error {
		err := c.walk(b, func(i int) error {
			isNeeded := need.Ends.HasMillis(c.end) && p.compared.HasMillis(c.end)
			canMatter := labels.Revisions > 0 || p.table.o.Windows.HasMillis(c.end)
			if c.record.Labeled && (!isNeeded || !canMatter) {
				return nil
			}
			if b.Page != nil {
				if err := b.Page.Row(i, columns, &c.row); err != nil {
					return err
				}
				c.row.Describe(&c.record)
			}
			visit(&c.record)
			return nil
		})
		if err != nil {
			return err
		}
		return p.table.o.Pace(ctx)
	})
}

// Scan implements [history.Part].
func (p *part) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	if p.damage != nil {
		return p.damage
	}
	c := cursor{part: p}
	var kept history.Batch
	keepsAll := p.isInRange() && p.compared.IsEmpty()

	return p.source.Scan(ctx, func(b *history.Batch) (err error) {
		kept.Reset()
		kept.Page = b.Page
		if b.Page != nil && keepsAll {
			kept.Selected, kept.Len = b.Selected, b.Len
		} else {
			err = c.keep(b, &kept)
		}

		if err == nil && p.readsCurrent() {
			err = keepCurrent(&kept)
		}
		if err != nil || kept.Len == 0 {
			return err
		}
		return visit(&kept)
	})
}

// keepCurrent removes the rows of a page that a merge has found to be replaced or withdrawn.
func keepCurrent(b *history.Batch) error {
	marks, err := b.Page.Vector(history.CurrentColumn)
	if err != nil {
		return err
	}

	var current history.RowSet
	history.AddBetween(&current, marks.Codes, 1, 1)
	b.Selected.And(&current)
	b.Len = b.Selected.Len()
	return nil
}

// cursor is the current row in one scan of a part. In a page, it reads only the times: the row is not set,
// and the record has only Place, Labeled and Outside.
type cursor struct {
	part   *part
	count  int64
	row    history.Row
	record newest.Record
	end    int64 // of a labeled row's window, in Unix milliseconds
}

// keep adds the rows of a batch to another, unless they are outside the range or the index hides them.
func (c *cursor) keep(b, kept *history.Batch) error {
	return c.walk(b, func(i int) error {
		switch r := &c.record; {
		case r.Outside || c.part.table.index.Hides(r.Place):
		case b.Page != nil:
			kept.Selected.Add(i)
			kept.Len++
		case r.Labeled:
			kept.Append(&c.row)
			kept.Window = append(kept.Window, r.Label.End)
		default:
			kept.Append(&c.row)
			kept.Window = append(kept.Window, windows.Unset)
		}
		return nil
	})
}

// walk moves to each row of a batch, and calls visit with the row's index.
func (c *cursor) walk(b *history.Batch, visit func(i int) error) error {
	if b.Page != nil {
		return c.walkPage(b, visit)
	}
	for i := range b.Len {
		c.row = b.Row(i)
		c.row.Describe(&c.record)
		c.enter(c.row.Time, c.record.Label.End)
		if c.part.info.InLog {
			c.record.Row = c.row.Offset
		}
		if err := visit(i); err != nil {
			return err
		}
	}
	return nil
}

func (c *cursor) walkPage(b *history.Batch, visit func(i int) error) error {
	times, err := b.Page.Vector(history.TimeColumn)
	if err != nil {
		return err
	}
	lags, err := b.Page.Vector(history.LagColumn)
	if err != nil {
		return err
	}
	for i := b.Selected.Next(0); i < history.MaxPageRows; i = b.Selected.Next(i + 1) {
		c.record.Labeled = c.part.info.Labels.Labeled > 0
		c.enter(times.Ints[i], windows.TickOfMillis(times.Ints[i])+windows.Tick(lags.Ints[i]))
		if err := visit(i); err != nil {
			return err
		}
	}
	return nil
}

func (c *cursor) enter(arrival int64, windowEnd windows.Tick) {
	c.end = windowEnd.Millis()
	c.record.Place = newest.Place{Part: c.part.number, Row: c.count}
	c.record.Outside = !c.part.table.selects(c.record.Labeled, arrival, c.end)
	c.count++
}
