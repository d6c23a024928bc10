package historyapi

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

// Query implements Fleet.
func (d *memoryDevices) Query(_ context.Context, q *query.Query, from query.Cursor, limit int) (page query.Page, _ error) {
	d.requests.Add(1)
	for i := from.Rows; i < len(d.docs); i++ {
		if len(page.Rows) == limit {
			page.Next = &query.Cursor{Rows: i}
			break
		}
		if twin := (&query.Twin{Document: &d.docs[i]}); q.Match(twin) {
			page.Rows = append(page.Rows, q.Row(nil, twin))
		}
	}
	return page, nil
}

func TestTheTwinsAreReadPageByPageInAnyRange(t *testing.T) {
	b := newBench(t)
	for i := range 2*twinsPerBatch + 1 {
		b.devices.docs = append(b.devices.docs, document(fmt.Sprintf("d%04d", i), `{"pace":2}`))
	}
	const total = "SELECT COUNT(DISTINCT deviceId) AS n, SUM(properties.desired.pace) AS pace FROM [$twins] WHERE status = 'enabled'"
	for _, more := range []string{"", `,"from":"start"`, `,"from":"2020-01-01","to":"2020-01-02"`, `,"by":"measured"`} {
		b.devices.requests.Store(0)
		if apitest.Expect(t, b.sql(total, more), 200, `{"n":1001,"pace":2002}`, `"warnings":[]`); b.devices.requests.Load() != 3 {
			t.Errorf("%d pages were read", b.devices.requests.Load())
		}
	}

	s, err := b.service.openTwins(users.User{}, history.Filter{From: 7, To: 7, Keys: []string{"d0003", "d0700", "missing"}})
	if err != nil {
		t.Fatal(err)
	}
	var keys []string
	err = s.Parts[0].Scan(t.Context(), func(batch *history.Batch) error {
		for i := range batch.Len {
			keys = append(keys, fmt.Sprintf("%s@%d", batch.Key[i], batch.Time[i]))
		}
		return nil
	})
	if err != nil || !slices.Equal(keys, []string{"d0003@7", "d0700@7"}) {
		t.Errorf("the keys select %v (%v)", keys, err)
	}
}

func TestTheTwinsOfALimitedUserAreThoseOfTheGroup(t *testing.T) {
	b := newBench(t)
	b.devices.docs = []device.Document{document("a", `{}`), document("hidden", `{}`)}
	b.devices.docs[0].Identity.ParentScopes = []string{"ms-azure-iot-edge://hidden-1"}
	const onlyA = "deviceId = 'a'"
	b.groups.Set(onlyA, "a")
	all := request("SELECT * FROM [$twins]", "")
	apitest.Expect(t, b.As(b.Create(users.User{Name: "mia", Role: users.Viewer, Devices: onlyA}), "POST", "sql", all), 200, `"deviceId":"a"`, "!hidden")
	apitest.Expect(t, b.As(b.CreateUser("vic", users.Viewer), "POST", "sql", all), 200, `"deviceId":"hidden"`, "hidden-1")
	apitest.WantAdminError(t, b.As(b.CreateUser("lim", users.Viewer, "*"), "POST", "sql", all), 403, "Forbidden")
}

func TestTheSourcesAreThoseThatTheUserMayQuery(t *testing.T) {
	b := newBench(t)
	for _, topic := range []string{"twins", "temp", "Devices", "gemello.events", "gemello.device-log", "gemello.settings"} {
		b.sources[topic] = nil
	}
	for _, c := range []struct {
		user users.User
		want []string
	}{
		{users.User{Role: users.Admin}, []string{history.Devices, pastsql.Twins, "gemello.events", "temp", "twins"}},
		{users.User{Role: users.Viewer, Topics: []string{"te*"}}, []string{"temp"}},
		{users.User{Role: users.Viewer, Devices: milan}, []string{history.Devices, pastsql.Twins}},
	} {
		if got, err := b.service.Sources(t.Context(), c.user); err != nil || !slices.Equal(got, c.want) {
			t.Errorf("%+v has the sources %v (%v)", c.user, got, err)
		}
		for _, name := range []string{"twins", "temp", "tempo", history.Devices, pastsql.Twins} {
			if got, err := b.service.HasTopic(t.Context(), c.user, name); err != nil || got != (slices.Contains(c.want, name) && !isBuiltIn(name)) {
				t.Errorf("%+v has the topic %s: %t (%v)", c.user, name, got, err)
			}
		}
	}
}
