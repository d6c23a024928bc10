package dashboardtest

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/rowid"
	"github.com/gemello/gemello/windows/rowid/newest"
)

// Hub is the name of the hub.
const Hub = "gemello"

// Past implements pastsql.Service, with a clock that stands still until it is advanced. The zero value is
// ready to use.
type Past struct {
	pastsql.Service // nil; dashboards use only the methods below
	// Queries and Records count the runs and what they have read.
	Queries, Records atomic.Int64
	// Doubts applies to every topic. Change it only while no query runs.
	Doubts doubts.Table

	elapsed atomic.Int64
	mu      sync.Mutex // guards sources
	sources map[string][]history.Row
}

// Now returns the time, which starts at 2030-01-02T12:00:00Z.
func (p *Past) Now() time.Time {
	return time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC).Add(time.Duration(p.elapsed.Load()))
}

// Advance moves the clock.
func (p *Past) Advance(d time.Duration) { p.elapsed.Add(int64(d)) }

// Add appends a record that arrived some time ago.
func (p *Past) Add(source, key string, ago time.Duration, body string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sources == nil {
		p.sources = map[string][]history.Row{}
	}
	rows := p.sources[source]
	p.sources[source] = append(rows, history.Row{Key: []byte(key), Time: p.Now().Add(-ago).UnixMilli(), Offset: int64(len(rows)), Body: []byte(body)})
}

// AddRow appends the row of a window, which is written now.
func (p *Past) AddRow(topic string, start, end time.Time, body string) {
	label := rowid.Label{Start: windows.TickOf(start), End: windows.TickOf(end), Version: 1}
	properties := history.AppendProperties(nil, maps.All(map[string]string{rowid.Header: string(label.AppendWindow(nil))}))

	p.Add(topic, "", 0, body)
	p.mu.Lock()
	defer p.mu.Unlock()
	rows := p.sources[topic]
	rows[len(rows)-1].Properties = properties
}

// Upload appends a message that arrives now, with one reading that was measured some time ago.
func (p *Past) Upload(deviceID string, ago time.Duration, reading string) {
	p.Add(history.Devices, deviceID, 0, "bytes")
	p.mu.Lock()
	defer p.mu.Unlock()
	rows := p.sources[history.Devices]
	rows[len(rows)-1].Readings = device.Readings(nil).Append(p.Now().Add(-ago).UnixMilli(), []byte(reading))
}

// Permit implements pastsql.Service.
func (p *Past) Permit(user users.User, q *past.Query) error {
	for _, source := range q.Sources {
		err := api.CheckRights(Hub, user, users.ReadTopics, source)
		if source == history.Devices || source == pastsql.Twins {
			err = api.CheckRightsInGroup(Hub, user, users.ReadHub)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Start implements pastsql.Service.
func (p *Past) Start(ctx context.Context, _ pastsql.Task) (context.Context, pastsql.Place, error) {
	return ctx, place{p}, nil
}

// place does not check rights, so that a test notices a query which should not have been started.
type place struct{ past *Past }

func (p place) Options(bool) past.Options {
	return past.Options{Reader: p, Workers: 1, MaxMemory: 16 << 20}
}

func (p place) Explain(_ context.Context, err error) error { return err }

func (p place) Release() {}

func (p place) Run(ctx context.Context, q *past.Query, r pastsql.Request) (past.Stats, error) {
	o := p.Options(false)
	o.ByArrival = r.Arrival
	o.From, o.To = r.Millis()
	o.Measured = r.Measured
	o.Limit = r.Limit
	o.Row, o.Values, o.Warn = r.Row, r.Values, r.Warn
	stats, err := q.Refresh(ctx, o, r.Memo)
	p.past.Queries.Add(1)
	p.past.Records.Add(stats.Records)
	return stats, err
}

func (p place) Open(_ context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	p.past.mu.Lock()
	defer p.past.mu.Unlock()
	rows, ok := p.past.sources[source]
	if !ok && source != history.Devices {
		return nil, fmt.Errorf("%w: topic %q does not exist", device.ErrNoObject, source)
	}
	matching := &part{filter: f}
	for i := range rows {
		var record newest.Record
		rows[i].Describe(&record)
		if record.Labeled || (rows[i].Time >= f.From && rows[i].Time < f.To) { // a table selects its rows itself
			matching.batch.Append(&rows[i])
			matching.labels.Add(&record)
		}
	}
	s := &history.Snapshot{Close: func() {}, Doubts: p.past.Doubts}
	if matching.batch.Len > 0 {
		s.Parts = []history.Part{matching}
	}
	return s, nil
}

type part struct {
	filter history.Filter
	batch  history.Batch
	labels newest.Summary
}

func (p *part) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.filter.From, MaxTime: p.filter.To - 1, Rows: int64(p.batch.Len), Labels: p.labels}
}

func (p *part) Scan(_ context.Context, visit func(*history.Batch) error) error {
	return visit(&p.batch)
}
