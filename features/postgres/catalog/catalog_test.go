package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

var (
	viewer = Session{User: users.User{Name: "vic", Role: users.Viewer}, Database: "plant"}
	// mia's group is the device with the key "mine".
	mia = Session{User: users.User{Name: "mia", Role: users.Viewer, Devices: "mine", Topics: []string{"open"}}}
)

// memoryHub implements Parts and pastsql.Peeker. It has no places, so a catalog that waits for one panics.
type memoryHub struct {
	pastsql.Service
	now     time.Time
	sources map[string][]history.Row
	results map[string][]rows.Column
	types   []registry.TypeField
	edition string
	delay   time.Duration // of each Open
	broken  error         // what the oldest part of each source fails with

	mu    sync.Mutex // guards peeks
	peeks int
}

func newHub(topics ...string) (*memoryHub, *Catalog) {
	h := &memoryHub{now: time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC), sources: map[string][]history.Row{sql.DevicesSource: nil, syntax.TwinsSource: nil}}
	for _, topic := range topics {
		h.sources[topic] = nil
	}
	return h, New(h)
}

func (h *memoryHub) add(source, key string, ago time.Duration, bodies ...string) {
	for _, body := range bodies {
		h.sources[source] = append(h.sources[source], history.Row{Key: []byte(key), Time: h.now.Add(-ago).UnixMilli(), Body: []byte(body)})
	}
}

func (h *memoryHub) Peeker() pastsql.Peeker                   { return h }
func (h *memoryHub) ResultColumns(topic string) []rows.Column { return h.results[topic] }
func (h *memoryHub) TypeFields() []registry.TypeField         { return h.types }
func (h *memoryHub) Now() time.Time                           { return h.now }

func (h *memoryHub) PastEdition(context.Context, users.User, string) (string, error) {
	return h.edition, nil
}

func (h *memoryHub) Sources(_ context.Context, user users.User) (names []string, _ error) {
	for name := range h.sources {
		if name == sql.DevicesSource || name == syntax.TwinsSource || user.MayRead("hub", name) {
			names = append(names, name)
		}
	}
	return names, nil
}

func (h *memoryHub) Peek(user users.User) (history.Reader, func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.peeks++
	return memoryReader{h, user.Devices}, func() {}
}

type memoryReader struct {
	*memoryHub
	group string
}

func (r memoryReader) Open(ctx context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	if r.delay > 0 && !pause.For(ctx, r.delay) {
		return nil, ctx.Err()
	}
	part := &sample{}
	for _, row := range r.sources[source] {
		if (source == syntax.TwinsSource || row.Time >= f.From && row.Time < f.To) && (r.group == "" || r.group == string(row.Key)) {
			part.rows.Append(&row)
		}
	}
	s := &history.Snapshot{Parts: []history.Part{part}, Close: func() {}}
	if r.broken != nil {
		s.Parts = append(s.Parts, brokenPart{part, r.broken})
	}
	return s, nil
}

type brokenPart struct {
	history.Part
	err error
}

func (p brokenPart) Scan(context.Context, func(*history.Batch) error) error { return p.err }

func wantColumns(t *testing.T, c *Catalog, s Session, name, want string) {
	t.Helper()
	table, err := c.Tables(t.Context(), s)(name)
	var got []string
	for _, column := range table.Columns {
		got = append(got, column.Name+" "+pgTypes[column.Type].name)
	}
	if text := strings.Join(got, ", "); err != nil || text != want {
		t.Errorf("%s has the columns\n%s (%v), want\n%s", name, text, err, want)
	}
}

func TestColumnsComeFromTheStoredData(t *testing.T) {
	h, c := newHub("own")
	h.add("devices", "a", 0, `{"t":21,"time":5,"deviceId":"x","at":"2030-01-01T10:00:00Z","gps":{"lat":1.5},"none":null}`, `{"T":21.5}`, `{"t":"n/a"}`, `[{"on":true}]`, `no JSON`)
	h.add("devices", "b", 400*24*time.Hour, "bytes")
	h.sources["devices"][5].Readings = device.Readings(nil).Append(1, []byte(`{"imported":"yes"}`))
	wantColumns(t, c, viewer, "DEVICES", "time timestamptz, deviceId text, at timestamptz, gps json, gps.lat float8, imported text, none text, on bool, t float8")

	h.add("own", "", 2*time.Hour, `{"time":"late","n":1}`)
	wantColumns(t, c, viewer, "own", "n float8, time text")

	h.add("$twins", "a", 0, `{"deviceId":"a","tags":{"site":"milan","status":"new","place":{"floor":3}},"latest":{"t":21}}`)
	wantColumns(t, c, viewer, "twins", "deviceId text, status text, connectionState text, lastActivityTime timestamptz, modelId text, "+
		"tags json, properties json, latest json, latest_t float8, place_floor float8, site text, tags_status text")
}

