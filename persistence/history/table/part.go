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

// standsAlone reports whether the summaries show that no row of p has another version in any of the parts.
func (p *part) standsAlone(parts []*part) bool {
	own, together := p.info.Labels, p.info.Labels
	for _, other := range parts {
		labels := other.info.Labels
		if labels.HasWindows(windows.BetweenMillis(own.FirstEnd, own.LastEnd)) || (labels.Unlabeled > 0 && other.info.MaxTime >= own.FirstEnd) {
			together.Merge(labels)
		}
	}
	return together.IsOneRun()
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
			isNeeded := need.Ends.HasMillis(c.end) && (labels.Revisions > 0 || p.table.o.Windows.HasMillis(c.end))
			if c.record.Labeled && !isNeeded {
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
	return p.source.Scan(ctx, func(b *history.Batch) error {
		kept.Reset()
		kept.Page = b.Page
		err := c.walk(b, func(i int) error {
			switch r := &c.record; {
			case r.Outside || p.table.index.Hides(r.Place):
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
		if err != nil || kept.Len == 0 {
			return err
		}
		return visit(&kept)
	})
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
