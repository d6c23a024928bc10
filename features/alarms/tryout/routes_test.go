package tryout

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// The history of the tests has the hour before now.
var (
	now    = time.Date(2030, 1, 2, 13, 0, 0, 0, time.UTC)
	minute = func(n int) time.Time { return now.Add(time.Duration(n-60) * time.Minute) }
)

// fakePast is a query service over rows and devices in memory.
type fakePast struct {
	pastsql.Service
	pastsql.Place
	*apitest.AdminClient
	rows     map[string][]history.Row
	warnings []warning.Coded
	docs     []device.Document
	places   int
	admitted int
}

func newPast(t *testing.T) *fakePast {
	t.Helper()
	p := &fakePast{rows: map[string][]history.Row{}}
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost", "127.0.0.1"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(a *api.Admin) []rest.Route { return Routes(Options{Past: p, Devices: p, Endless: a.Endless}) },
	})
	if err != nil {
		t.Fatal(err)
	}
	p.AdminClient = apitest.NewAdminClient(t, admin)
	return p
}

func (p *fakePast) Now() time.Time                             { return now }
func (p *fakePast) Release()                                   { p.places-- }
func (p *fakePast) Explain(_ context.Context, err error) error { return err }
func (p *fakePast) Partitions() int32                          { return 1 }

func (p *fakePast) Admit(context.Context, users.User) (pastsql.Place, error) {
	p.places++
	p.admitted++
	return p, nil
}

func (p *fakePast) Options(bool) past.Options {
	return past.Options{Reader: p, MaxMemory: 32 << 20, Twin: func(_ context.Context, ref device.Ref) ([]byte, error) {
		if at := slices.IndexFunc(p.docs, func(d device.Document) bool { return d.Identity.Ref() == ref }); at >= 0 {
			return p.docs[at].Twin.AppendBinary(nil)
		}
		return nil, nil
	}}
}

// Documents returns one device at a time.
func (p *fakePast) Documents(_ context.Context, _ int32, after device.Ref, _ int) ([]device.Document, error) {
	if at := slices.IndexFunc(p.docs, func(d device.Document) bool { return d.Identity.DeviceID > after.Device }); at >= 0 {
		return p.docs[at : at+1], nil
	}
	return nil, nil
}

func (p *fakePast) Open(_ context.Context, source string, f history.Filter) (*history.Snapshot, error) {
	rows := slices.DeleteFunc(slices.Clone(p.rows[source]), func(r history.Row) bool { return r.Time < f.From || r.Time >= f.To })
	return &history.Snapshot{Parts: []history.Part{part(rows)}, Warnings: p.warnings, Close: func() {}}, nil
}

type part []history.Row

func (part) Info() history.PartInfo { return history.PartInfo{} }

func (p part) Scan(_ context.Context, visit func(*history.Batch) error) error {
	var b history.Batch
	for i := range p {
		b.Append(&p[i])
	}
	return visit(&b)
}

func (p *fakePast) add(source, key string, at int, body string) {
	p.rows[source] = append(p.rows[source], history.Row{Key: []byte(key), Time: minute(at).UnixMilli(), Offset: int64(len(p.rows[source])), Body: []byte(body)})
}

func (p *fakePast) addDevice(t *testing.T, id string, created int, tags string) {
	t.Helper()
	doc := device.Document{}
	doc.Identity, doc.Twin = device.Identity{DeviceID: id, GenerationID: fmt.Sprint(minute(created).UnixMilli(), "-1")}, device.NewTwin()
	if _, err := doc.Twin.Apply(&device.TwinChange{DeviceID: id, Body: []byte(`{"tags":` + tags + `}`)}, now); err != nil {
		t.Fatal(err)
	}
	p.docs = append(p.docs, doc)
}

// expect tries a rule on the last hour. Events are written as "MINUTE STATE KEY", and each warning must
// contain its text.
func (p *fakePast) expect(t *testing.T, rule, events string, warnings ...string) (r Response) {
	t.Helper()
	w := apitest.Expect(t, p.Call("POST", "/api/v1/alarms/try", `{"from":"1h","to":"2031-01-01","rule":`+rule+`}`), 200)
	if err := json.Unmarshal(w.Body.Bytes(), &r); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range r.Events {
		got = append(got, fmt.Sprint(e.Time.Minute(), " ", e.State, " ", e.Key))
	}
	if strings.Join(got, ", ") != events || !slices.EqualFunc(r.Warnings, warnings, strings.Contains) || p.places != 0 {
		t.Errorf("%s:\ngot  %s %q, with %d places held\nwant %s %q", rule, strings.Join(got, ", "), r.Warnings, p.places, events, warnings)
	}
	return r
}

