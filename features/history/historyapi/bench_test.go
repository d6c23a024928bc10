package historyapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

var testNow = time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)

// message returns a row that arrived some seconds before testNow.
func message(key string, secondsAgo int, body string) history.Row {
	at := testNow.Add(-time.Duration(secondsAgo) * time.Second).UnixMilli()
	return history.Row{Key: []byte(key), Time: at, Offset: at, Body: []byte(body)}
}

// readings returns many rows of one device, which end a number of seconds before testNow.
func readings(key string, count, secondsAgo int) []history.Row {
	list := make([]history.Row, count)
	for i := range list {
		list[i] = message(key, secondsAgo+count-i, fmt.Sprintf(`{"n":%d,"padding":"%s"}`, i, strings.Repeat("x", 500)))
	}
	return list
}

// memoryPart has its rows in the order of their arrival.
type memoryPart struct {
	rows   []history.Row
	before func(context.Context) error // is called at the start of each scan; may be nil
	filter history.Filter
}

func damagedPart(name string, rows ...history.Row) memoryPart {
	return memoryPart{rows: rows, before: func(context.Context) error { return &history.FileError{Name: name, Err: fs.ErrNotExist} }}
}

func (p memoryPart) Info() history.PartInfo {
	return history.PartInfo{MinTime: p.rows[0].Time, MaxTime: p.rows[len(p.rows)-1].Time, Rows: int64(len(p.rows))}
}

func (p memoryPart) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	if p.before != nil {
		if err := p.before(ctx); err != nil {
			return err
		}
	}
	for chunk := range slices.Chunk(p.rows, 100) {
		var b history.Batch
		for _, r := range chunk {
			if r.Time >= p.filter.From && r.Time < p.filter.To && (p.filter.Keys == nil || slices.Contains(p.filter.Keys, string(r.Key))) {
				b.Append(&r)
			}
		}
		if b.Len == 0 {
			continue
		}
		if err := visit(&b); err != nil {
			return err
		}
	}
	return nil
}

// memoryDevices has one partition.
type memoryDevices struct {
	docs     []device.Document // in the order of their IDs
	requests atomic.Int64
}

func (d *memoryDevices) Partitions() int32        { return 1 }
func (d *memoryDevices) PartitionOf(string) int32 { return 0 }

func (d *memoryDevices) Twin(_ context.Context, ref device.Ref) (device.Document, error) {
	d.requests.Add(1)
	for _, doc := range d.docs {
		if doc.Identity.Ref() == ref {
			return doc, nil
		}
	}
	return device.Document{}, ref.NotFound()
}

func (d *memoryDevices) Documents(_ context.Context, _ int32, after device.Ref, limit int) (page []device.Document, _ error) {
	d.requests.Add(1)
	for _, doc := range d.docs {
		if doc.Identity.DeviceID > after.Device && len(page) < limit {
			page = append(page, doc)
		}
	}
	return page, nil
}

// bench is an admin API with the routes, over a history in memory.
type bench struct {
	*apitest.AdminClient
	admin    *api.Admin
	service  *Service
	sources  map[string][]memoryPart
	warnings []warning.Coded
	down     error // what Open returns
	devices  memoryDevices
	groups   apitest.ListedGroups
	keys     atomic.Pointer[[]string] // of the filter that was opened last
	pools    share.Registry
	scratch  string
	free     atomic.Int64 // bytes of disk
	open     atomic.Int64 // snapshots
}

// newBench returns a bench that fails the test if a request leaves a snapshot, a place or a file behind.
func newBench(t *testing.T, parts ...memoryPart) *bench {
	t.Helper()
	b := &bench{sources: map[string][]memoryPart{history.Devices: parts}, scratch: filepath.Join(t.TempDir(), "scratch")}
	b.free.Store(1 << 30)
	limits, err := budget.New(budget.Options{Memory: 512 << 20, Scratch: b.scratch, Pools: &b.pools, DiskFree: func() (int64, bool) { return b.free.Load(), true }})
	if err != nil {
		t.Fatal(err)
	}
	active, err := running.New(running.Options{
		Node: "n", Timeout: time.Hour, Now: func() time.Time { return testNow },
		Audit: func(context.Context, ...device.SettingChange) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	b.service, err = New(Options{
		Fleet: &b.devices, Running: active, Topics: func(context.Context) ([]string, error) { return slices.Collect(maps.Keys(b.sources)), nil },
		Reader: b, Devices: &b.devices, Groups: &b.groups, FindTopic: b.findTopic, Hub: "gemello", Budget: limits,
		Now: func() time.Time { return testNow }, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	b.admin, err = api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost", "127.0.0.1"}, HubName: "gemello", Users: &apitest.MemoryUsers{}, Routes: b.service.Routes,
		Groups: &b.groups, AlarmTopic: func() string { return "pages" },
	})
	if err != nil {
		t.Fatal(err)
	}
	b.AdminClient = apitest.NewAdminClient(t, b.admin)
	t.Cleanup(func() {
		if left, _ := os.ReadDir(b.scratch); len(left) > 0 || b.open.Load() != 0 || b.groups.Open() != 0 {
			t.Errorf("the files %v, %d snapshots and %d groups are left", left, b.open.Load(), b.groups.Open())
		}
		if listed, _ := active.Calls().Answer([]byte(`{"listSqlQueries":true}`)); string(listed) != `{"queries":[]}` {
			t.Errorf("queries are still listed: %s", listed)
		}
		for _, p := range b.pools.Usage(0) {
			if p.Used != 0 {
				t.Errorf("%d places of %s are still in use", p.Used, p.Name)
			}
		}
	})
	return b
}

// findTopic knows no topic, as if the hub had been restored with only the history of its topics.
func (b *bench) findTopic(_ context.Context, topic string) error {
	return fmt.Errorf("%w: topic %q does not exist; did you mean alarms?", device.ErrNoObject, topic)
}

func (b *bench) Open(_ context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if b.down != nil {
		return nil, b.down
	}
	if _, ok := b.sources[source]; !ok {
		return nil, eventlog.ErrNoTopic
	}
	b.open.Add(1)
	b.keys.Store(&f.Keys)
	s := &history.Snapshot{Warnings: b.warnings, Close: func() { b.open.Add(-1) }}
	for _, p := range b.sources[source] {
		p.filter = f
		s.Parts = append(s.Parts, p)
	}
	return s, nil
}

// response is the part of a response that remains when its body is closed.
type response struct {
	StatusCode int
	Header     http.Header
}

// serve returns a function that sends a request over a real connection, which can break.
func (b *bench) serve() func(ctx context.Context, secret, method, path, body, accept string) (*response, []byte, error) {
	server := httptest.NewServer(b.admin)
	b.T.Cleanup(server.Close)
	return func(ctx context.Context, secret, method, path, body, accept string) (*response, []byte, error) {
		r, err := http.NewRequestWithContext(ctx, method, server.URL+"/api/v1/"+path, strings.NewReader(body))
		if err != nil {
			return nil, nil, err
		}
		r.Header.Set("Authorization", "Bearer "+secret)
		r.Header.Set("Accept", accept)
		resp, err := server.Client().Do(r)
		if err != nil {
			return nil, nil, err
		}
		content, err := io.ReadAll(resp.Body)
		return &response{resp.StatusCode, resp.Header}, content, errors.Join(err, resp.Body.Close())
	}
}

func (d *memoryDevices) Remains(context.Context, device.Ref) ([]byte, error) { return nil, nil }
