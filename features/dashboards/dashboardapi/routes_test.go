package dashboardapi

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

func TestAnETagPreventsALostEdit(t *testing.T) {
	const path, first, second = "/api/v1/dashboards/d", `{"panels":[{"kind":"alarms"}]}`, `{"title":"New","panels":[]}`
	b := newBench(t, time.Minute)
	created := apitest.Expect(t, b.Call("PUT", path, first, "If-None-Match", "*"), 201, `"id":"alarms"`, `"width":6`, `"range":"1h"`)
	etag := apitest.Header(created, "ETag")
	apitest.Expect(t, b.Call("PUT", path, second, "If-None-Match", "*"), 412, "already exists")
	apitest.Expect(t, b.Call("PUT", path, created.Body.String(), "If-Match", etag), 200, etag)
	apitest.Expect(t, b.Call("PUT", path, second, "If-Match", etag), 200, "!"+etag)
	apitest.Expect(t, b.Call("PUT", path, first, "If-Match", etag), 412, "was changed")
	apitest.Expect(t, b.Call("DELETE", path, "", "If-Match", etag), 412)
	apitest.Expect(t, b.Call("GET", "/api/v1/dashboards", ""), 200, `"title":"New"`)
	apitest.Expect(t, b.Call("DELETE", path, ""), 204)
	apitest.Expect(t, b.Call("PUT", path, first, "If-Match", etag), 412, "was deleted")
	apitest.Expect(t, b.Call("GET", path, ""), 404)
	apitest.Expect(t, b.Call("DELETE", path, ""), 404)
	apitest.Expect(t, b.Call("POST", path+"/data", "{}"), 404)
	var trail []string
	for _, c := range b.settings.Audited {
		trail = append(trail, c.Action+" "+c.Object)
	}
	if got := strings.Join(trail, ", "); got != "create dashboards/d, change dashboards/d, delete dashboards/d" {
		t.Errorf("the audit trail is %s", got)
	}
}

func TestBadRequestsAreRefused(t *testing.T) {
	b := newBench(t, time.Minute)
	apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/d", `{"panels":[{"title":"T","kind":"bar","sql":"SELECT a\nFROM"}]}`), 400, `panel \"T\": sql`, `"line":2`)
	apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/d", `{"name":"e","panels":[]}`), 400, "same name")
	apitest.Expect(t, b.Call("PUT", "/api/v1/dashboards/a%20b", `{"panels":[]}`), 400, "letters")
	b.create("d", `{"variables":[{"name":"v"}],"panels":[]}`)
	for _, request := range []string{`{"from":"noon"}`, `{"from":"1h","to":"2h"}`, `{"variables":{"v":[1]}}`, `{"variables":{"v":1e30}}`, `{"variables":{"v":"` + strings.Repeat("x", 300) + `"}}`} {
		apitest.WantAdminError(t, b.Call("POST", "/api/v1/dashboards/d/data", request), 400, "ArgumentInvalid")
	}
}

