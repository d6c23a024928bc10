package alarmapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/features/alarms/rules"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
	"github.com/gemello/gemello/windows"
)

// rig serves the routes with an embedded log. It is their Engine too, with a tracker that the test feeds.
type rig struct {
	*apitest.AdminClient
	log     *eventlog.Log
	rules   *rules.Registry
	tracker *tracker.Tracker
	now     time.Time
	down    error
	audited []string
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newRig(t *testing.T) *rig {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	g := &rig{now: time.Now().UTC().Truncate(time.Second), tracker: tracker.New(tracker.Options{MaxBytes: 1 << 20})}
	g.log, _ = logtest.Start(t, logtest.Options{})
	for _, topic := range []string{"gemello.settings", "gemello.device-log", alarm.DefaultEventsTopic} {
		check(t, g.log.EnsureTopics(t.Context(), eventlog.TopicSpec{Name: topic, Partitions: 1}))
	}
	shared, err := settings.Open(t.Context(), g.log, "gemello.settings")
	check(t, err)
	shared.Audit = g.audit
	now := func() time.Time { return g.now }
	g.rules = rules.New(rules.Options{
		Settings: shared, Hub: "gemello", Now: now, Ends: g.log.Stable, Sinks: func() []string { return []string{"ops"} },
		EventsTopic: func() string { return alarm.DefaultEventsTopic }, Ready: func(context.Context) error { return nil },
		Prepare: func(context.Context, alarm.Rule) (func(), error) { return func() {}, nil },
		Advise:  func(context.Context, alarm.Rule) []string { return nil },
	})
	admin, err := api.NewAdmin(api.AdminOptions{
		Token: apitest.Token, Hosts: []string{"localhost"}, HubName: "gemello", Users: &apitest.MemoryUsers{},
		Routes: func(a *api.Admin) []rest.Route {
			return Routes(Options{
				Rules: g.rules, Engine: g, Log: g.log, Topic: func() (string, bool) { return alarm.DefaultEventsTopic, true },
				Audit: g.audit, AdmitSearch: a.AdmitSearch, Now: now,
			})
		},
	})
	check(t, err)
	g.AdminClient = apitest.NewAdminClient(t, admin)
	return g
}

func (g *rig) audit(_ context.Context, changes ...device.SettingChange) error {
	for _, c := range changes {
		g.audited = append(g.audited, fmt.Sprint(c.Action, " ", c.Object, " ", !c.Failed))
	}
	return nil
}

func (g *rig) tick() windows.Tick { return windows.TickOf(g.now) }

func (g *rig) List(_ context.Context, f tracker.Filter) (tracker.Page, error) {
	return g.tracker.List(f, g.tick()), g.down
}

func (g *rig) Status(context.Context) (s engine.Status, err error) {
	for _, r := range g.tracker.Status(g.tick()) {
		s.Rules = append(s.Rules, engine.RuleStatus{RuleStatus: r})
	}
	return s, g.down
}

func (g *rig) Acknowledge(_ context.Context, rule, key, by, note string) (alarm.Alarm, error) {
	return g.tracker.Acknowledge(nil, rule, key, by, note, g.tick())
}

func (g *rig) AcknowledgeAll(_ context.Context, rule, by, note string) (int, error) {
	n, _, err := g.tracker.AcknowledgeAll(nil, rule, by, note, g.tick())
	return n, err
}

func (g *rig) Clear(_ context.Context, c tracker.Clearing) (alarm.Alarm, error) {
	return g.tracker.Clear(nil, c, g.tick())
}

func (g *rig) Mute(_ context.Context, rule, key string, d time.Duration) (until time.Time, err error) {
	if d > 0 {
		until = g.now.Add(d)
	}
	return until, g.tracker.Mute(rule, key, g.tick()+windows.Ticks(d), g.tick())
}

func (g *rig) Sync(context.Context) error {
	for _, r := range g.rules.List() {
		g.tracker.SetRule(r, g.tick())
	}
	return g.down
}

func (g *rig) raise(rule string, keys ...string) {
	for _, key := range keys {
		g.tracker.Observe(g.tracker.Rule(rule), &tracker.Observation{
			Key: key, DeviceID: key, Arrival: g.tick(), Time: g.tick(), When: tracker.True, Clear: tracker.False, Values: func() []byte { return []byte(`{"x":2}`) },
		})
	}
}

func (g *rig) want(status int, method, path, body string, texts ...string) *httptest.ResponseRecorder {
	g.T.Helper()
	return apitest.Expect(g.T, g.Call(method, "/api/v1/"+path, body), status, texts...)
}

func get[T any](g *rig, path string) (v T) {
	g.T.Helper()
	check(g.T, json.Unmarshal(g.want(200, "GET", path, "").Body.Bytes(), &v))
	return v
}

func TestRulesAndAlarms(t *testing.T) {
	g := newRig(t)
	g.want(200, "GET", "alarm-rules", "", `{"rules":[],"topic":"alarm-events","sinks":["ops"]}`)
	g.want(200, "PUT", "alarm-rules/hot?dryRun=true", `{"when":"x > 1"}`, `"result":"created"`)
	g.want(404, "GET", "alarm-rules/hot", "")
	g.want(200, "PUT", "alarm-rules/hot", `{"when":"x > 1","severity":"major"}`, `"result":"created"`)
	g.want(200, "PUT", "alarm-rules/hot?mute=1h", `{"when":"x > 1","severity":"major"}`, `"result":"unchanged"`, `"mutedUntil"`)
	g.want(200, "POST", "alarms/mute", `{"rule":"hot","for":"0s"}`, `{}`)
	g.raise("hot", "d1", "d10", "d2")

	var keys []string
	for page := (Page{}); page.Alarms == nil || page.Next != ""; {
		page = get[Page](g, "alarms?limit=2&after="+page.Next)
		for _, a := range page.Alarms {
			keys = append(keys, a.Key)
		}
	}
	if !slices.Equal(keys, []string{"d1", "d10", "d2"}) {
		t.Errorf("the pages have %v", keys)
	}
	g.want(200, "POST", "alarms/acknowledge", `{"rule":"hot","key":"d1","note":"coming"}`, `"acknowledgedBy":"admin"`, `"note":"coming"`)
	g.want(404, "POST", "alarms/acknowledge", `{"rule":"hot","key":"d3"}`, "no active alarm")
	g.want(200, "POST", "alarms/mute", `{"rule":"hot","key":"d2","for":"2h"}`, `"mutedUntil"`)
	for query, want := range map[string]int{"key=d1": 2, "exactKey=d1": 1, "device=d1&device=d2": 2, "acknowledged=false": 2, "severity=minor": 0, "rule=cold": 0} {
		if page := get[Page](g, "alarms?"+query); page.Total != want || len(page.Alarms) != want {
			t.Errorf("%s: %+v, want %d alarms", query, page, want)
		}
	}
	g.want(200, "GET", "alarms/summary", "", `{"active":3,"unacknowledged":2,"muted":1,"flapping":0,"bySeverity":{"major":3}}`)
	g.want(200, "POST", "alarms/acknowledge", `{"rule":"hot","all":true}`, `{"acknowledged":2}`)
	g.want(200, "GET", "alarm-rules/hot", "", `"active":3,"unacknowledged":0`)

	g.down = engine.ErrUnavailable
	g.want(503, "GET", "alarms", "")
	g.want(200, "GET", "alarm-rules", "", `"when":"x > 1"`, "the alarms are unavailable")
	g.want(200, "GET", "alarms/summary", "", "the alarms are unavailable")
	g.want(200, "PUT", "alarm-rules/hot", `{"when":"x > 2","severity":"major"}`, `"changes":[{"option":"when","from":"x > 1","to":"x > 2"}]`, "does not evaluate it yet")
	g.want(204, "DELETE", "alarm-rules/hot", "")
	want := []string{
		"put alarm-rules/hot true", "mute alarms/hot true", "unmute alarms/hot true", "acknowledge alarms/hot/d1 true", "acknowledge alarms/hot/d3 true",
		"acknowledge alarms/hot/d3 false", "mute alarms/hot/d2 true", "acknowledge alarms/hot true", "put alarm-rules/hot true", "delete alarm-rules/hot true",
	}
	if !slices.Equal(g.audited, want) {
		t.Errorf("audited %q\nwant    %q", g.audited, want)
	}
}

func TestWrongRequests(t *testing.T) {
	g := newRig(t)
	g.want(200, "PUT", "alarm-rules/hot", `{"when":"x > 1"}`)
	for _, c := range []struct {
		status             int
		method, path, body string
		text               string
	}{
		{400, "PUT", "alarm-rules/a", `{"when":"x > 1","notfy":["ops"]}`, "unknown field"},
		{400, "PUT", "alarm-rules/a", `{"when":"x > 1","name":"b"}`, "but the path names"},
		{400, "PUT", "alarm-rules/a", `{"when":"x > 1","for":5}`, "cannot be a JSON number"},
		{400, "PUT", "alarm-rules/a", `{"when":"x >"}`, "when: line 1"},
		{400, "PUT", "alarm-rules/a?dryRun=yes", `{"when":"x > 1"}`, "true or false"},
		{400, "PUT", "alarm-rules/a?mute=soon", `{"when":"x > 1"}`, "such as 30m"},
		{413, "PUT", "alarm-rules/a", strings.Repeat(" ", maxBody+1), "limit"},
		{404, "DELETE", "alarm-rules/hott", "", "did you mean hot?"},
		{400, "GET", "alarms?severity=bad", "", "critical, major"},
		{400, "GET", "alarms?after=x", "", "previous page"},
		{400, "GET", "alarms/events?from=1h&to=2h", "", "swap"},
		{400, "GET", "alarms/events?from=then", "", "such as 1h"},
		{400, "POST", "alarms/acknowledge", `{"rule":"hot"}`, "either the key"},
		{400, "POST", "alarms/acknowledge", `{"rule":"hot","key":"d","note":"` + strings.Repeat("x", 1025) + `"}`, "limit is 1024"},
		{400, "POST", "alarms/mute", `{"rule":"hot","device":"d","for":"1h"}`, "unknown field"},
		{400, "POST", "alarms/mute", `{"rule":"hot","for":"400d"}`, "up to 365d"},
		{400, "POST", "alarms/mute", `{"rule":"hot"}`, "for: "},
		{404, "POST", "alarms/mute", `{"rule":"cold","for":"1h"}`, "does not exist"},
	} {
		g.want(c.status, c.method, c.path, c.body, c.text)
	}
	if len(g.audited) != 1 {
		t.Errorf("audited %q", g.audited)
	}
}

func TestAViewerWithTopicsNeedsTheTopicOfAlarmEvents(t *testing.T) {
	g := newRig(t)
	for pattern, status := range map[string]int{"alarm-*": 200, "temp*": 403} {
		secret := g.CreateUser(fmt.Sprint("u", status), users.Viewer, pattern)
		for _, path := range []string{"alarms", "alarms/summary", "alarms/events", "alarms/topic"} {
			apitest.Expect(t, g.As(secret, "GET", path, ""), status)
		}
		apitest.Expect(t, g.As(secret, "GET", "alarm-rules", ""), 403)
		if listed := strings.Contains(g.As(secret, "GET", "session", "").Body.String(), `"list_alarms"`); listed != (status == 200) {
			t.Errorf("%s: the session lists list_alarms: %v", pattern, listed)
		}
	}
}

func TestEventsAreTheNewestThatMatch(t *testing.T) {
	g := newRig(t)
	g.want(200, "GET", "alarms/events", "", `{"events":[],"truncated":false}`)
	const rows = 3000 // one each minute, in several stretches
	records := []eventlog.Record{{Topic: alarm.DefaultEventsTopic, Value: []byte("not a row")}}
	for age := rows; age > 0; age-- {
		key, at := []string{"a", "ab", `<"é">`}[age%3], g.now.Add(-time.Duration(age)*time.Minute)
		value, err := json.Marshal(alarm.Event{Rule: fmt.Sprint("r", age%2), Key: key, DeviceID: &key, Time: at, Since: at, State: alarm.Raised, Severity: alarm.Info, Values: []byte("{}")})
		check(t, err)
		records = append(records, eventlog.Record{Topic: alarm.DefaultEventsTopic, Value: value})
	}
	term, err := g.log.NewTerm(t.Context(), "test", eventlog.TermOptions{})
	check(t, err)
	defer term.Close()
	check(t, term.Commit(t.Context(), records))
	for query, want := range map[string]struct {
		count, newest int
		truncated     bool
	}{
		"":                            {200, 1, true},
		"limit=5000":                  {24 * 60, 1, false},
		"from=start&limit=3000":       {rows, 1, false},
		"from=start&key=a&limit=5000": {rows / 3, 3, false},
		"from=1h&rule=r0&device=ab":   {10, 4, false},
		"from=1h&device=a&device=ab":  {40, 1, false},
		"from=1h&key=%3C%22é%22%3E":   {20, 2, false},
		"to=2990m":                    {10, 2991, false},
	} {
		got := get[Events](g, "alarms/events?"+query)
		if len(got.Events) != want.count || got.Truncated != want.truncated || g.now.Sub(got.Events[0].Time) != time.Duration(want.newest)*time.Minute {
			t.Errorf("%s: %d events, truncated %v, beginning with %+v; want %+v", query, len(got.Events), got.Truncated, got.Events[:min(1, len(got.Events))], want)
		}
	}
}

func TestASearchSaysThatEventsHaveExpired(t *testing.T) {
	g := newRig(t)
	term, err := g.log.NewTerm(t.Context(), "test", eventlog.TermOptions{})
	check(t, err)
	defer term.Close()
	for range 2 { // each row is followed by a transaction marker
		check(t, term.Commit(t.Context(), []eventlog.Record{{Topic: alarm.DefaultEventsTopic, Value: []byte("{}")}}))
	}
	for start := range int64(4) {
		check(t, g.log.DeleteRecords(t.Context(), alarm.DefaultEventsTopic, 0, start))
		for _, from := range []string{"start", "2020-01-01"} {
			if got := get[Events](g, "alarms/events?from="+from); got.Expired != (start > 0) {
				t.Errorf("from %s in a topic that begins at offset %d, the answer is %+v", from, start, got)
			}
		}
		if start < 3 && get[Events](g, "alarms/events?from=2200-01-01").Expired {
			t.Errorf("in a topic that begins at offset %d, a range after the oldest row counts as expired", start)
		}
	}
}
