package node

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// prepareUsers creates the users, and the data that they ask for. The viewer vera, the operator
// otto and the admin root are greedy. The operator bob is modest.
func (r *poolRig) prepareUsers() {
	r.secrets = map[string]string{"admin": r.Secret}
	for name, role := range map[string]string{"vera": "viewer", "otto": "operator", "root": "admin", "bob": "operator"} {
		r.secrets[name] = wiretest.AnswerOf[struct{ Secret string }](r.Node, "POST", "/users", fmt.Sprintf(`{"name":%q,"role":%q}`, name, role)).Secret
	}
	for i := range 31 {
		r.Must("PUT", fmt.Sprint("/devices/offline-", i), "{}")
	}
	r.Must("PUT", "/topics/small", "")
	r.Must("PUT", "/topics/large", "")
	r.Must("PUT", "/pipelines/joined", `{"query":"SELECT r.site INTO sites FROM small s JOIN r ON s.text = r.text",
		"references":{"r":{"file":"r.csv","rows":[{"text":"x","site":"north"}]}}}`)
	r.produceAs("bob", "small", 1, 10)
	r.produceAs("bob", "large", 24, 500_000) // more than the buffers of a socket take
}

// sendAndStall sends data on n connections, and reads nothing. config is nil for plain TCP.
func (r *poolRig) sendAndStall(n int, address string, config *tls.Config, data []byte) {
	var writers sync.WaitGroup
	r.T.Cleanup(writers.Wait)
	for range n {
		socket, err := net.Dial("tcp", address)
		if err != nil {
			r.T.Fatal(err)
		}
		r.T.Cleanup(func() { socket.Close() })
		conn := socket
		if config != nil {
			conn = tls.Client(socket, config)
		}
		writers.Go(func() { _, _ = conn.Write(data) }) // the node may refuse the request before its end
	}
}

// poolRequest is a request to the admin API or the service API.
type poolRequest struct {
	method, path, body string
	missing            int // bytes of the body that never come
}

func (q poolRequest) encode(prefix, authorization string) []byte {
	return fmt.Appendf(nil, "%s %s HTTP/1.1\r\nHost: localhost\r\nAuthorization: %s\r\nContent-Length: %d\r\n\r\n%s",
		q.method, prefix+q.path, authorization, len(q.body)+q.missing, q.body)
}

func (r *poolRig) stallAs(user string, n int, q poolRequest) {
	r.sendAndStall(n, r.Info.Listen["admin"][0], nil, q.encode("/api/v1", "Bearer "+r.secrets[user]))
}

// startAs returns the response to a user's request as soon as its header has arrived.
func (r *poolRig) startAs(user string, q poolRequest) (*http.Response, error) {
	request, err := http.NewRequestWithContext(r.T.Context(), q.method, r.Info.Admin+"/api/v1"+q.path, strings.NewReader(q.body))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+r.secrets[user])
	return r.HTTP.Do(request)
}

// othersGet returns a check that bob and the admin get a response that contains a text.
func othersGet(pool string, q poolRequest, want string) func(*poolRig) {
	return func(r *poolRig) {
		for _, user := range []string{"bob", "admin"} {
			resp, err := r.startAs(user, q)
			if err != nil {
				r.T.Fatal(err)
			}
			var got []byte
			for part := make([]byte, 4096); err == nil && !strings.Contains(string(got), want); {
				var n int
				n, err = resp.Body.Read(part)
				got = append(got, part[:n]...)
			}
			resp.Body.Close()
			if !strings.Contains(string(got), want) {
				r.T.Errorf("%s got %d %.300s, want %s", user, resp.StatusCode, got, want)
			}
			hubtest.Eventually(r.T, "the release of the places", func() bool { return !r.holds(pool, user) })
		}
	}
}

// holds reports whether a caller has places of a pool.
func (r *poolRig) holds(pool, name string) bool {
	return slices.ContainsFunc(r.pool(pool).Holders, func(h api.PoolHolder) bool { return h.Name == name })
}

