package reread

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

const created = 1_800_000_000_000 // of the devices a and b

// rig is a hub in memory, in which each row is a piece of its own.
type rig struct {
	pastsql.Service
	pastsql.Rewriter
	t      *testing.T
	s      *Service
	admin  *apitest.AdminClient
	now    time.Time
	values map[string][]byte
	edits  uint64
	docs   []device.Document
	rows   []history.Row
	step   func() error // called before and after Prepare, and after the commit

	removals []pastsql.Removal // that jobs have announced

	watcher      *watcher // nil after a restart
	changed      []string // the keys of the changed twins
	reads, scans int      // of twins, and of the past
	slow         bool     // surveys run out of time
	inFiles      bool
	unnamed      bool // readings lack the name of their type and tags lack periods, as up to release 0.6
	remains      map[string][]byte
	voided       int64 // the arrival time of a voided message, or 0
	skew         int64 // of the log's timestamps against the node's clock

	mu     sync.Mutex // guards latest
	latest map[string]latest.Values
}

func newRig(t *testing.T) *rig {
	t.Parallel()
	r := &rig{t: t, now: time.UnixMilli(created), values: map[string][]byte{}, latest: map[string]latest.Values{}, step: func() error { return nil }}
	for _, id := range []string{"a", "b"} {
		doc := device.Document{Twin: device.NewTwin()}
		doc.Identity.DeviceID, doc.Identity.GenerationID = id, fmt.Sprint(int64(created), "-0-0")
		r.docs = append(r.docs, doc)
	}
	r.tag(0, `{"model":"th","gain":2}`)
	r.s = New(Options{Settings: r, Catalog: catalog.New(r, r.Now), Fleet: r, Past: r, Rewriter: r})
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(*api.Admin) []rest.Route { return r.s.Routes() },
	})
	r.must(err)
	r.admin = apitest.NewAdminClient(t, admin)
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) want(got any, want string) {
	r.t.Helper()
	if fmt.Sprint(got) != want {
		r.t.Errorf("got %v, want %s", got, want)
	}
}

func (r *rig) tag(i int, tags string) {
	r.now = r.now.Add(time.Second)
	_, err := r.docs[i].Twin.Apply(&device.TwinChange{Body: []byte(`{"tags":` + tags + `}`), KeepsHistory: !r.unnamed}, r.now)
	r.changed = append(r.changed, r.docs[i].Identity.DeviceID)
	r.must(err)
}

// apply stores the type th, and returns the number of warnings.
func (r *rig) apply(fields, drivers string) int {
	t, err := typefile.Parse("th.yaml", fmt.Appendf(nil, "devices: tags.model = 'th'\nfields: {%s}\ndrivers: [%s]", fields, drivers), typefile.Options{Load: func(*sql.UserFunction) error { return nil }})
	r.must(err)
	_, old, err := r.s.Catalog.Put(r.t.Context(), t.Type, device.Audit{})
	r.must(err)
	return len(r.s.Applied(r.t.Context(), "th", old))
}

func (r *rig) send(id, body string) *history.Row {
	r.now = r.now.Add(time.Second)
	row := history.Row{Key: []byte(id), Time: r.now.UnixMilli(), Body: []byte(body)}
	read, err := r.s.NewReader(r.t.Context())
	r.must(err)
	typed, err := read(&row)
	r.must(err)
	row.Readings = typed.Readings
	if r.unnamed {
		row.Readings = withoutType(row.Readings)
	}
	row.Time += r.skew
	if v, ok := new(latest.Merger).MergeReadings(r.latest[id], 1, new(reader).stored(&row), row.Time); ok {
		r.latest[id] = v
	}
	r.rows, r.now = append(r.rows, row), r.now.Add(time.Second)
	return &r.rows[len(r.rows)-1]
}

func withoutType(all device.Readings) (unnamed device.Readings) {
	for reading := range all.All() {
		reading.Type = nil
		unnamed = unnamed.AppendReading(reading)
	}
	return unnamed
}

// lead runs the leader for over two minutes of the rig's time.
func (r *rig) lead() {
	end := r.now.Add(130 * time.Second)
	r.s.Sleep = func(_ context.Context, d time.Duration) bool {
		r.now = r.now.Add(max(d, 0))
		return r.now.Before(end)
	}
	if r.watcher == nil {
		r.watcher = r.s.newWatcher()
	}
	for r.s.Sleep(r.t.Context(), time.Second) {
		r.watcher.step(r.t.Context())
	}
}

func (r *rig) call(method, body string, status int, texts ...string) {
	r.t.Helper()
	apitest.Expect(r.t, r.admin.As(apitest.Token, method, "types/th/reread", body), status, texts...)
}

func (r *rig) reread(body string, texts ...string) {
	r.t.Helper()
	r.call("POST", body, 202)
	r.lead()
	r.call("GET", "", 200, texts...)
}

