package reader

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// A batch of the log's rows ends at either limit.
const batchRows, batchBytes = 1024, 512 << 10

// logPart is the offsets [from, to) of one partition.
type logPart struct {
	query     *query
	filter    history.Filter
	partition int32
	from, to  int64
	info      history.PartInfo
}

func (p *logPart) Info() history.PartInfo { return p.info }

func (p *logPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	var batch history.Batch
	// The batch gets copies, because the next row overwrites the bytes of a row.
	var text []byte
	keep := func(value []byte) []byte {
		text = append(text, value...)
		return text[len(text)-len(value) : len(text) : len(text)]
	}
	correct, columns, err := p.overlay(ctx)
	if err != nil {
		return err
	}
	err = p.rows(ctx, columns, correct.Before(func(row *history.Row) error {
		kept := history.Row{Time: row.Time, Partition: row.Partition, Offset: row.Offset, Readings: keep(row.Readings)}
		kept.Key, kept.Module, kept.Properties, kept.Body = keep(row.Key), keep(row.Module), keep(row.Properties), keep(row.Body)
		if batch.Append(&kept); batch.Len < batchRows && len(text) < batchBytes {
			return nil
		}
		err := visit(&batch)
		batch.Reset()
		text = text[:0]
		return err
	}))
	if err != nil || batch.Len == 0 {
		return err
	}
	return visit(&batch)
}

// overlay returns the correction of the part's readings, which may be nil, and the columns that a scan needs.
func (p *logPart) overlay(ctx context.Context) (correct history.Reread, _ history.Columns, err error) {
	q := p.query
	if !q.view.Devices || p.filter.Columns&history.Readings == 0 {
		return nil, p.filter.Columns, nil
	}

	if q.o.Overlay != nil {
		correct, err = q.o.Overlay(ctx, p.info.Arrived())
	}
	if q.corrected.MayHave(p.filter.Keys) {
		correct = q.corrected.After(correct)
	}

	if correct == nil {
		return nil, p.filter.Columns, err
	}
	return correct, history.AllColumns, err
}

// rows calls visit with the matching rows. The log's retention may pass the part while the snapshot
// is open. Without a history those records have expired, and otherwise newer files have them.
func (p *logPart) rows(ctx context.Context, columns history.Columns, visit func(*history.Row) error) error {
	return p.records(ctx, columns, func(r *eventlog.Record) bool {
		if at := r.Timestamp.UnixMilli(); at < p.filter.From || at >= p.filter.To {
			return false
		}
		_, found := slices.BinarySearch(p.filter.Keys, string(r.Key))
		return found || p.filter.Keys == nil
	}, visit)
}

// records is like rows, but matches decides which records of the log become rows.
func (p *logPart) records(ctx context.Context, columns history.Columns, matches func(*eventlog.Record) bool, visit func(*history.Row) error) error {
	q, next := p.query, p.from
	sampled := p.filter.SampledProperties && columns != history.AllColumns // an overlay needs all columns

	var sample rowSample
	current := columns
	wanted := func(r *eventlog.Record) bool {
		next = r.Offset + 1
		if !matches(r) {
			return false
		}

		current = columns
		if sampled && !sample.takes(r.Key) {
			current &^= history.Properties
		}
		return true
	}
	for {
		err := q.view.Scan(ctx, p.partition, next, p.to, &current, wanted, visit)
		if err == nil {
			return nil
		}
		start, err := q.view.StartAfter(ctx, p.partition, next, err)
		if err == nil && q.pin != nil {
			err = p.rowsFromFiles(ctx, next, min(start, p.to), columns, visit)
		}
		if err != nil {
			return err
		}
		next = start
	}
}

// rowSample chooses the rows that have [history.Filter.SampledProperties]. Those are the first rows of a part, and
// the first of each class of keys, so that a busy device does not hide the others.
type rowSample struct {
	rows    int
	byClass [256]uint8
}

func (s *rowSample) takes(key []byte) bool {
	const firstRows, perClass = 512, 6
	var class uint8
	for _, c := range key {
		class = class*31 + c
	}

	s.rows++
	if s.byClass[class] == perClass {
		return s.rows <= firstRows
	}
	s.byClass[class]++
	return true
}

// rowsFromFiles reads a range of offsets from the files that were written since the snapshot was taken.
func (p *logPart) rowsFromFiles(ctx context.Context, from, to int64, columns history.Columns, visit func(*history.Row) error) error {
	q := p.query
	pin := q.o.Store.Pin(q.source)
	defer pin.Release()
	m, err := q.loadManifest(ctx)
	if err != nil {
		return err
	}
	if m == nil && q.manifest == nil { // the history has still not begun
		return nil
	}
	known := cmp.Or(q.manifest, &manifest.Manifest{})
	if !p.isCopied(known, m, to) {
		return fmt.Errorf("the log's retention deleted records of %s while the query ran, and the history does not have them; run the query again", q.source)
	}
	filter := p.filter
	filter.Paged = false
	filter.Columns = columns | history.Time | history.Partition | history.Offset
	// An earlier topic of the same name may have rows with the same offsets, but those are older.
	filter.From = max(filter.From, min(p.info.MinTime, q.resumed.Position.Through))
	files := slices.DeleteFunc(filesFor(m, filter), func(f manifest.File) bool {
		name, _ := manifest.ParseFileName(f.Name)
		return name.Number < known.Number
	})
	pin.Narrow(files)
	parts := q.fileParts(ctx, files, filter)
	if err := ctx.Err(); err != nil {
		return err
	}
	inRange := func(row *history.Row) error {
		if row.Partition != p.partition || row.Offset < from || row.Offset >= to {
			return nil
		}
		return visit(row)
	}
	sortParts(parts)
	if len(filter.Keys) == 1 {
		return Ordered(ctx, &history.Snapshot{Parts: parts}, OrderedOptions{}, inRange)
	}
	for _, part := range parts {
		if err := part.Scan(ctx, func(b *history.Batch) error { return eachRow(b, inRange) }); err != nil {
			return err
		}
	}
	return nil
}

// isCopied reports whether the manifest m has all of the part's records before an offset. known is the
// manifest of the snapshot.
func (p *logPart) isCopied(known, m *manifest.Manifest, before int64) bool {
	if m == nil {
		return false
	}
	q := p.query
	position, _ := m.PositionIn(q.view.TopicID())
	through := q.resumed.Position.Through
	lostSince := slices.ContainsFunc(m.Gaps, func(g manifest.Gap) bool {
		return g.Cause == manifest.LogRetention && g.To > through && !slices.Contains(known.Gaps, g)
	})
	expiredSince := m.Begin.Cause != manifest.NothingOlder && m.Begin.Time > max(through, known.Begin.Time)
	return int(p.partition) < len(position.Next) && position.Next[p.partition] >= before && !lostSince && !expiredSince
}

func eachRow(b *history.Batch, visit func(*history.Row) error) error {
	var row history.Row
	for i := range b.Len {
		row = b.Row(i)
		if err := visit(&row); err != nil {
			return err
		}
	}
	return nil
}
