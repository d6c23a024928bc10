package node

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// scopeRig is a hub with an operator for the site milan. The gateway gw and its child own are in milan. The
// gateway rome-gw is elsewhere, but its child stray is in milan, too.
type scopeRig struct {
	*wiretest.Node
	t      *testing.T
	secret string
	scopes map[string]string
}

func newScopeRig(t *testing.T) *scopeRig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := &scopeRig{Node: startNode(t, features.All(features.Options{})), t: t, scopes: map[string]string{}}
	for _, id := range []string{"gw", "rome-gw"} {
		r.scopes[id] = wiretest.AnswerOf[struct{ DeviceScope string }](r.Node, "PUT", "/devices/"+id, `{"capabilities":{"iotEdge":true}}`).DeviceScope
	}
	for id, parent := range map[string]string{"own": "gw", "rome-child": "gw", "stray": "rome-gw"} {
		r.Must("PUT", "/devices/"+id, fmt.Sprintf(`{"deviceScope":%q}`, r.scopes[parent]))
		r.Must("PUT", "/devices/"+id+"/modules/m", "{}")
	}
	r.move("milan", "gw", "own", "stray")
	r.move("rome", "rome-gw", "rome-child")
	r.Must("PATCH", "/twins/rome-child/modules/m", `{"tags":{"site":"milan"}}`)
	r.secret = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", `{"name":"ops","role":"operator","devices":"tags.site = 'milan'"}`).Secret
	return r
}

func (r *scopeRig) move(site string, ids ...string) {
	for _, id := range ids {
		r.Must("PATCH", "/twins/"+id, fmt.Sprintf(`{"tags":{"site":%q}}`, site))
	}
}

// want makes a request as the operator. No answer may name a device in rome, unless the request does.
func (r *scopeRig) want(status int, method, path, body, part string, headers ...string) string {
	r.t.Helper()
	got, answer := r.Do(method, r.Info.Admin+"/api/v1"+path, body, append(headers, "Authorization", "Bearer "+r.secret)...)
	if got != status || !strings.Contains(answer, part) || strings.Contains(answer, "rome-") && !strings.Contains(path, "rome-") {
		r.t.Errorf("%s %s %s: %d %s, want %d with %s", method, path, body, got, answer, status, part)
	}
	return answer
}

func queryBody(text string) string { return fmt.Sprintf(`{"query":%q}`, text) }

func TestALimitedUserReadsNothingAboutOtherDevices(t *testing.T) {
	t.Parallel()
	r := newScopeRig(t)
	r.want(200, "GET", "/devices?limit=2", "", `"next":"own"`)
	r.want(200, "GET", "/devices?after=own", "", `"deviceId":"stray"`)
	r.want(200, "GET", "/statistics", "", `"devices":3`)
	r.want(200, "GET", "/status", "", `"total":3`)
	r.want(200, "GET", "/twins/own", "", r.scopes["gw"])
	for _, path := range []string{"/devices/stray", "/twins/stray", "/twins/stray?version=3"} {
		r.want(200, "GET", path, "", `"deviceScope":"","parentScopes":[]`)
	}
	r.want(404, "GET", "/twins/rome-gw", "", "")
	r.Must("PUT", "/jobs/rome-job", `{"type":"scheduleUpdateTwin","queryCondition":"*","updateTwin":{"tags":{"done":true}}}`)
	hubtest.Eventually(t, "the job", func() bool { return strings.Contains(r.Must("GET", "/twins/own", ""), "done") })
	r.want(200, "GET", "/devices/own/events", "", "milan")
	r.want(200, "GET", "/twins/own/history", "", "milan")
	r.want(200, "POST", "/query", queryBody("SELECT * FROM devices.jobs"), "[]")
	const count = "SELECT COUNT() AS n FROM devices"
	for text, want := range map[string]string{
		"SELECT * FROM devices": `"deviceScope":"","parentScopes":[]`,
		"SELECT deviceId AS x, deviceScope AS X, parentScopes[0] AS p, parentScopes FROM devices": `{"x":"stray","X":"","parentScopes":[]}`,
		count + " WHERE tags.site = 'rome' OR true":                                               `"n":3`,
		count + ".modules WHERE moduleId = 'm'":                                                   `"n":2`,
		count + " WHERE deviceScope = '" + r.scopes["gw"] + "'":                                   `"n":2`,
		count + " WHERE deviceScope = '" + r.scopes["rome-gw"] + "'":                              `"n":0`,
		count + " WHERE NOT ARRAY_CONTAINS(parentScopes, '" + r.scopes["rome-gw"] + "')":          `"n":3`,
		"SELECT TOP 1 deviceId FROM devices ORDER BY tags.site DESC":                              `gw`,
	} {
		r.want(200, "POST", "/query", queryBody(text), want)
	}
	for _, text := range []string{
		count + " WHERE CONTAINS(deviceScope, 'r')", count + " WHERE IS_DEFINED(parentScopes[0])", count + " WHERE deviceScope > 'n'",
		count + " GROUP BY deviceScope", "SELECT MAX(deviceScope) FROM devices", "SELECT TOP 1 deviceScope AS s FROM devices ORDER BY s",
	} {
		r.want(403, "POST", "/query", queryBody(text), "whole scope")
	}
	r.want(200, "POST", "/conditions/check", `{"kind":"target","condition":"tags.site = 'rome'"}`, "matches no device")
	r.want(403, "POST", "/conditions/check", `{"kind":"route","condition":"true"}`, "")

	// An earlier device with the same ID was not in the group.
	r.Must("PUT", "/devices/again", "{}")
	r.move("rome-north", "again")
	r.Must("DELETE", "/devices/again", "")
	r.Must("PUT", "/devices/again", "{}")
	r.move("milan", "again")
	r.want(200, "GET", "/twins/again/history", "", "milan")
	r.want(200, "GET", "/devices/again/events", "", "milan")
}