func (r *rig) column(name string) (all []any) {
	for i := range r.rows {
		for _, values := range valuesOf(new(reader).stored(&r.rows[i])) {
			all = append(all, values[name])
		}
	}
	return all
}

func (r *rig) latestOf(id string) string {
	text, _ := r.latest[id].Find(nil)
	return text
}

func (r *rig) warns(from int64, keys ...string) bool {
	f := history.Filter{From: from, To: r.now.UnixMilli(), Keys: keys}
	s, err := r.Open(r.t.Context(), history.Devices, f)
	r.must(err)
	defer s.Close()
	return len(r.s.Warnings(f, s)) > 0
}

func (r *rig) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	all := &historytest.Reader{Sources: map[string][][]history.Row{history.Devices: slices.Collect(slices.Chunk(r.rows, 2))}}
	s, err := all.Open(ctx, source, f)
	for _, p := range s.Parts {
		p.(*historytest.Part).InLog = !r.inFiles
	}
	if f.OnlyLog && r.inFiles {
		s.Parts = nil
	}
	if _, limited := ctx.Deadline(); limited && r.slow && f.Columns != 0 {
		return nil, errOutOfTime
	}
	return s, err
}

func (r *rig) Keeps(context.Context, string) (pastsql.Kept, error) {
	return pastsql.Kept{Log: 24 * time.Hour}, nil
}

func (r *rig) TwinsChangedSince(_ context.Context, _ int32, position int64) (registry.ChangedTwins, error) {
	return registry.ChangedTwins{Keys: r.changed[position:], Known: true, Position: int64(len(r.changed))}, nil
}

func (r *rig) Now() time.Time                      { return r.now }
func (r *rig) Partitions() int32                   { return 1 }
func (r *rig) Version() uint64                     { return r.edits }
func (r *rig) NextChange() <-chan struct{}         { return nil }
func (r *rig) CatchUpShared(context.Context) error { return nil }

func (r *rig) RepairAdvice(windows.Span) []string { return nil }

func (r *rig) NoteRemovals(_ context.Context, list []pastsql.Removal) error {
	r.removals = append(r.removals, list...)
	return nil
}

func (r *rig) WithPrefix(prefix string) (map[string][]byte, uint64) {
	values := maps.Clone(r.values)
	maps.DeleteFunc(values, func(key string, value []byte) bool { return value == nil || !strings.HasPrefix(key, prefix) })
	return values, r.edits
}

func (r *rig) Transact(_ context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(r.values)
	for _, e := range entries {
		r.values[e.Key], r.edits = e.Value, r.edits+1
	}
	return err
}

func (r *rig) Twin(_ context.Context, ref device.Ref) (device.Document, error) {
	r.reads++
	for _, doc := range r.docs {
		if doc.Identity.Ref() == ref {
			return doc, nil
		}
	}
	return device.Document{}, device.ErrNotFound
}

func (r *rig) Documents(_ context.Context, _ int32, after device.Ref, _ int) ([]device.Document, error) {
	r.reads++
	return slices.DeleteFunc(slices.Clone(r.docs), func(d device.Document) bool { return d.Identity.DeviceID <= after.Device }), nil
}

func (r *rig) CorrectLatest(_ context.Context, ref device.Ref, c *latest.Correction) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latest[ref.Device] = new(latest.Merger).Correct(r.latest[ref.Device], 1, c)
	return nil
}

func (r *rig) AdmitRepair(context.Context, bool) (*pastsql.RepairPlace, error) {
	r.scans++
	return &pastsql.RepairPlace{Options: past.Options{Reader: r, Pace: context.Context.Err}, Release: func() {}}, nil
}

func (r *rig) Rewrite(_ context.Context, w pastsql.Rewrite) error {
	for i, row := range slices.Backward(r.rows) {
		if !w.Arrived.HasMillis(row.Time) {
			continue
		}
		readings, err := w.Read(&row, row.Time)
		r.must(err)
		p := pastsql.Piece{Arrived: windows.SpanOfMillis(row.Time, w.Arrived.ToMillis()), Rows: 1, RowsLeft: int64(i)}
		commit := func() error {
			r.rows[i].Readings = slices.Clone(readings)
			return r.step()
		}
		steps := []func() error{r.step, func() error { return w.Prepare(p) }, r.step, commit, func() error { return w.Done(p) }}
		if w.DryRun {
			steps = steps[len(steps)-1:]
		}
		for _, step := range steps {
			if err := step(); err != nil {
				return err
			}
		}
		w.Arrived = w.Arrived.WithToMillis(row.Time)
	}
	return nil
}

func (r *rig) Remains(_ context.Context, ref device.Ref) ([]byte, error) {
	return r.remains[ref.Device], nil
}

func (r *rig) Corrected(row *history.Row) ([]byte, error) {
	original := device.Readings(row.Readings).Original()
	if row.Time == r.voided {
		return device.Readings(nil).CorrectedFrom(original), nil
	}
	return original, nil
}

func (r *rig) Erased(stamp int64) ([]string, int64) { return nil, stamp }