// adminCase has a user send a request n times, while the others send the modest request.
func adminCase(pool, user string, n int, greedy, modest poolRequest, want string) poolCase {
	return poolCase{
		pool:   pool,
		greedy: func(r *poolRig) { r.stallAs(user, n, greedy) },
		served: func(r *poolRig) {
			if !r.holds(pool, user) {
				r.T.Errorf("the admin does not see that %s holds places: %+v", user, r.pool(pool))
			}
			othersGet(pool, modest, want)(r)
		},
	}
}

// serviceCase has one policy send a request n times, while another policy runs a query.
func serviceCase(pool string, n int, greedy poolRequest) poolCase {
	const version = "?api-version=2021-04-12"
	greedy.path += version
	token := func(r *poolRig, policy string) string {
		w := &wiretest.Client{Node: r.Node}
		return w.Token("", policy, w.Policy(policy).Key)
	}
	return poolCase{
		pool: pool,
		greedy: func(r *poolRig) {
			config := &tls.Config{RootCAs: r.Roots, ServerName: wiretest.Host, MinVersion: tls.VersionTLS12}
			r.sendAndStall(n, r.Info.Listen["https"][0], config, greedy.encode("", token(r, "iothubowner")))
		},
		served: func(r *poolRig) {
			target := "https://" + r.Info.Listen["https"][0] + "/devices/query" + version
			if status, got := r.Do("POST", target, paddedQuery(), "Authorization", token(r, "service")); status != http.StatusOK {
				r.T.Errorf("another policy got %d %s", status, got)
			}
		},
	}
}

// previewDecoder asks for the preview of a type whose decoder has a body.
func previewDecoder(body string) poolRequest {
	return poolRequest{method: "POST", path: "/type-preview", body: `{"devices":"tags.kind = 't'","fields":[{"name":"t","type":"number"}],` +
		`"drivers":[{"format":"bytes","decoder":"function decodeUplink(input) { ` + body + ` }"}],"samples":[{"hex":"01"}]}`}
}

// paddedQuery returns a device query that is large enough to count toward a pool of bodies.
func paddedQuery() string {
	return `{"query":"SELECT deviceId FROM devices"}` + strings.Repeat(" ", 50_000)
}