func TestAViewerLearnsNothingAboutOtherPanels(t *testing.T) {
	b := newBench(t, time.Minute)
	b.past.Add("open", "", time.Second, `{"site":"rome"}`)
	b.past.Add("secret", "", time.Second, `{"site":"secret-site"}`)
	const dashboard = `{"audience":["everyone"],"variables":[
		{"name":"site","sql":"SELECT site FROM secret"}, {"name":"own","sql":"SELECT site FROM open"}, {"name":"secretVariable","values":["secret-value"]}],
		"panels":[
		{"id":"mine","kind":"table","sql":"SELECT site FROM open WHERE site = @site AND site = @own"},
		{"id":"secret1","kind":"table","sql":"SELECT site FROM secret WHERE site = @secretVariable"},
		{"id":"secret2","kind":"table","sql":"SELECT site FROM open UNION SELECT site FROM secret"},
		{"id":"secret3","kind":"table","sql":"SELECT site FROM devices"},
		{"id":"secret4","kind":"table","devices":"SELECT deviceId FROM devices"},
		{"id":"alarms","kind":"alarms"}]}`
	b.create("mixed", dashboard)
	b.create("secrets", `{"audience":["everyone"],"panels":[{"kind":"table","sql":"SELECT site FROM secret"}]}`)
	limited, viewer := b.CreateUser("lim", users.Viewer, "open"), b.CreateUser("vic", users.Viewer)

	// The results that others have computed must not reach the limited viewer either.
	apitest.Expect(t, b.As(viewer, "POST", "dashboards/mixed/data", "{}"), 200, "secret-site", "secret4", "alarms")
	apitest.Expect(t, b.As(limited, "GET", "dashboards", ""), 200, `"panels":1`, "!secret")
	apitest.Expect(t, b.As(limited, "GET", "dashboards/mixed", ""), 200, `"hiddenPanels":5`, `{"name":"site"}`, "!secret", "!alarms")
	apitest.Expect(t, b.As(limited, "POST", "dashboards/mixed/data", `{"variables":{"secretVariable":1e30}}`), 200, `"rows":[{"site":"rome"}]`, `"choices":["rome"]`, "!secret", "!alarms")
	apitest.Expect(t, b.As(limited, "GET", "dashboards/secrets", ""), 404)
	apitest.Expect(t, b.As(limited, "POST", "dashboards/secrets/data", "{}"), 404)
	apitest.Expect(t, b.As(limited, "POST", "dashboard-preview", `{"dashboard":`+dashboard+`}`), 200, `"rows":[{"site":"rome"}]`, "Forbidden", "!secret-site")
	apitest.Expect(t, b.As(b.CreateUser("duty", users.Viewer, "alarm-*"), "POST", "dashboards/mixed/data", "{}"), 200, `"variables":[],"panels":[{"id":"alarms"}]`)
	if n := b.deviceQueries.Load(); n != 1 {
		t.Errorf("%d device queries have run", n)
	}
}

func TestTwentyViewersCostTheQueriesOfOne(t *testing.T) {
	b := newBench(t, time.Minute)
	b.past.Add("devices", "a", time.Second, `{"v":1}`)
	b.past.Add("quiet", "", time.Second, `{"v":1}`)
	b.create("d", `{"panels":[
		{"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices"}, {"kind":"number","sql":"SELECT COUNT(*) AS n FROM quiet"},
		{"kind":"table","devices":"SELECT deviceId FROM devices"}, {"kind":"bar","sql":"SELECT v FROM missing"}]}`)
	secrets := []string{b.CreateUser("vic", users.Viewer), b.CreateUser("otto", users.Operator)}
	var pages [20]data
	for round, wantSent := range []string{"xxxx", "----", "x---", "-x--"} {
		for i := range pages {
			pages[i] = b.data(secrets[i%2], "d", pages[i].known())
			sent := ""
			for _, p := range pages[i].Panels {
				sent += map[bool]string{true: "x", false: "-"}[p.Result != nil]
			}
			if sent != wantSent || pages[i].RefreshMs != pages[0].RefreshMs {
				t.Fatalf("round %d, page %d: %+v", round, i, pages[i])
			}
		}
		if sql, devices := b.past.Queries.Swap(0), b.deviceQueries.Swap(0); sql != 3 || devices != 1 {
			t.Errorf("round %d has run %d SQL queries and %d device queries", round, sql, devices)
		}
		if round > 0 { // the second panel gets the same result that the first panel already has
			b.past.Add([]string{"quiet", "devices"}[round%2], "a", 0, `{"v":1}`)
		}
		b.past.Advance(time.Duration(pages[0].RefreshMs) * time.Millisecond)
	}
}