func TestARuleRunsOverThePast(t *testing.T) {
	p := newPast(t)
	p.addDevice(t, "a", -100, `{"site":"milan","limit":30}`)
	p.addDevice(t, "b", -100, `{"site":"milan","limit":40}`)
	p.addDevice(t, "c", -100, `{"site":"turin","limit":30}`)
	p.add(history.Devices, "a", -5, `{"temperature":99}`) // as in a file, the rows are sorted by device
	p.add(history.Devices, "a", 10, `{"temperature":35}`)
	p.add(history.Devices, "a", 30, `{"temperature":20}`)
	p.add(history.Devices, "b", 12, `{"temperature":20}`)
	p.add(history.Devices, "b", 58, `{"temperature":35}`)
	p.add(history.Devices, "c", 20, `{"temperature":35}`)
	p.add("sites", "", 7, `{"site":"milan","average":26}`)
	p.add("sites", "", 8, `{"average":26}`)

	r := p.expect(t, `{"when":"temperature > 30","for":"5m"}`, "15 raised a, 25 raised c, 30 cleared a")
	if r.Raised != 2 || r.Cleared != 1 || r.Active != 1 || r.Records != 5 || r.Truncated || !r.From.Equal(minute(0)) || r.To.Sub(now) > time.Millisecond {
		t.Errorf("%+v", r)
	}
	p.expect(t, `{"when":"temperature > $twin.tags.limit","devices":"tags.site = 'milan'"}`, "10 raised a, 30 cleared a", "today's twins")
	p.expect(t, `{"when":"temperature > 30","key":"$twin.tags.site"}`, "10 raised milan, 12 cleared milan, 20 raised turin, 58 raised milan", "today's twins")
	p.expect(t, `{"when":"average > 25","topic":"sites","key":"site"}`, "7 raised milan", "1 record had no valid key")
	p.expect(t, `{"when":"temprature > 30"}`, "", "did you mean temperature?")
}

func TestSilenceInThePast(t *testing.T) {
	p := newPast(t)
	p.addDevice(t, "a", -100, `{"site":"milan"}`)
	p.addDevice(t, "never", -100, `{"site":"milan"}`)
	p.addDevice(t, "new", 30, `{"site":"turin"}`)
	p.addDevice(t, "retired", -100, `{}`)
	p.docs[3].Identity.Status = device.Disabled
	p.add(history.Devices, "a", 5, "binary")
	p.add(history.Devices, "a", 50, "binary")
	p.add(history.Devices, "deleted", 6, "{}")

	p.expect(t, `{"silent":"20m"}`, "20 raised never, 25 raised a, 50 cleared a, 50 raised new")
	p.expect(t, `{"silent":"20m","devices":"tags.site = 'turin'"}`, "50 raised new", "today's twins")
	p.warnings = []warning.Coded{{Code: history.BeginsLater, Message: "the history begins later"}}
	p.expect(t, `{"silent":"40m"}`, "45 raised a, 45 raised never, 50 cleared a", "the history begins later")
}

func TestBadRequestsAreRefused(t *testing.T) {
	p := newPast(t)
	for body, want := range map[string]string{
		`{}`:                                    "when: the rule needs a condition",
		`{"rule":{"when":"AVG(t) > 1"}}`:        `"column":1`,
		`{"rule":{"when":"t"},"from":"monday"}`: "monday",
	} {
		apitest.Expect(t, p.Call("POST", "/api/v1/alarms/try", body), 400, want)
	}
}

func TestARuleIsCompiledOnlyWithAPlace(t *testing.T) {
	p := newPast(t)
	apitest.Expect(t, p.Call("POST", "/api/v1/alarms/try", `{"rule":{"when":"t >"}}`), 400)
	apitest.Expect(t, p.Call("POST", "/api/v1/alarms/try", `{"rule":{"when":"t > 1","fro":"5m"}}`), 400, "unknown field")
	if p.admitted != 1 || p.places != 0 {
		t.Errorf("%d places were taken, and %d are held", p.admitted, p.places)
	}
}
