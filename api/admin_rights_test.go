package api

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// lowestLevel says who may call a route. It restates docs/operate/users.md without looking at the
// declared rights. A new route changes something, or is for admins, until it is listed here.
func lowestLevel(method, path string) int {
	first, _, _ := strings.Cut(path, "/")
	last := path[strings.LastIndex(path, "/")+1:]
	in := func(word, list string) bool { return slices.Contains(strings.Fields(list), word) }
	switch {
	case in(path, "session sign-in-codes live openapi.json ca"), first == "login", method == "GET" && first == "topics":
		return apitest.LimitedViewer
	case method == "GET" && (path == "files" || in(first, "status health statistics cluster refusals metrics devices twins jobs configurations indexes pipelines resources routing ip-filter")),
		method == "POST" && (in(path, "query conditions/check routing/test configurations/testQueries") || first == "pipelines" && in(last, "check try")):
		return apitest.Viewer
	case in(first, "devices twins jobs configurations indexes pipelines"), method == "PUT" && path == "topics/{topic}":
		return apitest.Operator
	}
	return apitest.Administrator
}

// Package test/node has the same test for the routes of the features.
func TestEveryRouteForEveryRole(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	b.CheckRights(b.admin.Routes(), lowestLevel)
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
		`{"query":"SELECT * FROM devices"}`: apitest.Viewer, `{"pipeline":"p"}`: apitest.Viewer, `{"status":true}`: apitest.Viewer,
		`{"metrics":["m"]}`: apitest.Viewer, `{"topic":"temperature"}`: apitest.LimitedViewer,
	}
	for topic, lowest := range apitest.ClosedTopics {
		feeds[`{"topic":"`+topic+`"}`] = lowest
	}
	feeds[`{"topic":"gemello.device-log"}`] = apitest.Viewer
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}), func(o *AdminOptions) { o.Topics = &fakeTopics{missing: device.ErrBusy} })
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
	for level, secret := range b.CreateLevels() {
		for feed, lowest := range feeds {
			if event := b.firstEvent(server, secret, feed); strings.Contains(event, `"Forbidden"`) != (level < lowest) {
				t.Errorf("%s at level %d: %s", feed, level, event)
			}
		}
	}
}

func TestAViewerSeesTheDeviceLogWithoutKeysAndAuditDetails(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	for _, r := range [][3]string{
		{device.KindSetting, "/hidden", `"hidden"`}, {device.KindIdentity, "d", `"hidden"`}, {device.KindRestored, "d", `"hidden"`},
		{"a-future-kind", "d", `"hidden"`}, {device.KindTwin, "d", `{"tags":{}}`},
	} {
		b.topics.records = append(b.topics.records, TopicRecord{Key: []byte(r[1]), Value: []byte(r[2]), Headers: []RecordHeader{
			{device.HeaderKind, []byte(r[0])}, {device.HeaderAddress, []byte("hidden")},
		}})
	}
	b.topics.records = append(b.topics.records, TopicRecord{Value: []byte(`{"t":20}`)})
	secret := b.CreateUser("vic", users.Viewer)
	const path = "topics/gemello.device-log/records?from=start"
	if got := b.As(secret, "GET", path, "").Body.String(); strings.Contains(got, "hidden") || !strings.Contains(got, `{"tags":{}}`) || !strings.Contains(got, `{"t":20}`) {
		t.Errorf("a viewer sees %s", got)
	}
	if got := b.As(secret, "GET", path+"&limit=1", "").Body.String(); strings.Count(got, "\n") != 1 || b.topics.request.Limit != 0 {
		t.Errorf("the limit counts hidden records: %s", got)
	}
	if got := b.As(apitest.Token, "GET", path, "").Body.String(); strings.Count(got, "hidden") != 10 {
		t.Errorf("an admin sees %s", got)
	}
	server := httptest.NewServer(b.admin)
	defer server.Close()
	if got := b.firstEvent(server, secret, `{"topic":"gemello.device-log"}`); strings.Contains(got, "hidden") || !strings.Contains(got, `"identity"`) {
		t.Errorf("a viewer's live page begins with %s", got)
	}
}

func TestALimitedViewerLearnsNothingAboutOtherTopics(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	secret := b.CreateUser("lim", users.Viewer, "*e*")
	for _, name := range []string{"alarms", "gemello.dead-letter", "gemello.device-log", "gemello.events", "gemello.late", "temperature"} {
		b.topics.list = append(b.topics.list, Topic{Topic: name, Writers: []string{}})
	}
	if got := b.As(secret, "GET", "topics", "").Body.String(); got != `{"topics":[{"topic":"temperature","partitions":0,"records":0,"writers":[]}]}` {
		t.Errorf("the list is %s", got)
	}
	apitest.WantAdminError(t, b.As(secret, "GET", "topics/Devices/fields", ""), 403, "Forbidden")
	b.topics.missing = fmt.Errorf("%w: no such topic; did you mean alarms?", device.ErrNoObject)
	if w := b.As(secret, "GET", "topics/alerms/records", ""); w.Code != 404 || strings.Contains(w.Body.String(), "alarms") {
		t.Errorf("a missing topic: %d %s", w.Code, w.Body)
	}
}

func TestAnOperatorManagesDevicesWithoutTheirKeys(t *testing.T) {
	b := newAdminBench(t, withUsers(&apitest.MemoryUsers{}))
	secret := b.CreateUser("oli", users.Operator)
	const certificate = `"authentication":{"type":"selfSigned","x509Thumbprint":{"primaryThumbprint":"0123456789ABCDEF0123456789ABCDEF01234567"}}`
	b.As(apitest.Token, "PUT", "devices/x509", `{`+certificate+`}`)
	for _, r := range []struct {
		path, body string
		status     int
	}{
		{"devices/d", `{}`, 201},
		{"devices/d/modules/m", `{"authentication":{"type":"sas","symmetricKey":{"primaryKey":""}}}`, 201},
		{"devices/ca", `{"authentication":{"type":"certificateAuthority"}}`, 201},
	} {
		if w := b.As(secret, "PUT", r.path, r.body); w.Code != r.status || !strings.Contains(w.Body.String(), `"primaryKey":null,"secondaryKey":null`) {
			t.Errorf("%s: %d %s", r.path, w.Code, w.Body)
		}
	}
	credentials := func() (all []any) {
		for _, path := range []string{"devices/d", "devices/d/modules/m", "devices/x509"} {
			all = append(all, apitest.Decoded(t, b.As(apitest.Token, "GET", path, "").Body.Bytes()).(map[string]any)["authentication"])
		}
		return all
	}
	before := fmt.Sprint(credentials())
	for _, path := range []string{"devices/d", "devices/x509"} {
		for _, body := range []string{`{"status":"disabled"}`, b.As(secret, "GET", path, "").Body.String()} {
			if w := b.As(secret, "PUT", path, body); w.Code != 200 {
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
		apitest.WantRefusal(t, b.As(secret, "PUT", r[0], r[1]), 403, "only an admin")
	}
	apitest.WantAdminError(t, b.As(secret, "PUT", "devices/d", `{}`, "If-None-Match", "*"), 409, "DeviceAlreadyExists")
	if after := fmt.Sprint(credentials()); after != before {
		t.Errorf("the credentials have changed from %s to %s", before, after)
	}
}
