package historyapi

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/history"
)

const milan = "tags.site = 'milan'"

// limitedBench has the devices a and b in a group, and returns the secret of a viewer of that group.
func limitedBench(t *testing.T, before func(context.Context) error, topics ...string) (*bench, string) {
	b := newBench(t, memoryPart{before: before, rows: []history.Row{
		message("a", 40, `{"t":1}`), message("hidden", 30, `{"t":99,"hiddenField":1}`), message("hidden", 25, `hidden text`), message("b", 20, `{"t":2}`),
	}})
	b.devices.docs = []device.Document{document("a", `{"pace":5}`), document("hidden", `{"pace":"hidden"}`)}
	b.groups.Set(milan, "b", "a")
	return b, b.Create(users.User{Name: "mia", Role: users.Viewer, Devices: milan, Topics: topics})
}

func TestAQueryReadsOnlyTheDevicesOfTheGroup(t *testing.T) {
	b, secret := limitedBench(t, nil)
	for _, c := range []struct {
		query, want string
		keys        []string
	}{
		{"SELECT COUNT(*) AS n, MAX(t) AS t FROM devices", `{"n":2,"t":2}`, []string{"a", "b"}},
		{"SELECT * FROM DEVICES", `"rowsScanned":2`, []string{"a", "b"}},
		{"SELECT t FROM [devices] WHERE deviceId = 'a' OR 1 = 1", `"rowsScanned":2`, []string{"a", "b"}},
		{"SELECT t FROM devices WHERE deviceId IN ('a', 'hidden')", `"rowsScanned":1`, []string{"a"}},
		{"SELECT t FROM devices WHERE deviceId = 'hidden'", `"rowsScanned":0`, []string{}},
		{"SELECT t FROM devices WHERE deviceId = 'a' UNION SELECT t FROM devices WHERE t > 50", `"rowsScanned":2`, []string{"a", "b"}},
		{"SELECT x.t, y.t AS u FROM devices x JOIN devices y ON DATEDIFF(minute, x, y) BETWEEN 0 AND 5", `{"t":1,"u":2}`, []string{"a", "b"}},
		{"SELECT $twin.properties.desired.pace AS pace FROM devices", `{"pace":5}`, []string{"a", "b"}},
	} {
		apitest.Expect(t, b.As(secret, "POST", "sql", request(c.query, "")), 200, c.want, "!hidden", "!:99", "!badRecords")
		if keys := *b.keys.Load(); keys == nil || !slices.Equal(keys, c.keys) {
			t.Errorf("%s reads the keys %#v, want %v", c.query, keys, c.keys)
		}
	}
	b.groups.Set(milan)
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT * FROM devices", "")), 200, `"rowsScanned":0`)
	b.groups.Fail(fmt.Errorf("the members are unknown%.0w", device.ErrUnavailable))
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT * FROM devices", "")), 503, "the members are unknown")
}

func TestALimitedUserQueriesOnlyTheTopicsOfThePatterns(t *testing.T) {
	b, secret := limitedBench(t, nil, "*", "gemello.*", "pages")
	without := b.Create(users.User{Name: "max", Role: users.Operator, Devices: milan})
	for topic, status := range map[string]int{"results": 200, "pages": 403, "gemello.events": 403, "gemello.twins": 403, "gemello.late": 403, "gemello.dead-letter": 403, "gemello.device-log": 403} {
		b.sources[topic] = []memoryPart{{rows: []history.Row{message("k", 1, `{}`)}}}
		apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT * FROM ["+topic+"]", "")), status)
		apitest.Expect(t, b.As(without, "POST", "sql", request("SELECT * FROM ["+topic+"]", "")), 403)
	}
}

func TestTheHistoryOfAnotherDeviceDoesNotExist(t *testing.T) {
	b, secret := limitedBench(t, nil)
	for _, route := range []string{"history", "history/chart"} {
		apitest.Expect(t, b.As(secret, "GET", "devices/a/"+route, ""), 200, `1}`)
		apitest.WantAdminError(t, b.As(secret, "GET", "devices/hidden/"+route, ""), 404, "DeviceNotFound")
	}
}

func TestAQueryEndsWhenOneOfItsDevicesLeaves(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	var b *bench
	b, secret := limitedBench(t, func(ctx context.Context) error {
		b.groups.Set(milan, "a")
		<-ctx.Done()
		return ctx.Err()
	})
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT * FROM devices", "")), 503, "has left your group")
	b.groups.Set(milan, "a", "b")
	_, frames, err := b.serve()(t.Context(), secret, "POST", "sql", request("SELECT * FROM devices", `,"format":"jsonl"`), export.FramesType)
	if err != nil || !bytes.Contains(frames, []byte("has left your group")) {
		t.Errorf("a client with frames got %q and %v", frames, err)
	}
}

func TestAQueryBeginsAtTheCreationOfEachDevice(t *testing.T) {
	rows := []history.Row{message("a", 50, `{"t":100}`), message("b", 45, `{"t":1}`), message("a", 40, `{"t":100}`), message("a", 30, `{"t":2}`), message("b", 20, `{"t":4}`)}
	b := newBench(t, memoryPart{rows: rows})
	b.groups.Created = map[string]time.Time{"a": time.UnixMilli(rows[3].Time)}
	b.groups.Set(milan, "a", "b")
	secret := b.Create(users.User{Name: "mia", Role: users.Viewer, Devices: milan})
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT SUM(t) AS t FROM devices", "")), 200, `{"t":7}`, `"rowsScanned":3`)
	apitest.Expect(t, b.As(secret, "POST", "sql", request("SELECT COUNT(*) AS n FROM devices", "")), 200, `{"n":3}`)
}