func userPoolCases() []poolCase {
	get := func(path string) poolRequest { return poolRequest{method: "GET", path: path} }
	post := func(path, body string) poolRequest { return poolRequest{method: "POST", path: path, body: body} }
	unfinished := func(method, path string, sent int) poolRequest {
		return poolRequest{method, path, strings.Repeat(" ", sent), 1}
	}
	const (
		follow    = "/topics/small/records?follow=true"
		read      = "/topics/small/records?from=start"
		record    = "xxxxxxxxxx"
		pipeline  = `{"query":"SELECT text INTO copies FROM small"}`
		reference = "/pipelines/joined/references/r"
		rows      = `{"query":"SELECT deviceId FROM devices"}`
	)
	costly := "&where=" + url.QueryEscape("REGEXMATCH(text,'(?:"+strings.Repeat("abcdefghi", 11)+"){999}')>0")
	try := "/pipelines/p/try?since=" + time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
	page, query := post("/live", `{"follow":{"a":{"metrics":["rows"]}}}`), post("/query", paddedQuery())
	liveQueries := post("/live", `{"follow":{"a":`+rows+`,"b":`+rows+`}}`)
	return []poolCase{
		adminCase("topic-filters", "vera", 32, get(follow+costly), get(read+"&where="+url.QueryEscape("REGEXMATCH(text,'x{3}')>0")), record),
		adminCase("topic-searches", "vera", 12, get("/topics/large/records?last=100"), get("/topics/small/records?last=1"), record),
		adminCase("topic-readers", "vera", 40, get(follow), get(read), record),
		adminCase("topic-exports", "vera", 6, get("/topics/large/export?format=jsonl"), get("/topics/small/export?format=jsonl"), record),
		adminCase("sql-queries", "vera", 4, post("/sql", `{"query":"SELECT text FROM large"}`), post("/sql", `{"query":"SELECT text FROM small"}`), record),
		{pool: "sql-results", testedBy: "features/history/historyapi.TestAFinishedQueryFreesItsPlaceDuringTheDownload"},
		{pool: "dashboard-checks", testedBy: "features/dashboards/dashboardapi.TestOneUsersCheckDoesNotDelayOthers"},
		{pool: "quick-panels", testedBy: "features/dashboards/results.TestOneUserCannotFillALane"},
		{pool: "slow-panels", testedBy: "features/dashboards/results.TestOneUserCannotFillALane"},
		{pool: "history-reads", testedBy: "features/history/historyapi.TestReadsOfDevicesAreShared"},
		adminCase("live-queries", "vera", 40, liveQueries, liveQueries, "offline-1"),
		adminCase("console-pages", "vera", 80, page, page, "event: a"),
		adminCase("device-transfers", "root", 6, unfinished("POST", "/import", 0), get("/twins/offline-0/history"), `"offset"`),
		adminCase("admin-queries", "vera", 12, unfinished("POST", "/query", 0), query, "offline-1"),
		adminCase("admin-bodies", "vera", 64, unfinished("POST", "/routing/test", 2<<20-1), query, "offline-1"),
		adminCase("pipeline-checks", "vera", 4, unfinished("POST", "/pipelines/p/check", 0), post("/pipelines/p/check", pipeline), `"errors":[]`),
		adminCase("dry-runs", "vera", 4, unfinished("POST", try, 0), post(try, pipeline), record),
		adminCase("reference-data", "otto", 4, unfinished("PUT", reference+"?file=r.csv", 0), get(reference), "north"),
		serviceCase("service-queries", 12, unfinished("POST", "/devices/query", 0)),
		serviceCase("service-bodies", 16, unfinished("POST", "/devices", 4<<20-1)),
		{pool: "method-calls", greedy: func(r *poolRig) {
			call := `{"methodName":"m","connectTimeoutInSeconds":300,"payload":"` + strings.Repeat("x", 127<<10) + `"}`
			for i := range 30 {
				r.stallAs("otto", 18, post(fmt.Sprintf("/twins/offline-%d/methods", i), call))
			}
		}, served: othersGet("method-calls", post("/twins/offline-30/methods", `{"methodName":"m"}`), "DeviceNotOnline")},
		{
			pool: "type-checks", greedy: func(r *poolRig) { r.repeatAs("otto", 4, previewDecoder("for (;;) {}")) },
			served: othersGet("type-checks", previewDecoder("return {data: {t: 7}}"), `"t":7.0`),
		},
		{pool: "field-samples", greedy: func(r *poolRig) { r.repeatAs("vera", 6, get("/topics/large/fields")) }, served: func(r *poolRig) {
			if p := r.pool("field-samples"); p.Used >= p.Size {
				r.T.Errorf("one viewer has all places: %+v", p)
			}
			hubtest.Eventually(r.T, "a sample within its timeout", func() bool {
				status, _ := r.Do("GET", r.Info.Admin+"/api/v1/topics/small/fields", "", "Authorization", "Bearer "+r.secrets["bob"])
				return status == http.StatusOK
			})
		}},
		{pool: "live-query-rows", testedBy: "actors.TestTheRowsOfLiveQueriesAreShared"},
		{pool: "device-groups", testedBy: "hub/groups.TestUsersShareAQueryThatOutlastsThem"},
		{pool: "device-group-members", testedBy: "hub/groups.TestOneGroupCannotTakeTheRoomOfAllMembers"},
	}
}

// repeatAs has n clients send a request again and again until the test ends.
func (r *poolRig) repeatAs(user string, n int, q poolRequest) {
	var clients sync.WaitGroup
	r.T.Cleanup(clients.Wait)
	for range n {
		clients.Go(func() {
			for {
				resp, err := r.startAs(user, q)
				if err != nil {
					return
				}
				_, _ = io.Copy(io.Discard, resp.Body)
				resp.Body.Close()
			}
		})
	}
}
