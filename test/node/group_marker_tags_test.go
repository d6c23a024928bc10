package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/wiretest"
)

// tagReaders returns a request that stores each kind of reader, by the tag that it reads as TAG.
func tagReaders() map[string]string {
	const content = `"content":{"%sContent":{"properties.desired.wifi":"` + marker + `"}}}`
	return map[string]string{
		"key":      `PUT alarm-rules/TAG {"when":"t > 99","key":"$twin.tags.TAG"}`,
		"when":     `PUT alarm-rules/TAG {"when":"t > 99 AND $twin.Tags.TAG = 'x'"}`,
		"selector": `PUT alarm-rules/TAG {"when":"t > 99","devices":"tags.TAG = 'x'"}`,
		"customer": `PUT configurations/TAG {"targetCondition":"tags.TAG = 'x'",` + fmt.Sprintf(content, "device"),
		"line-1":   `PUT configurations/TAG {"targetCondition":"tags.TAG = 'x'",` + fmt.Sprintf(content, "device"),
		"module":   `PUT configurations/TAG {"targetCondition":"FROM devices.modules WHERE tags.TAG = 'x'",` + fmt.Sprintf(content, "module"),
		"metric":   `PUT configurations/TAG {"metrics":{"queries":{"n":"SELECT deviceId FROM devices WHERE tags.TAG = 'x'"}},` + fmt.Sprintf(content, "device"),
		"step":     `PUT pipelines/TAG {"query":"WITH s AS (SELECT * FROM devices) SELECT $twin.tags.TAG AS v INTO steps FROM s"}`,
		"mirror":   `PUT pipelines/TAG {"query":"SELECT tags.TAG AS v INTO mirrored FROM [gemello.twins]"}`,
		"route":    `PATCH routing {"routes":[{"name":"TAG","condition":"$twin.tags.TAG = 'x'","endpoints":["events"]}]}`,
		"change":   `PATCH routing {"routes":[{"name":"TAG","source":"TwinChangeEvents","condition":"$body.tags.TAG = 'x'","endpoints":["events"]}]}`,
		"enriched": `PATCH routing {"enrichments":[{"key":"TAG","value":"$twin.tags.TAG","endpoints":["events"]}]}`,
		"panel":    `PUT dashboards/TAG {"variables":[{"name":"v","values":["x"]}],"panels":[{"kind":"number","sql":"SELECT COUNT(*) AS n FROM devices WHERE $twin.tags.TAG = @v"}]}`,
		"grouped":  `PUT dashboards/TAG {"panels":[{"kind":"table","devices":"SELECT tags.TAG, COUNT() AS n FROM devices GROUP BY tags.TAG"}]}`,
		"job":      `PUT jobs/TAG {"startTime":"2999-01-01T00:00:00Z",` + twinJob("TAG", "tags.TAG = 'x'", marker)[1:],
		"ring":     `PUT campaigns/TAG {"update":"fw:2.0","where":"deviceId = 'in-2' OR tags.TAG = 'x'","stages":"100%"}`,
	}
}

func tagJob(id, tags string) string {
	return fmt.Sprintf(`jobs/%s {"type":"scheduleUpdateTwin","updateTwin":{"tags":%s}}`, id, tags)
}

func TestALimitedOperatorReachesNothingThroughTags(t *testing.T) {
	slowInParallel(t)
	r := newMarkerRig(t)
	r.addOutsiders()
	want := func(status int, role, request string) {
		t.Helper()
		got, answer := r.ask(role, request)
		if got != status && (status != http.StatusOK || got != http.StatusCreated) {
			t.Errorf("%s: %s: %d %s, want %d", role, request, got, answer, status)
		}
		if role != "admin" {
			r.wantNoMarker(role, request, answer)
		}
	}
	for tag, request := range tagReaders() {
		want(200, "admin", strings.ReplaceAll(request, "TAG", tag))
	}
	before := r.outsiderState()
	change := func(status int, tag string) {
		t.Helper()
		for _, twin := range []string{insider, insider + "/modules/m"} {
			want(status, "operator", fmt.Sprintf(`PATCH twins/%s {"tags":{%q:"x"}}`, twin, tag))
			want(status, "operator", fmt.Sprintf(`PUT twins/%s {"tags":{"site":"milan",%q:"y"}}`, twin, tag))
		}
		want(status, "operator", "PUT "+tagJob("set-"+tag, fmt.Sprintf(`{%q:"x"}`, tag)))
	}
	for tag := range tagReaders() {
		change(403, tag)
		change(403, strings.ToUpper(tag))
	}
	want(200, "admin", "POST jobs/job/cancel")
	r.Must("DELETE", "/alarm-rules/key", "")
	for _, tag := range []string{"plain", "note", "job", "key"} {
		change(200, tag)
		r.awaitJob("set-" + tag)
	}
	r.Message(insider, `{"t":20}`)
	for _, path := range []string{"twins/" + insider, "twins/" + insider + "/modules/m", "alarms", "jobs"} {
		want(200, "operator", "GET "+path)
	}
	if after := r.outsiderState(); after != before {
		t.Errorf("the other devices have changed from\n%s\nto\n%s", before, after)
	}
}

