package past

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gemello/gemello/persistence/history"
)

// t0 is 2026-01-01T00:00:00Z in Unix milliseconds.
const t0 = 1_767_225_600_000

// memoryReader is a history in memory. Like files, its parts are sorted by key and have only the requested
// columns, and a scan overwrites the bytes of each batch afterwards.
type memoryReader struct {
	sources  map[string][][]history.Row
	warnings []history.Warning
	damaged  map[int]error // by the index of a part; it comes after the part's rows

	mu      sync.Mutex
	filters map[string]history.Filter
	open    atomic.Int64 // snapshots
	scans   atomic.Int64
}

// readerOf cuts the messages of devices into parts of a size.
func readerOf(rows []history.Row, size int) *memoryReader {
	return &memoryReader{sources: map[string][][]history.Row{history.Devices: slices.Collect(slices.Chunk(rows, size))}}
}

func (m *memoryReader) Open(_ context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.filters == nil {
		m.filters = map[string]history.Filter{}
	}
	m.filters[source] = f
	m.open.Add(1)
	s := &history.Snapshot{Warnings: m.warnings, Close: func() { m.open.Add(-1) }}
	for i, rows := range m.sources[source] {
		p := &memoryPart{m: m, columns: f.Columns, err: m.damaged[i], info: history.PartInfo{MinTime: rows[0].Time, Rows: int64(len(rows))}}
		for _, r := range rows {
			p.info.MinTime, p.info.MaxTime = min(p.info.MinTime, r.Time), max(p.info.MaxTime, r.Time)
			if r.Time >= f.From && r.Time < f.To && (f.Keys == nil || slices.Contains(f.Keys, string(r.Key))) {
				p.rows = append(p.rows, r)
			}
		}
		slices.SortStableFunc(p.rows, func(a, b history.Row) int { return bytes.Compare(a.Key, b.Key) })
		s.Parts = append(s.Parts, p)
	}
	slices.SortStableFunc(s.Parts, func(a, b history.Part) int { return cmp.Compare(a.Info().MinTime, b.Info().MinTime) })
	return s, nil
}

type memoryPart struct {
	m       *memoryReader
	info    history.PartInfo
	rows    []history.Row
	columns history.Columns
	err     error
}

func (p *memoryPart) Info() history.PartInfo { return p.info }

func (p *memoryPart) Scan(_ context.Context, visit func(*history.Batch) error) error {
	p.m.scans.Add(1)
	for rows := range slices.Chunk(p.rows, 50) {
		var b history.Batch
		for _, r := range rows {
			r.Key, r.Module, r.Properties, r.Body = slices.Clone(r.Key), slices.Clone(r.Module), slices.Clone(r.Properties), slices.Clone(r.Body)
			r.Readings = slices.Clone(r.Readings)
			b.Append(&r)
		}
		c := p.columns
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
	return p.err
}

func only[T any](column []T, requested history.Columns) []T {
	if requested == 0 {
		return nil
	}
	return column
}

// message makes the message of a device that arrived some seconds after t0.
func message(device string, seconds int64, body string) history.Row {
	return history.Row{Key: []byte(device), Time: t0 + seconds*1000, Offset: seconds, Body: []byte(body)}
}

// outcome is all that a run has produced.
type outcome struct {
	rows     []string
	warnings []history.Warning
	stats    Stats
	err      error
}

func (o outcome) text() string { return strings.Join(o.rows, " ") }

// runQuery runs a query. By default, the range is the day from t0 on.
func runQuery(t testing.TB, text string, o Options) outcome {
	t.Helper()
	q, err := Compile(text, CompileOptions{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return runCompiled(t.Context(), q, o)
}

func runCompiled(ctx context.Context, q *Query, o Options) (out outcome) {
	if o.To == 0 {
		o.From, o.To = t0, t0+24*3600_000
	}
	if o.Row == nil {
		o.Row = func(row []byte) error {
			out.rows = append(out.rows, string(row))
			return nil
		}
	}
	o.Warn = func(w history.Warning) { out.warnings = append(out.warnings, w) }
	out.stats, out.err = q.Run(ctx, o)
	return out
}
