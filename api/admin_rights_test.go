package api

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/users"
)

func TestEveryRouteDeclaresItsRight(t *testing.T) {
	for _, r := range newAdminBench(t, func(*AdminOptions) {}).admin.routes {
		for method, o := range r.methods {
			if !slices.Contains(users.AllRights(), o.right) {
				t.Errorf("%s %s does not declare a right", method, r.path)
			}
			if o.right == users.ReadTopics && r.path != "topics" && !strings.Contains(r.path, "{topic}") {
				t.Errorf("%s %s requires only %s, but its path has no {topic} to check", method, r.path, o.right)
			}
		}
	}
}

// The levels of users, from the fewest rights to the most.
const (
	limitedViewer = iota
	viewer
	operator
	administrator
)

// createLevels creates a user of each level, and returns their secrets.
func (b *adminBench) createLevels() []string {
	return []string{
		b.createUser("lim", users.Viewer, "temp*"), b.createUser("vic", users.Viewer),
		b.createUser("oli", users.Operator), b.createUser("ada", users.Admin),
	}
}

// lowestLevel says who may call a route. It restates docs/operate/users.md without looking at the
// declared rights. A new route changes something, or is for admins, until it is listed here.
func lowestLevel(method, path string) int {
	first, _, _ := strings.Cut(path, "/")
	last := path[strings.LastIndex(path, "/")+1:]
	in := func(word, list string) bool { return slices.Contains(strings.Fields(list), word) }
	switch {
	case in(path, "session sign-in-codes live openapi.json ca"), method == "GET" && first == "topics":
		return limitedViewer
	case in(first, "provisioning enrollments enrollment-groups registrations linked-hubs"):
		switch {
		case method == "GET" && !strings.Contains(path, "/keys/"):
			return viewer
		case (method == "PUT" || method == "DELETE") && !in(first, "provisioning linked-hubs"):
			return operator
		}
	case method == "GET" && (path == "files" || in(first, "status health statistics cluster refusals metrics devices twins jobs updates campaigns configurations indexes pipelines routing ip-filter sinks edge")),
		method == "POST" && (in(path, "query conditions/check routing/test configurations/testQueries campaign-plan") || first == "pipelines" && in(last, "check try")):
		return viewer
	case in(first, "devices twins jobs updates campaigns configurations indexes pipelines edge"), method == "PUT" && path == "topics/{topic}":
		return operator
	}
	return administrator
}

func TestEveryRouteForEveryRole(t *testing.T) {
	b := newAdminBench(t, withUsers(&memoryUsers{}))
	secrets := b.createLevels()
	for _, r := range b.admin.routes {
		for method, o := range r.methods {
			// No route accepts this body, so nothing changes.
			call := func(secret, topic string) int {
				return b.as(secret, method, strings.NewReplacer("{topic}", topic, "{", "", "}", "").Replace(r.path), "[").Code
			}
			if status := call("gemello_wrong", "temperature"); status != 401 && o.name != "sign_in" {
				t.Errorf("%s %s returns %d without a valid secret", method, r.path, status)
			}
			for level, secret := range secrets {
				allowed := level >= lowestLevel(method, r.path)
				if status := call(secret, "temperature"); status == 401 || allowed == (status == 403) {
					t.Errorf("%s %s returns %d at level %d; allowed: %v", method, r.path, status, level, allowed)
				}
				if listed := strings.Contains(b.as(secret, "GET", "session", "").Body.String(), `"`+o.name+`"`); listed != allowed {
					t.Errorf("the session of level %d lists %s: %v", level, o.name, listed)
				}
				for topic, lowest := range closedTopics {
					if topic == "gemello.device-log" && (o.name == "tail_topic" || o.name == "list_fields") {
						lowest = viewer
					}
					if strings.Contains(r.path, "{topic}") && level < lowest && call(secret, topic) != 403 {
						t.Errorf("%s %s is not refused for topic %s at level %d", method, r.path, topic, level)
					}
				}
			}
		}
	}
}

// closedTopics are the lowest levels that can read some topics.
var closedTopics = map[string]int{
	"alarms": viewer, "gemello.events": viewer, "gemello.twins": viewer, "gemello.late": viewer, "gemello.dead-letter": viewer,
	"gemello.device-log": administrator, "gemello.webhook.pager": administrator,
}

