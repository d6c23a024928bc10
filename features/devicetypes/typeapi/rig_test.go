package typeapi

import (
	"context"
	"fmt"
	"maps"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
	"github.com/gemello/gemello/features/devicetypes/intake"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history/historytest"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/pipeline"
)

var (
	testNow   = time.Date(2030, 1, 10, 12, 0, 0, 0, time.UTC)
	deviceIDs = []string{"a", "b", "c"}
)

// rig is an admin API with the routes of types, for a hub that has the devices in deviceIDs.
type rig struct {
	*apitest.AdminClient
	t       *testing.T
	past    memoryPast
	groups  apitest.ListedGroups
	reports []intake.Report

	forwarded    []string
	methodStatus int
	wanted       []device.Wanted
	noted        []string // the changes of fields that have reached the device log
}

func newRig(t *testing.T) *rig {
	r := &rig{t: t, methodStatus: 200}
	engine := script.NewEngine()
	t.Cleanup(engine.Close)
	store := &memorySettings{values: map[string][]byte{}}
	types := catalog.New(store, r.past.Now)
	routes := Routes(Options{
		Catalog: types,
		Engine:  engine, Fleet: r, Groups: &r.groups, Past: &r.past, Forward: r.forward,
		Reports: func(context.Context, *catalog.Entry) ([]intake.Report, []string) {
			return r.reports, []string{"node-3"}
		},
		Clock: func(context.Context, device.Ref) intake.Clock { return intake.Clock{OffsetMs: -5000, Arrival: testNow} },
		Readers: func() ([]pipeline.Definition, []alarm.Stored) {
			d := pipeline.Default()
			d.Name, d.Query = "warm", "SELECT temp INTO results FROM devices"
			return []pipeline.Definition{d}, nil
		},
	})
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{}, Groups: &r.groups,
		Resources: resourceapi.Catalog{Settings: store, Sources: []resource.Source{types.Source(), {Kind: resource.Pipeline, Right: users.ReadHub, List: listPipelines}}},
		Routes:    func(*api.Admin) []rest.Route { return routes },
	})
	if err != nil {
		t.Fatal(err)
	}
	r.AdminClient = apitest.NewAdminClient(t, admin)
	t.Cleanup(func() {
		if snapshots := r.past.reader.Snapshots.Load(); r.past.places != 0 || snapshots != 0 || r.groups.Open() != 0 {
			t.Errorf("%d places, %d snapshots and %d groups are left", r.past.places, snapshots, r.groups.Open())
		}
	})
	return r
}

func listPipelines(context.Context, users.User) ([]*resource.Resource, error) {
	reader := func(name, devices string) *resource.Resource {
		uses := resource.Uses{Reads: []resource.Link{{Ref: resource.Topic.Named(resource.Devices), Field: "temp", Devices: devices}}}
		return &resource.Resource{Ref: resource.Pipeline.Named(name), Uses: func() resource.Uses { return uses }}
	}
	return []*resource.Resource{reader("warm", ""), reader("weak", "tags.model = 'fan'")}, nil
}

// expect makes a request such as "GET /types" as the admin, and checks the response as apitest.Expect does.
func (r *rig) expect(request, body string, status int, texts ...string) *httptest.ResponseRecorder {
	r.t.Helper()
	method, path, _ := strings.Cut(request, " /")
	return apitest.Expect(r.t, r.As(apitest.Token, method, path, body), status, texts...)
}

func (r *rig) forward(_ context.Context, _ *rest.Call, by device.Audit, method string, body []byte, path ...string) ([]byte, error) {
	if by.Fields != "" {
		r.noted = append(r.noted, by.Fields)
	}
	r.forwarded = append(r.forwarded, fmt.Sprintf("%s %s %s", method, strings.Join(path, "/"), body))
	return fmt.Appendf(nil, `{"status":%d,"payload":"done"}`, r.methodStatus), nil
}

func (r *rig) Twin(_ context.Context, ref device.Ref) (device.Document, error) {
	if !slices.Contains(deviceIDs, ref.Device) {
		return device.Document{}, device.ErrNotFound
	}
	return device.Document{Twin: device.NewTwin()}, nil
}

func (r *rig) Query(_ context.Context, q *query.Query, _ query.Cursor, limit int) (page query.Page, _ error) {
	for _, id := range deviceIDs {
		row := fmt.Appendf(nil, `{"deviceId":%q}`, id)
		if q.Match(query.JSON(row)) && len(page.Rows) < limit {
			page.Rows = append(page.Rows, row)
		}
	}
	return page, nil
}

type memoryPast struct {
	pastsql.Service
	pastsql.Place
	reader historytest.Reader
	places int
}

func (p *memoryPast) Now() time.Time            { return testNow }
func (p *memoryPast) Options(bool) past.Options { return past.Options{Reader: &p.reader} }
func (p *memoryPast) Release()                  { p.places-- }

func (p *memoryPast) Admit(context.Context, users.User) (pastsql.Place, error) {
	p.places++
	return p, nil
}

type memorySettings struct {
	values  map[string][]byte
	version uint64
}

func (m *memorySettings) Version() uint64                     { return m.version }
func (m *memorySettings) NextChange() <-chan struct{}         { return nil }
func (m *memorySettings) CatchUpShared(context.Context) error { return nil }

func (m *memorySettings) Origins() map[resource.Ref]resource.Origin { return nil }

func (m *memorySettings) WithPrefix(string) (map[string][]byte, uint64) {
	return maps.Clone(m.values), m.version
}

func (m *memorySettings) Transact(ctx context.Context, change func(map[string][]byte) ([]settings.Entry, error)) error {
	entries, err := change(m.values)
	if resource.RequestOf(ctx).DryRun {
		return err
	}
	for _, e := range entries {
		if e.Value == nil {
			delete(m.values, e.Key)
		} else {
			m.values[e.Key] = e.Value
		}
		m.version++
	}
	return err
}