func TestDeclaredColumnsComeFirstAndKeepTheirTypes(t *testing.T) {
	h, c := newHub("counts")
	h.results = map[string][]rows.Column{"counts": {{Name: "n", Type: rows.Bigint}, {Name: "mean"}, {Name: "end", Type: rows.Timestamp}}}
	h.add("counts", "", 0, `{"n":3,"mean":2,"extra":"x"}`)
	wantColumns(t, c, viewer, "counts", "time timestamptz, n int8, mean float8, end timestamptz, extra text")

	h.types = []registry.TypeField{
		{Name: "pulses", Kind: windows.Bigint}, {Name: "level", Kind: windows.Bigint}, {Name: "secret", Kind: windows.String},
		{Name: "mode", Kind: windows.String}, {Name: "Mode", Kind: windows.Bit},
	}
	h.add("devices", "mine", 0, `{"pulses":7}`)
	h.add("devices", "other", 0, `{"level":0.5,"hidden":1,"mode":true}`)
	wantColumns(t, c, viewer, "devices", "time timestamptz, deviceId text, pulses int8, level float8, secret text, mode bool, hidden float8")
	wantColumns(t, c, mia, "devices", "time timestamptz, deviceId text, pulses int8")
}

func TestNamesOfTables(t *testing.T) {
	_, c := newHub("twins", "open", "Pump", "PUMP", "closed")
	for name, want := range map[string]string{"twins": "twins", "$twins": "$twins", "OPEN": "open", "Pump": "Pump"} {
		if table, err := c.Tables(t.Context(), viewer)(name); err != nil || table.Source != want {
			t.Errorf("%s means %q (%v)", name, table.Source, err)
		}
	}
	if _, err := c.Tables(t.Context(), viewer)("pump"); !errors.Is(err, device.ErrArgument) {
		t.Errorf("an ambiguous name gives %v", err)
	}
	find := c.Tables(t.Context(), mia)
	if table, _ := find("twins"); table.Source != syntax.TwinsSource {
		t.Errorf("a topic that the user may not read hides the twins")
	}
	_, closed := find("closed")
	_, absent := find("absent")
	if !errors.Is(closed, device.ErrNoObject) || strings.Replace(closed.Error(), "closed", "absent", 1) != absent.Error() {
		t.Errorf("the errors are %q and %q", closed, absent)
	}
}

func TestSamplesAreCachedUnlessTheyAreEmpty(t *testing.T) {
	h, c := newHub("topic")
	wantColumns(t, c, viewer, "topic", "time timestamptz")
	h.add("topic", "", 0, `{"a":1}`)
	var panels sync.WaitGroup
	for range 12 {
		panels.Go(func() { wantColumns(t, c, viewer, "topic", "time timestamptz, a float8") })
	}
	if panels.Wait(); h.peeks != 2 {
		t.Errorf("the topic was sampled %d times", h.peeks)
	}
	h.sources["topic"], h.now = nil, h.now.Add(minFresh)
	h.add("topic", "", 0, `{"b":1}`)
	wantColumns(t, c, viewer, "topic", "time timestamptz, a float8, b float8")
	h.now = h.now.Add(keepFields)
	wantColumns(t, c, viewer, "topic", "time timestamptz, b float8")
}

func TestAnUnreadableFileMattersOnlyIfNothingElseIsKnown(t *testing.T) {
	h, c := newHub("topic")
	h.broken = errors.New("damaged")
	if _, err := c.Tables(t.Context(), viewer)("topic"); !errors.Is(err, h.broken) {
		t.Errorf("the error is %v", err)
	}
	h.add("topic", "", 0, `{"a":1}`)
	wantColumns(t, c, viewer, "topic", "time timestamptz, a float8")
}

func TestARareFieldIsFoundAmongManyRecordsOfOneShape(t *testing.T) {
	h, c := newHub()
	for i := range 5000 {
		h.add("devices", "a", 0, fmt.Sprintf(`{"t1":%d}`, i))
	}
	h.add("devices", "a", 0, `{"t2":1}`)
	wantColumns(t, c, viewer, "devices", "time timestamptz, deviceId text, t1 float8, t2 float8")
}