func TestALimitedOperatorCannotChangeWhatGrantsRights(t *testing.T) {
	t.Parallel()
	r := newScopeRig(t)
	r.Must("POST", "/users", `{"name":"other","role":"viewer","devices":"tags.line.number = 2"}`)
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.kind = 'lamp'","subscribe":["lamps/#"]}`)
	for _, tags := range []string{`{"site":"x"}`, `{"Site":"milan"}`, `null`, `{"line":{"number":2}}`, `{"kind":"lamp"}`} {
		r.want(403, "PATCH", "/twins/own", `{"tags":`+tags+`}`, "access rights depend on that tag")
	}
	r.want(403, "PUT", "/twins/own", `{"tags":{}}`, "tags.site")
	r.want(200, "PUT", "/twins/stray", `{"tags":{"site":"milan","line":{"name":"a"}}}`, `"name":"a"`)
	r.want(412, "PATCH", "/twins/own", `{"tags":{"a":1}}`, "", "If-Match", `"old"`)
	r.want(200, "PATCH", "/twins/own/modules/m", `{"tags":{"site":"x"}}`, "")
	r.want(201, "POST", "/devices/own/commands", `{"body":"x"}`, "")
	r.want(404, "POST", "/devices/rome-child/commands", `{"body":"x"}`, "")
	for _, request := range []string{
		"PATCH /twins/gw/modules/%24edgeAgent", "PUT /twins/gw/MODULES/$edgeHub", "POST /devices/gw/modules/$edgeHub/commands",
		"DELETE /devices/gw/modules/$edgeHub/commands", "POST /twins/gw/modules/$edgeAgent/methods",
		"PUT /devices/own", "DELETE /devices/own", "PUT /devices/own/modules/n", "DELETE /devices/own/modules/m",
	} {
		method, path, _ := strings.Cut(request, " ")
		r.want(403, method, path, `{"methodName":"ping"}`, "limited to a group")
	}

	// A replacement that was checked before an admin moved the device must not move it back.
	for range 20 {
		r.move("milan", "own")
		var both sync.WaitGroup
		both.Go(func() {
			r.Do("PUT", r.Info.Admin+"/api/v1/twins/own", `{"tags":{"site":"milan"}}`, "Authorization", "Bearer "+r.secret)
		})
		r.move("turin", "own")
		both.Wait()
		if twin := r.Must("GET", "/twins/own", ""); !strings.Contains(twin, "turin") {
			t.Fatalf("the operator has undone a move: %s", twin)
		}
	}
}