func TestVariablesAreValues(t *testing.T) {
	b := newBench(t, time.Minute)
	const hostile = "x' OR 1=1 --"
	for _, body := range []string{`{"site":"rome","floor":2}`, `{"site":"` + hostile + `","floor":10}`, `{"floor":-1.5}`, `{"site":"rome","floor":10}`} {
		b.past.Add("t", "", 30*time.Minute, body)
	}
	b.create("d", `{"variables":[{"name":"site"},{"name":"floor","sql":"SELECT floor FROM t"},{"name":"top","required":true,"values":[9,1]}],"panels":[
		{"kind":"number","sql":"SELECT COUNT(*) AS n FROM t WHERE site = @site AND @floor = floor"},
		{"kind":"table","devices":"SELECT deviceId FROM devices WHERE tags.floor = @floor"},
		{"kind":"table","sql":"SELECT TOP @top floor FROM t"}]}`)
	for variables, want := range map[string]int{
		`{}`: 4, `{"site":null,"old":1}`: 4, `{"site":"rome"}`: 2, `{"site":"` + hostile + `"}`: 1, `{"site":"' OR ''='"}`: 0, `{"site":""}`: 0,
		`{"site":"<nil>"}`: 0, `{"floor":10}`: 2, `{"floor":"-1.5"}`: 1, `{"site":"rome","floor":"10"}`: 1,
	} {
		if d := b.data(apitest.Token, "d", `{"variables":`+variables+`}`); !strings.Contains(string(d.Panels[0].Result), fmt.Sprintf(`[{"n":%d}]`, want)) {
			t.Errorf("%s: want %d in %s", variables, want, d.Panels[0].Result)
		}
	}
	d := b.data(apitest.Token, "d", `{"variables":{"floor":"2","top":"1"}}`)
	if got := string(rest.Marshal(d)); !strings.Contains(got, `"choices":[-1.5,2,10]`) || !strings.Contains(got, "tags.floor = 2") || !strings.Contains(got, `"rows":[{"floor":2}]`) {
		t.Errorf("numbers from a link give %s", got)
	}
	if d := b.data(apitest.Token, "d", `{"variables":{"top":null},"from":"10m"}`); d.Variables[2].Value != 9.0 || !strings.Contains(string(d.Panels[0].Result), `{"n":0}`) {
		t.Errorf("a required variable and a shorter range give %s", rest.Marshal(d))
	}
}

func TestATypedNumberIsANumberIfTheDefaultIsOne(t *testing.T) {
	b := newBench(t, time.Minute)
	b.create("d", `{"variables":[{"name":"limit","default":25,"required":true},{"name":"text"},{"name":"id","values":["7",8]}],"panels":[]}`)
	if v := b.data(apitest.Token, "d", `{"variables":{"limit":"30.5","text":"30","id":"7"}}`).Variables; v[0].Value != 30.5 || v[1].Value != "30" || v[2].Value != "7" {
		t.Errorf("the variables are %+v", v)
	}
}

func TestAPreviewReportsEachErrorInItsPanel(t *testing.T) {
	b := newBench(t, time.Minute)
	apitest.Expect(t, b.Call("POST", "/api/v1/dashboard-preview", `{"dashboard":{"variables":[{"name":"v","required":true}],"panels":[
		{"kind":"bar","sql":"SELECT"}, {"kind":"bar","sql":"SELECT a FROM devices WHERE a > @v"}, {"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices"}]}}`),
		200, `"line":1,"column":7`, "the variable v has no value", `"rows":[{"n":0}]`)
}

func TestARunningQueryDoesNotHoldBackTheResponse(t *testing.T) {
	b := newBench(t, time.Millisecond)
	b.hold = make(chan struct{})
	b.create("d", `{"variables":[{"name":"v","required":true,"devices":"SELECT deviceId FROM devices"}],"panels":[{"kind":"table","sql":"SELECT @v AS v, COUNT(*) AS n FROM devices"}]}`)
	d := b.data(apitest.Token, "d", "{}")
	if p := d.Panels[0]; d.RefreshMs != 0 || !p.Running || p.Version != "" {
		t.Errorf("while the choices are listed: %+v", d)
	}
	for close(b.hold); d.RefreshMs == 0; {
		d = b.data(apitest.Token, "d", "{}")
	}
	if !strings.Contains(string(d.Panels[0].Result), `"v":"SELECT deviceId`) {
		t.Errorf("afterwards: %s", rest.Marshal(d))
	}
}

func TestAPanelRecoversSoonAfterTheLogHasStalled(t *testing.T) {
	b := newBench(t, time.Minute)
	b.past.Add("devices", "a", time.Second, `{"v":1}`)
	b.create("d", `{"panels":[{"kind":"table","sql":"SELECT v FROM devices"},{"kind":"table","devices":"SELECT deviceId FROM devices"}]}`)
	expect := func(want ...string) {
		t.Helper()
		apitest.Expect(t, b.Call("POST", "/api/v1/dashboards/d/data", "{}"), 200, want...)
	}
	expect(`"rows":[{"v":1}]`)
	b.logIsDown.Store(true)
	expect(`"rows":[{"v":1}]`) // not due yet
	b.past.Advance(10 * time.Second)
	expect("the log is down", `!"rows"`)
	b.logIsDown.Store(false)
	b.past.Advance(10 * time.Second)
	expect(`"rows":[{"v":1}]`)
}
