package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// page is a stream of POST /live as a page reads it.
type page struct {
	*stream
	id    string
	close func()
}

// event is one event of a page.
type pageEvent struct{ name, data string }

func openPage(t *testing.T, b *adminBench, follow string, header ...string) *page {
	t.Helper()
	server := httptest.NewServer(b.admin)
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	r, err := http.NewRequestWithContext(ctx, "POST", server.URL+"/api/v1/live", strings.NewReader(`{"follow":`+follow+`}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Host = "localhost:7080" // which a cookie is for
	r.Header.Set("Authorization", "Bearer "+apitest.Token)
	r.Header.Set("Accept", rest.EventStream)
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	resp, err := server.Client().Do(r)
	if err != nil {
		t.Fatal(err)
	}
	p := &page{stream: newStream(t, resp)}
	p.close = func() {
		cancel()
		resp.Body.Close()
		server.Close()
	}
	t.Cleanup(p.close)
	if resp.StatusCode != http.StatusOK || resp.Header.Get("Content-Type") != rest.EventStream {
		t.Fatalf("%s %v", resp.Status, resp.Header)
	}
	return p
}

// next returns the next event, and keeps the id.
func (p *page) next() pageEvent {
	p.t.Helper()
	for {
		lines := p.block()
		if lines == nil {
			p.t.Fatal("the stream has ended")
		}
		if e := p.note(lines); e.name != "" {
			return e
		}
	}
}

// note keeps the id of a block and returns its event, if it has one.
func (p *page) note(lines []string) (e pageEvent) {
	for _, line := range lines {
		field, value, _ := strings.Cut(line, ": ")
		switch field {
		case "event":
			e.name = value
		case "data":
			e.data = value
		case "id":
			p.id = value
		}
	}
	return e
}

// of returns the next event of a name.
func (p *page) of(name string) string {
	p.t.Helper()
	for {
		if e := p.next(); e.name == name {
			return e.data
		}
	}
}

func TestAPageFollowsSeveralThings(t *testing.T) {
	rows := newScriptedLive()
	b := newAdminBench(t, func(o *AdminOptions) { o.Live = rows })
	b.topics.records = []TopicRecord{{Topic: "t", Partition: 0, Offset: 3, Timestamp: apitest.Time, Value: []byte(`{"n":1}`)}}
	rows.send(liveStep{events: []query.Event{
		{Kind: query.Added, Ref: device.Ref{Device: "d1"}, Row: []byte(`{"n":1}`), Position: device.LogPosition{Partition: 1, Next: 7}}, {Kind: query.Ready},
	}, position: "0:3,1:7"})
	p := openPage(t, b, `{"rows":{"query":"SELECT * FROM devices"},"t-1":{"topic":"t"},"node":{"status":true},"none":{},"bad":{"topic":"t","where":"wrong"},"time":{"pipeline":"nothing"}}`)
	got := map[string][]string{}
	for range 8 {
		e := p.next()
		got[e.name] = append(got[e.name], e.data)
	}
	for name, want := range map[string][]string{
		"rows": {`{"kind":"added","deviceId":"d1","position":"1:7","row":{"n":1}}`, `{"kind":"ready"}`},
		"t-1":  {`{"topic":"t","partition":0,"offset":3,"timestamp":"2026-01-02T03:04:05Z","key":null,"value":{"n":1}}`, `{"end":true}`},
	} {
		if !slices.Equal(got[name], want) {
			t.Errorf("%s has %q, want %q", name, got[name], want)
		}
	}
	var node struct {
		Status     struct{ Hub string }
		Health     struct{ Status string }
		Pipelines  []pipelineapi.Pipeline
		Statistics struct{ Error *rest.AdminFault }
	}
	if err := json.Unmarshal([]byte(strings.Join(got["node"], "")), &node); err != nil || node.Status.Hub != "gemello" || node.Health.Status != "available" || node.Pipelines == nil {
		t.Errorf("node has %q, %v", got["node"], err)
	}
	for name, code := range map[string]string{"none": "ArgumentInvalid", "bad": "ArgumentInvalid"} {
		if len(got[name]) != 1 || !strings.HasPrefix(got[name][0], `{"error":{"code":"`+code+`"`) {
			t.Errorf("%s has %q, want %s", name, got[name], code)
		}
	}
	if n := testutil.ToFloat64(b.admin.Metrics.Streams); n != 1 {
		t.Errorf("%v streams are open", n)
	}
	p.close()
	<-rows.closed
}

func TestAPageResumesEachNameThatItStillHas(t *testing.T) {
	rows := newScriptedLive()
	b := newAdminBench(t, func(o *AdminOptions) { o.Live = rows })
	for i := range 5 {
		b.topics.records = append(b.topics.records, TopicRecord{Topic: "t", Offset: int64(i), Timestamp: apitest.Time, Value: fmt.Append(nil, i)})
	}
	rows.send(liveStep{position: "0:3,1:7"})
	p := openPage(t, b, `{"a":{"topic":"t","last":3},"b":{"query":"SELECT * FROM devices"}}`)
	var last string
	for range 3 {
		last = p.of("a")
	}
	if !strings.Contains(last, `"offset":2`) || !strings.Contains(p.id, "=0:3") {
		t.Fatalf("%s with id %q", last, p.id)
	}
	for !strings.Contains(p.id, "=0:3,1:7") { // of the rows, which may come behind their events
		p.note(p.block())
	}
	id := p.id
	p.close()
	<-rows.closed

	rows.closed = make(chan struct{})
	rows.send(liveStep{events: []query.Event{{Kind: query.Ready}}})
	p = openPage(t, b, `{"b":{"query":"SELECT * FROM devices"},"a":{"topic":"t"}}`, headerLastID, id)
	_, at, _ := strings.Cut(id, "=0:")
	at, _, _ = strings.Cut(at, ";")
	want := `"offset":` + at + `,`
	if at == "5" {
		want = `{"end":true}`
	}
	first := map[string]string{} // the two names come in any order
	for first["a"] == "" || first["b"] == "" {
		if e := p.next(); first[e.name] == "" {
			first[e.name] = e.data
		}
	}
	if !strings.Contains(first["a"], want) {
		t.Errorf("after %q comes %s, want %s", id, first["a"], want)
	}
	if !slices.Equal(rows.after, []device.LogPosition{{Partition: 0, Next: 3}, {Partition: 1, Next: 7}}) {
		t.Errorf("the query goes on from %v", rows.after)
	}
	p.close()
	<-rows.closed

	// Another topic under the old name begins anew.
	p = openPage(t, b, `{"a":{"topic":"other"}}`, headerLastID, id)
	if next := p.of("a"); !strings.Contains(next, `"offset":0`) {
		t.Errorf("another topic begins with %s", next)
	}
}

func TestAPageThatAsksForNonsense(t *testing.T) {
	b := newAdminBench(t)
	many := map[string]any{}
	for i := range maxFollowed + 1 {
		many[fmt.Sprint("n", i)] = map[string]bool{"status": true}
	}
	for _, body := range []string{`{}`, `{"follow":{}}`, `{"follow":{"a b":{"status":true}}}`, `{"follow":{"":{"status":true}}}`, `{"follow":{"a\nevent: x":{"status":true}}}`, string(rest.Marshal(map[string]any{"follow": many}))} {
		apitest.WantAdminError(t, b.Call("POST", "/api/v1/live", body), 400, "ArgumentInvalid")
	}
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/live", `{"follow":`), 400, "IotHubFormatError")
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/live", `{"follow":{"a":{"status":true}}}`, headerLastID, "17"), 400, "ArgumentInvalid")
	apitest.WantAdminError(t, b.Call("POST", "/api/v1/live", `{"follow":{"a":{"status":true}}}`, "Authorization", ""), 401, "IotHubUnauthorizedAccess")
}

// The stream ends with the rights of its client.
func TestAPageEndsWithItsSession(t *testing.T) {
	b := newAdminBench(t)
	b.admin.Heartbeat = 5 * time.Millisecond
	failure := func(error) []byte { return []byte(`{"error":{}}`) }
	w := httptest.NewRecorder()
	r := httptest.NewRequest("POST", "/api/v1/live", nil)
	s := &liveStream{w: eventWriter{EventWriter: rest.EventWriter{Call: b.admin.NewCall(w, r)}}, wake: make(chan struct{}, 1)}
	s.feeds = []*liveFeed{newLiveFeed("a", "t", s.wake)}
	beats := 0
	if err := s.write(t.Context(), b.admin.Heartbeat, func() error {
		if beats++; beats < 3 {
			return nil
		}
		return rest.ErrUnauthorized
	}, failure); err != nil {
		t.Fatal(err)
	}
	if body := w.Body.String(); strings.Count(body, ": heartbeat") != 2 || !strings.HasSuffix(body, "event: a\ndata: {\"error\":{}}\n\n") {
		t.Errorf("%q", body)
	}
}

// What a device sent is data: it can neither end an event nor begin another one.
func TestHostileRecordsPassAsData(t *testing.T) {
	b := newAdminBench(t)
	deep := strings.Repeat("[", 10_000) + strings.Repeat("]", 10_000)
	for i, value := range []string{"a\n\nevent: x\ndata: y\r\r", `{"__proto__":{"x":1}}`, deep, "\"" + strings.Repeat("x", 1<<20) + "\"", "\x00\x1b[31m\u202e", "{\"a\":\n\n1}"} {
		b.topics.records = append(b.topics.records, TopicRecord{Topic: "t", Offset: int64(i), Timestamp: apitest.Time, Key: []byte("k\nid: 1\n"), Value: []byte(value)})
	}
	p := openPage(t, b, `{"a":{"topic":"t"}}`)
	for _, r := range b.topics.records {
		var got struct {
			Offset   int64
			Key      string
			Value    json.RawMessage
			Encoding string
		}
		e := p.next()
		if err := json.Unmarshal([]byte(e.data), &got); err != nil || e.name != "a" || got.Offset != r.Offset || got.Key != string(r.Key) {
			t.Fatalf("record %d is %.200q, %v", r.Offset, e.data, err)
		}
		value := string(got.Value)
		if got.Encoding == "text" {
			if err := json.Unmarshal(got.Value, &value); err != nil {
				t.Fatal(err)
			}
		}
		if want := string(r.Value); value != want && value != strings.ReplaceAll(want, "\n", "") {
			t.Errorf("record %d has %.100q, want %.100q", r.Offset, value, want)
		}
	}
}

// Who signs out is told so by a page that is still open.
func TestAPageIsToldThatItsSessionEnded(t *testing.T) {
	b := newConsoleBench(t)
	s := b.signIn()
	p := openPage(t, b.adminBench, `{"a":{"topic":"t"}}`, "Authorization", "", "Cookie", s.cookie, "x-gemello-session", s.key)
	if got := p.of("a"); got != `{"end":true}` {
		t.Fatal(got)
	}
	if w := s.call("DELETE", "/api/v1/session", ""); w.Code != 204 {
		t.Fatalf("sign out: %d %s", w.Code, w.Body)
	}
	if got := p.of("a"); !strings.Contains(got, "IotHubUnauthorizedAccess") || !strings.Contains(got, "session has expired") {
		t.Errorf("the page is told %s", got)
	}
}

func TestStreamsEndWithTheNode(t *testing.T) {
	stopping := make(chan struct{})
	b := newAdminBench(t, func(o *AdminOptions) { o.Stopping = stopping })
	close(stopping)
	if w := b.Call("POST", "/api/v1/live", `{"follow":{"a":{"status":true}}}`, "Accept", "text/event-stream"); w.Code != 200 {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}