// firstEvent returns the data of the first event of a live page that follows one feed.
func (b *adminBench) firstEvent(server *httptest.Server, secret, feed string) string {
	b.t.Helper()
	r, err := http.NewRequestWithContext(b.t.Context(), "POST", server.URL+"/api/v1/live", strings.NewReader(`{"follow":{"a":`+feed+`}}`))
	if err != nil {
		b.t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+secret)
	resp, err := server.Client().Do(r)
	if err != nil {
		b.t.Fatal(err)
	}
	defer resp.Body.Close()
	for lines := bufio.NewScanner(resp.Body); lines.Scan(); {
		if data, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
			return data
		}
	}
	b.t.Fatalf("the feed %s has ended without an event, with status %d", feed, resp.StatusCode)
	return ""
}

func TestEveryLiveFeedForEveryRole(t *testing.T) {
	feeds := map[string]int{
		`{"query":"SELECT * FROM devices"}`: viewer, `{"pipeline":"p"}`: viewer, `{"status":true}`: viewer,
		`{"metrics":["m"]}`: viewer, `{"topic":"temperature"}`: limitedViewer,
	}
	for topic, lowest := range closedTopics {
		feeds[`{"topic":"`+topic+`"}`] = lowest
	}
	feeds[`{"topic":"gemello.device-log"}`] = viewer
	b := newAdminBench(t, withUsers(&memoryUsers{}), func(o *AdminOptions) { o.Topics = &fakeTopics{missing: device.ErrBusy} })
	for _, kind := range b.admin.liveKinds(nil, &liveFollow{}) {
		if !slices.Contains(users.AllRights(), kind.right) {
			t.Errorf("the feed %s does not declare a right", kind.field)
		}
		if !strings.Contains(fmt.Sprint(feeds), `{"`+kind.field+`":`) {
			t.Errorf("add the feed %s to this test", kind.field)
		}
	}
	server := httptest.NewServer(b.admin)
	defer server.Close()
	for level, secret := range b.createLevels() {
		for feed, lowest := range feeds {
			if event := b.firstEvent(server, secret, feed); strings.Contains(event, `"Forbidden"`) != (level < lowest) {
				t.Errorf("%s at level %d: %s", feed, level, event)
			}
		}
	}
}

func TestAViewerSeesTheDeviceLogWithoutKeysAndAuditDetails(t *testing.T) {
	b := newAdminBench(t, withUsers(&memoryUsers{}))
	for _, r := range [][3]string{
		{device.KindSetting, "/hidden", `"hidden"`}, {device.KindIdentity, "d", `"hidden"`}, {device.KindRestored, "d", `"hidden"`},
		{"a-future-kind", "d", `"hidden"`}, {device.KindTwin, "d", `{"tags":{}}`},
	} {
		b.topics.records = append(b.topics.records, TopicRecord{Key: []byte(r[1]), Value: []byte(r[2]), Headers: []RecordHeader{
			{device.HeaderKind, []byte(r[0])}, {device.HeaderAddress, []byte("hidden")},
		}})
	}
	b.topics.records = append(b.topics.records, TopicRecord{Value: []byte(`{"t":20}`)})
	secret := b.createUser("vic", users.Viewer)
	const path = "topics/gemello.device-log/records?from=start"
	if got := b.as(secret, "GET", path, "").Body.String(); strings.Contains(got, "hidden") || !strings.Contains(got, `{"tags":{}}`) || !strings.Contains(got, `{"t":20}`) {
		t.Errorf("a viewer sees %s", got)
	}
	if got := b.as(secret, "GET", path+"&limit=1", "").Body.String(); strings.Count(got, "\n") != 1 || b.topics.request.Limit != 0 {
		t.Errorf("the limit counts hidden records: %s", got)
	}
	if got := b.as(testToken, "GET", path, "").Body.String(); strings.Count(got, "hidden") != 10 {
		t.Errorf("an admin sees %s", got)
	}
	server := httptest.NewServer(b.admin)
	defer server.Close()
	if got := b.firstEvent(server, secret, `{"topic":"gemello.device-log"}`); strings.Contains(got, "hidden") || !strings.Contains(got, `"identity"`) {
		t.Errorf("a viewer's live page begins with %s", got)
	}
}