func TestTypesFollowTheNumberOfRecords(t *testing.T) {
	h, c := newHub()
	for range 500 {
		h.add("devices", "a", 0, `{"t":9.5,"on":true}`)
	}
	for range 20 {
		h.add("devices", "w", 0, `{"t":"off","on":"yes","level":"low","code":"x"}`, `{"t":"n/a","on":"no","level":"high","code":"y"}`)
	}
	for range 10 {
		h.add("devices", "w", 0, `{"level":3}`)
	}
	h.add("devices", "w", 0, `{"code":3}`)
	wantColumns(t, c, viewer, "devices", "time timestamptz, deviceId text, code text, level float8, on bool, t float8")
}

func TestOneWideRecordLeavesRoomForOtherFields(t *testing.T) {
	h, c := newHub()
	var wide strings.Builder
	for i := range 5 * maxFields {
		fmt.Fprintf(&wide, `"a%d":1,`, i)
	}
	h.add("devices", "wide", 0, "{"+wide.String()+`"b":1}`)
	for i := range 12 {
		name := fmt.Sprint("z", i)
		h.add("devices", "a", 0, `{"`+name+`":{"x":1}}`)
		table, err := c.Tables(t.Context(), viewer)("devices")
		if err != nil || !slices.ContainsFunc(table.Columns, func(c sql.Column) bool { return c.Name == name+".x" }) {
			t.Fatalf("%s.x is not listed (%v)", name, err)
		}
		h.now = h.now.Add(minFresh)
	}
}

func TestFieldsOfDeletedDataAreForgotten(t *testing.T) {
	h, c := newHub("topic")
	h.add("topic", "", 0, `{"secret":1}`)
	wantColumns(t, c, viewer, "topic", "time timestamptz, secret float8")
	h.sources["topic"], h.edition = nil, "next"
	wantColumns(t, c, viewer, "topic", "time timestamptz")
	h.add("topic", "", 0, `{"b":1}`)
	wantColumns(t, c, viewer, "topic", "time timestamptz, b float8")

	for _, tag := range []string{"old", "new"} {
		h.sources["$twins"], h.now = nil, h.now.Add(minFresh)
		h.add("$twins", "a", 0, `{"tags":{"`+tag+`":1}}`)
		wantColumns(t, c, viewer, "twins", "deviceId text, status text, connectionState text, lastActivityTime timestamptz, modelId text, "+
			"tags json, properties json, latest json, "+tag+" float8")
	}
}

func TestAVariedDeviceDoesNotHideTheDevicesAfterIt(t *testing.T) {
	h, c := newHub()
	for i := range 2 * keptRows {
		h.add("devices", "a", 0, fmt.Sprintf(`{"note":"n%d"}`, i))
	}
	h.add("devices", "b", 0, `{"V":1,"v":2}`)
	wantColumns(t, c, viewer, "devices", "time timestamptz, deviceId text, note text, v float8")
}

func TestColumnsAndTheCacheAreBounded(t *testing.T) {
	h, c := newHub()
	for i := range 200 {
		h.add("devices", fmt.Sprint(i/100), 0, fmt.Sprintf(`{"usual":1,"a%d":1,"b%[1]d":1,"c%[1]d":1,"d%[1]d":1,"e%[1]d":1,"f%[1]d":1}`, i))
	}
	table, err := c.Tables(t.Context(), viewer)("devices")
	if err != nil || len(table.Columns) != 2+maxColumns || !slices.ContainsFunc(table.Columns, func(c sql.Column) bool { return c.Name == "usual" }) {
		t.Fatalf("%d columns (%v)", len(table.Columns), err)
	}
	const widest = "SELECT * FROM devices d JOIN devices e USING (deviceId)"
	if _, err := past.Compile(widest, past.CompileOptions{Tables: c.Tables(t.Context(), viewer), Postgres: &sql.Postgres{}}); err != nil {
		t.Errorf("the engine cannot select all columns: %v", err)
	}
	full := c.samples.entries[sampleKey{source: "devices"}]
	for i := range 2 * cachedFields / maxFields {
		key := sampleKey{source: fmt.Sprint(i)}
		c.samples.running[key] = make(chan struct{})
		c.samples.finish(key, full)
	}
	if len(full.fields) != maxFields || len(c.samples.entries) != cachedFields/maxFields {
		t.Errorf("the cache has %d samples of %d fields", len(c.samples.entries), len(full.fields))
	}
}

func TestASlowSampleStillFindsColumns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h, c := newHub("own")
		h.delay = 2 * sampleTimeout
		h.add("own", "", time.Minute, `{"level":1}`)
		table, err := c.Tables(t.Context(), viewer)("own")
		found := false
		for _, column := range table.Columns {
			found = found || column.Name == "level"
		}
		if err != nil || !found {
			t.Errorf("the columns are %v (%v)", table.Columns, err)
		}
	})
}