// follow runs a live query as the operator, and returns a function that gives the rows that a client holds.
func (r *scopeRig) follow(text string, headers ...string) (rows func() string) {
	request, err := http.NewRequestWithContext(r.t.Context(), "POST", r.Info.Admin+"/api/v1/query", strings.NewReader(queryBody(text)))
	if err != nil {
		r.t.Fatal(err)
	}
	headers = append(headers, "Authorization", "Bearer "+r.secret, "Accept", "text/event-stream", "Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil || response.StatusCode != http.StatusOK {
		r.t.Fatal(response, err)
	}
	var mu sync.Mutex
	var reader sync.WaitGroup
	held := map[string]string{}
	r.t.Cleanup(reader.Wait)
	reader.Go(func() {
		defer response.Body.Close()
		for lines, kind := bufio.NewScanner(response.Body), ""; lines.Scan(); {
			field, value, _ := strings.Cut(lines.Text(), ": ")
			var e struct {
				DeviceID string
				Row      json.RawMessage
			}
			if field == "event" {
				kind = value
			} else if field == "data" && json.Unmarshal([]byte(value), &e) == nil {
				if strings.Contains(value, "rome-") {
					r.t.Errorf("%s: %s %s", text, kind, value)
				}
				mu.Lock()
				if delete(held, e.DeviceID); e.Row != nil {
					held[e.DeviceID] = string(e.Row)
				} else if kind == "reset" {
					clear(held)
				}
				mu.Unlock()
			}
		}
	})
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		return fmt.Sprint(held)
	}
}

func TestLiveQueriesFollowTheGroup(t *testing.T) {
	t.Parallel()
	r := newScopeRig(t)
	var start []string
	for p := range wiretest.Config("").Log.Partitions {
		start = append(start, fmt.Sprint(p, ":0"))
	}
	modules := r.follow("SELECT moduleId AS m FROM devices.modules WHERE moduleId = 'm'")
	devices := r.follow("SELECT parentScopes AS p FROM devices", "Last-Event-ID", strings.Join(start, ","))
	await := func(rows func() string, want string) {
		t.Helper()
		hubtest.Eventually(t, want, func() bool { return rows() == want })
	}
	await(modules, `map[own:{"m":"m"} stray:{"m":"m"}]`)
	await(devices, fmt.Sprintf(`map[gw:{"p":[]} own:{"p":[%q]} stray:{"p":[]}]`, r.scopes["gw"]))
	r.move("turin", "gw", "stray")
	await(modules, `map[own:{"m":"m"}]`)
	await(devices, `map[own:{"p":[]}]`)
	r.move("milan", "stray")
	await(modules, `map[own:{"m":"m"} stray:{"m":"m"}]`)
}

func TestWhatLetsADeviceChooseItsGroupGetsAWarning(t *testing.T) {
	t.Parallel()
	r := newScopeRig(t)
	want := func(method, path, body, part string) {
		t.Helper()
		if answer := r.Must(method, path, body); strings.Contains(answer, "can write") != (part != "") || !strings.Contains(answer, part) {
			t.Errorf("%s %s: %s, want the warning %q", method, path, answer, part)
		}
	}
	for name, column := range map[string]string{"mover": "site", "painter": "color"} {
		r.Must("PUT", "/pipelines/"+name, queryBody(fmt.Sprintf("SELECT deviceId, x AS [tags.%s] INTO %s FROM devices", column, name)))
	}
	want("PUT", "/sinks/mover", `{"topic":"mover","action":"twin"}`, "the action sink mover can write tags.site")
	want("PUT", "/sinks/painter", `{"topic":"painter","action":"twin"}`, "")
	const attested = `{"attestation":{"type":"symmetricKey"},`
	want("PUT", "/enrollment-groups/plain", attested+`"initialTwin":{"tags":{"a":1}}}`, "")
	want("PUT", "/enrollment-groups/plant", attested+`"initialTwin":{"tags":{"site":"milan"}}}`, "the initial twin of enrollment group plant can write tags.site")
	want("POST", "/users", `{"name":"u","role":"viewer","devices":"tags.b = 1"}`, "")
	want("PATCH", "/users/u", `{"devices":"tags.color = 'red'"}`, "the action sink painter can write tags.color")
	want("GET", "/sinks/painter", "", "can write tags.color")
	want("PUT", "/enrollments/one", attested+`"allocationPolicy":"custom","customAllocationDefinition":{"webhookUrl":"https://allocate.invalid/","apiVersion":"2021-10-01"}}`, "allocation webhook of enrollment one")
	want("PATCH", "/users/u", `{"devices":"tags.b = 1"}`, "the allocation webhook of enrollment one can write tags.b")
	want("PATCH", "/users/u", `{"devices":"deviceId = 'a'"}`, "")
}