func TestALimitedViewerLearnsNothingAboutOtherTopics(t *testing.T) {
	b := newAdminBench(t, withUsers(&memoryUsers{}))
	secret := b.createUser("lim", users.Viewer, "*e*")
	for _, name := range []string{"alarms", "gemello.dead-letter", "gemello.device-log", "gemello.events", "gemello.late", "temperature"} {
		b.topics.list = append(b.topics.list, Topic{Topic: name, Writers: []string{}})
	}
	if got := b.as(secret, "GET", "topics", "").Body.String(); got != `{"topics":[{"topic":"temperature","partitions":0,"records":0,"writers":[]}]}` {
		t.Errorf("the list is %s", got)
	}
	wantAdminError(t, b.as(secret, "GET", "topics/Devices/fields", ""), 403, "Forbidden")
	b.topics.missing = fmt.Errorf("%w: no such topic; did you mean alarms?", device.ErrNoObject)
	if w := b.as(secret, "GET", "topics/alerms/records", ""); w.Code != 404 || strings.Contains(w.Body.String(), "alarms") {
		t.Errorf("a missing topic: %d %s", w.Code, w.Body)
	}
}

func TestAPipelineReadsOnlyWhatItsUserMayRead(t *testing.T) {
	b := newAdminBench(t, withUsers(&memoryUsers{}))
	secret := b.createUser("oli", users.Operator)
	for _, body := range []string{
		`{"name":"p","query":"SELECT * INTO copy FROM [gemello.device-log]"}`,
		`{"name":"p","query":"WITH s AS (SELECT * FROM [gemello.webhook.pager]) SELECT * INTO copy FROM s"}`,
		`{"name":"p","query":"SELECT * INTO copy FROM source","inputs":{"source":"gemello.webhook.pager"}}`,
	} {
		for _, r := range [][3]string{
			{"PUT", "pipelines/p", body}, {"PUT", "pipelines", `{"pipelines":[` + body + `]}`},
			{"POST", "pipelines/p/check", body}, {"POST", "pipelines/p/try?since=2030-01-01T00:00:00Z", body},
		} {
			wantRefusal(t, b.as(secret, r[0], r[1], r[2]), 403, "cannot read topic")
		}
	}
}

func TestAnOperatorManagesDevicesWithoutTheirKeys(t *testing.T) {
	b := newAdminBench(t, withUsers(&memoryUsers{}))
	secret := b.createUser("oli", users.Operator)
	const certificate = `"authentication":{"type":"selfSigned","x509Thumbprint":{"primaryThumbprint":"0123456789ABCDEF0123456789ABCDEF01234567"}}`
	b.as(testToken, "PUT", "devices/x509", `{`+certificate+`}`)
	for _, r := range []struct {
		path, body string
		status     int
	}{
		{"devices/d", `{}`, 201},
		{"devices/d/modules/m", `{"authentication":{"type":"sas","symmetricKey":{"primaryKey":""}}}`, 201},
		{"devices/ca", `{"authentication":{"type":"certificateAuthority"}}`, 201},
	} {
		if w := b.as(secret, "PUT", r.path, r.body); w.Code != r.status || !strings.Contains(w.Body.String(), `"primaryKey":null,"secondaryKey":null`) {
			t.Errorf("%s: %d %s", r.path, w.Code, w.Body)
		}
	}
	credentials := func() (all []any) {
		for _, path := range []string{"devices/d", "devices/d/modules/m", "devices/x509"} {
			all = append(all, decoded(t, b.as(testToken, "GET", path, "").Body.Bytes()).(map[string]any)["authentication"])
		}
		return all
	}
	before := fmt.Sprint(credentials())
	for _, path := range []string{"devices/d", "devices/x509"} {
		for _, body := range []string{`{"status":"disabled"}`, b.as(secret, "GET", path, "").Body.String()} {
			if w := b.as(secret, "PUT", path, body); w.Code != 200 {
				t.Errorf("%s with %s: %d %s", path, body, w.Code, w.Body)
			}
		}
	}
	const key = `{"authentication":{"symmetricKey":{"secondaryKey":"MDEyMzQ1Njc4OWFiY2RlZg=="}}}`
	for _, r := range [][2]string{
		{"devices/d", key}, {"devices/new", key}, {"devices/d/modules/m", key}, {"devices/d", `{` + certificate + `}`},
		{"devices/new", `{` + certificate + `}`}, {"devices/x509", `{"authentication":{"type":"sas"}}`},
		{"devices/d", `{"authentication":{"type":"certificateAuthority"}}`},
	} {
		wantRefusal(t, b.as(secret, "PUT", r[0], r[1]), 403, "only an admin")
	}
	wantAdminError(t, b.as(secret, "PUT", "devices/d", `{}`, "If-None-Match", "*"), 409, "DeviceAlreadyExists")
	if after := fmt.Sprint(credentials()); after != before {
		t.Errorf("the credentials have changed from %s to %s", before, after)
	}
}