func TestWritableTagsOpenAllButTheTagsOfRights(t *testing.T) {
	r := newSiteRig(t)
	r.Must("PUT", "/alarm-rules/hot", `{"when":"t > $twin.tags.most"}`)
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.kind = 'lamp'","subscribe":["lamps/#"]}`)
	if answer := r.Must("PATCH", "/users/a-operator", `{"writableTags":["most","site","kind"]}`); !strings.Contains(answer, "the alarm rule hot reads the writable tag most") {
		t.Errorf("the user has no warning: %s", answer)
	}
	for tag, status := range map[string]int{"most": 200, "site": 403, "kind": 403, "other": 403} {
		r.want(status, `PATCH /twins/milan-1 {"tags":{"`+tag+`":1}}`)
		r.want(status, "PUT /"+tagJob(tag, `{"`+tag+`":2}`))
	}
	r.await("GET /jobs/most", `"succeededCount":2`)
}

func TestAQueryThatReadsWholeTwinsProtectsAllTags(t *testing.T) {
	r := newSiteRig(t)
	for i, c := range []struct {
		query  string
		status int
	}{
		{"SELECT * INTO o FROM [gemello.twins]", 403},
		{"WITH s AS (SELECT d AS w FROM [gemello.twins] d) SELECT w.tags.x AS v INTO o FROM s", 403},
		{"SELECT COUNT(*) AS n, MAX(EventEnqueuedUtcTime) AS newest INTO o FROM [gemello.twins] GROUP BY TumblingWindow(hour, 1)", 200},
		{"SELECT * INTO o FROM [gemello.events]", 200},
	} {
		r.Must("PUT", "/pipelines/p", fmt.Sprintf(`{"query":%q}`, c.query))
		r.want(c.status, fmt.Sprintf(`PATCH /twins/milan-1 {"tags":{"x":%d}}`, i))
		r.Must("DELETE", "/pipelines/p", "")
	}
}

func TestTheJobOfAnotherGroupProtectsTagsOnlyWhereItReaches(t *testing.T) {
	r := newSiteRig(t)
	other := r
	other.secret = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", `{"name":"other","role":"operator","devices":"deviceId = 'milan-2'"}`).Secret
	other.want(200, `PUT /jobs/j {"startTime":"2999-01-01T00:00:00Z",`+twinJob("j", "tags.due = 1", "x")[1:])
	other.want(200, `PATCH /twins/milan-2 {"tags":{"due":0}}`)
	r.want(200, `PATCH /twins/milan-1 {"tags":{"due":1}}`)
	r.want(403, `PATCH /twins/milan-2 {"tags":{"due":1}}`)
	r.want(200, "PUT /"+tagJob("own", `{"due":1}`))
	r.await("GET /jobs/own", `"succeededCount":1`, `"failedCount":1`)
}

func TestNoStoredConditionSpellsOutAHiddenGateway(t *testing.T) {
	r := newSiteRig(t)
	r.Must("PUT", "/updates/fw/2?fileName=fw.swu", "an image")
	r.want(403, `POST /campaign-plan {"where":"STARTSWITH(deviceScope, 'm')"}`)
	for _, condition := range []string{"STARTSWITH(deviceScope, 'm')", "deviceScope = 'ms-azure-iot-edge://rome-1-1'"} {
		r.want(403, "PUT /jobs/j "+twinJob("j", condition, "x"))
		r.want(403, `PUT /campaigns/c {"update":"fw:2","where":"`+condition+`"}`)
		r.want(403, `PUT /campaigns/c {"update":"fw:2","where":"*","confirm":"`+condition+`"}`)
	}
}

func TestNoRouteTakesAnEmptyLimitForNoLimit(t *testing.T) {
	r := newSiteRig(t)
	r.secret = r.createUser("admin")
	for _, value := range []string{`""`, `" "`, `null`, `[]`} {
		for _, request := range []string{
			`POST /users {"name":"u","role":"viewer","devices":%s}`, `POST /users {"name":"u","role":"operator","topics":%s}`,
			`POST /users {"name":"u","role":"operator","devices":"tags.a","writableTags":%s}`,
			`PUT /alarm-rules/r {"when":"t > 1","Devices":%s}`, `POST /alarms/try {"rule":{"when":"t > 1","devices":%s}}`,
			`POST /alarms/mute {"rule":"r","for":"1h","key":%s}`, `POST /mqtt/rules {"device":"rome-1","publish":["a"],"devices":%s}`,
			`POST /campaign-plan {"where":"*","confirm":%s}`, `PUT /jobs/j {"type":"scheduleUpdateTwin","updateTwin":{"tags":{}},"queryCondition":%s}`,
		} {
			if value == "null" && strings.HasPrefix(request, "POST /users") {
				// For a user, null is the released way to ask for no limit.
				r.want(201, fmt.Sprintf(request, value))
				r.want(204, "DELETE /users/u")
				continue
			}
			r.want(400, fmt.Sprintf(request, value))
		}
	}
}
