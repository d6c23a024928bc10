package dashboardapi

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

const milan, rome = "tags.site = 'milan'", "tags.site = 'rome'"

func (b *bench) viewerOf(name, condition string) string {
	return b.Create(users.User{Name: name, Role: users.Viewer, Devices: condition})
}

func TestOnlyUsersOfTheSameGroupShareResults(t *testing.T) {
	b := newBench(t, time.Minute)
	b.create("d", `{"audience":["everyone"],"variables":[{"name":"v","devices":"SELECT deviceId FROM devices"}],"panels":[
		{"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices WHERE deviceId = @v"}, {"kind":"table","devices":"SELECT deviceId FROM devices WHERE tags.a OR tags.b"}]}`)
	b.groups.Set(milan, "m-1", "m-2")
	mia, marco, rita := b.viewerOf("mia", milan), b.viewerOf("max", milan), b.viewerOf("rita", rome)
	ask := func(why, secret string, runs int64, texts ...string) {
		t.Helper()
		apitest.Expect(t, b.As(secret, "POST", "dashboards/d/data", "{}"), 200, texts...)
		if sql, devices := b.past.Queries.Swap(0), b.deviceQueries.Swap(0); sql != runs || devices != 2*runs {
			t.Errorf("%s: %d SQL queries and %d device queries have run", why, sql, devices)
		}
	}
	ask("an admin", apitest.Token, 1, "!tags.site")
	ask("a group", mia, 1, milan+" AND (tags.a OR tags.b)", "!rome")
	ask("the same group", marco, 0, milan)
	ask("another group", rita, 1, rome, "!milan")
	b.groups.Set(milan, "m-1", "m-2", "m-3")
	ask("a device has joined", mia, 0)
	b.groups.Set(milan, "m-1")
	ask("a device has left", mia, 1)
	apitest.Expect(t, b.As(mia, "POST", "dashboard-preview", `{"dashboard":{"panels":[{"kind":"table","devices":"SELECT * FROM devices"}]}}`), 200, milan)
	b.groups.Fail(fmt.Errorf("the members are unknown%.0w", device.ErrUnavailable))
	apitest.Expect(t, b.As(mia, "POST", "dashboards/d/data", "{}"), 503, "the members are unknown")
	if n := b.groups.Open(); n != 0 {
		t.Errorf("%d groups are still open", n)
	}
}

func TestALimitedUserSeesNoPartThatNamesAnotherDevice(t *testing.T) {
	b := newBench(t, time.Minute)
	b.fleet = []string{"m-1", "secret-1", "secret", "10", "temperature"}
	b.groups.Set(milan, "m-1")
	b.create("mixed", `{"audience":["everyone"],"variables":[
		{"name":"pick","values":["secret-1","m-1"],"default":"secret-1"},
		{"name":"found","sql":"SELECT deviceId FROM devices WHERE deviceId <> 'secret'"}],
		"panels":[
		{"id":"own","kind":"table","sql":"SELECT TOP 10 temperature FROM devices WHERE deviceId = @pick AND deviceId = @found OR deviceId = 'm-1' OR state = 'open'"},
		{"id":"list","kind":"alarms"},
		{"kind":"alarms","device":"secret"},
		{"kind":"table","title":"The load of secret-1.","sql":"SELECT a FROM devices"},
		{"kind":"table","sql":"SELECT a FROM devices WHERE deviceId IN ('m-1', 'secret')"},
		{"kind":"table","sql":"SELECT a AS [secret] FROM devices"},
		{"kind":"table","devices":"SELECT * FROM devices WHERE deviceId IN ['secret']"},
		{"kind":"table","sql":"SELECT a FROM devices","builder":{"device":"secret"}},
		{"kind":"table","sql":"SELECT a FROM results"}]}`)
	b.create("secret-1", `{"audience":["everyone"],"panels":[{"kind":"alarms"}]}`)
	mia := b.viewerOf("mia", milan)
	apitest.Expect(t, b.As(mia, "GET", "dashboards", ""), 200, `"panels":2`, "!secret")
	apitest.Expect(t, b.As(mia, "GET", "dashboards/mixed", ""), 200, `"hiddenPanels":7`, `{"name":"pick","values":["m-1"]}`, `{"name":"found"}`, "!secret")
	apitest.Expect(t, b.As(mia, "POST", "dashboards/mixed/data", "{}"), 200, `"id":"own"`, `{"id":"list"}`, "!secret", "!error")
	apitest.Expect(t, b.As(mia, "GET", "dashboards/secret-1", ""), 404)
	apitest.Expect(t, b.As(mia, "POST", "dashboards/secret-1/data", "{}"), 404)
	apitest.Expect(t, b.Call("GET", "/api/v1/dashboards/mixed", ""), 200, `"values":["secret-1","m-1"]`, "!hiddenPanels")
}
