package historytest

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Reader is a history in memory. Like files, its parts are sorted by key and have only the requested
// columns, and a scan overwrites the bytes of each batch afterwards.
type Reader struct {
	Sources  map[string][][]history.Row // the parts of each source
	Warnings []warning.Coded
	Losses   map[string][]history.Loss // by source
	Damaged  map[int]error             // by the index of a part; it comes after the part's rows

	mu        sync.Mutex
	Filters   map[string]history.Filter // the latest of each source
	Snapshots atomic.Int64              // that are open
	Scans     atomic.Int64
}

// Open implements history.Reader.
func (m *Reader) Open(_ context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.Filters == nil {
		m.Filters = map[string]history.Filter{}
	}
	m.Filters[source] = f
	m.Snapshots.Add(1)
	s := &history.Snapshot{Warnings: m.Warnings, Close: func() { m.Snapshots.Add(-1) }}
	s.Losses = func(context.Context) ([]history.Loss, error) { return m.Losses[source], nil }
	for i, rows := range m.Sources[source] {
		f, labels := f, newest.Summary{}
		if !f.Table.IsZero() {
			var record newest.Record
			for _, r := range rows {
				r.Describe(&record)
				labels.Add(&record)
			}
			f, _ = f.ForPart(history.PartInfo{Labels: labels})
		}
		p := &Part{scans: &m.Scans, Columns: f.Columns, Err: m.Damaged[i], PartInfo: history.PartInfo{MinTime: rows[0].Time, Rows: int64(len(rows)), Labels: labels}}
		for _, r := range rows {
			p.MinTime, p.MaxTime = min(p.MinTime, r.Time), max(p.MaxTime, r.Time)
			if r.Time >= f.From && r.Time < f.To && (f.Keys == nil || slices.Contains(f.Keys, string(r.Key))) {
				p.Matches = append(p.Matches, r)
			}
		}
		slices.SortStableFunc(p.Matches, func(a, b history.Row) int { return bytes.Compare(a.Key, b.Key) })
		s.Parts = append(s.Parts, p)
	}
	slices.SortStableFunc(s.Parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
	return s, nil
}

// Part is a part in memory.
type Part struct {
	history.PartInfo
	Matches []history.Row // the rows that match the filter
	Columns history.Columns
	Err     error // comes after the rows

	scans *atomic.Int64 // nil without a Reader
}

// Info implements history.Part.
func (p *Part) Info() history.PartInfo { return p.PartInfo }

// Scan implements history.Part.
func (p *Part) Scan(_ context.Context, visit func(*history.Batch) error) error {
	if p.scans != nil {
		p.scans.Add(1)
	}
	for rows := range slices.Chunk(p.Matches, 50) {
		var b history.Batch
		for _, r := range rows {
			r.Key, r.Module, r.Properties, r.Body = slices.Clone(r.Key), slices.Clone(r.Module), slices.Clone(r.Properties), slices.Clone(r.Body)
			r.Readings = slices.Clone(r.Readings)
			b.Append(&r)
		}
		c := p.Columns
		b.Key, b.Module, b.Properties = only(b.Key, c&history.Key), only(b.Module, c&history.Module), only(b.Properties, c&history.Properties)
		b.Time, b.Partition, b.Offset = only(b.Time, c&history.Time), only(b.Partition, c&history.Partition), only(b.Offset, c&history.Offset)
		b.Readings = only(b.Readings, c&history.Readings)
		if err := visit(&b); err != nil {
			return err
		}
		for _, value := range slices.Concat(b.Key, b.Module, b.Properties, b.Body, b.Readings) {
			clear(value)
		}
	}
	return p.Err
}

func only[T any](column []T, requested history.Columns) []T {
	if requested == 0 {
		return nil
	}
	return column
}
