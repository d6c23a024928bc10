package hub

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/topicread"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

// livePage is a stream of POST /live from a node.
type livePage struct {
	t     *testing.T
	lines *bufio.Scanner
	id    string
	close func()
}

func openPage(n *wiretest.Node, follow, after string) *livePage {
	n.T.Helper()
	return openLivePage(n.T, n.HTTP.Transport, n.Info.Admin, n.Secret, follow, after)
}

func openLivePage(t *testing.T, transport http.RoundTripper, admin, secret, follow, after string) *livePage {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*hubtest.Patience)
	r, err := http.NewRequestWithContext(ctx, "POST", admin+"/api/v1/live", strings.NewReader(`{"follow":`+follow+`}`))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+secret)
	r.Header.Set("Accept", "text/event-stream")
	if after != "" {
		r.Header.Set("Last-Event-ID", after)
	}
	client := &http.Client{Transport: transport}
	resp, err := client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	p := &livePage{t: t, lines: bufio.NewScanner(resp.Body), close: func() { cancel(); resp.Body.Close() }}
	p.lines.Buffer(nil, 8<<20)
	t.Cleanup(p.close)
	if resp.StatusCode != http.StatusOK {
		t.Fatal(resp.Status)
	}
	return p
}

// pageData is what the tests read of an event.
type pageData struct {
	Partition int32
	Offset    *int64
	Key       string
	Skipped   int64
	End       bool
	Kind      string
	Error     *struct{ Code, Message string }
}

// next returns the next event of a name.
func (p *livePage) next(of string) (d pageData) {
	p.t.Helper()
	name := ""
	for p.lines.Scan() {
		field, value, _ := strings.Cut(p.lines.Text(), ": ")
		switch field {
		case "event":
			name = value
		case "id":
			p.id = value
		case "data":
			if name != of {
				if strings.HasPrefix(value, `{"error"`) {
					p.t.Logf("%s: %s", name, value)
				}
				continue
			}
			if err := json.Unmarshal([]byte(value), &d); err != nil {
				p.t.Fatalf("%.200s: %v", value, err)
			}
			return d
		}
	}
	p.t.Fatalf("the stream has ended: %v", p.lines.Err())
	return d
}

// A page that breaks off again and again sees each message once.
func TestAPageResumesWithoutLossOrRepetition(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	n := newWireNode(t)
	devices := []string{"d1", "d2", "d3", "d4"}
	for _, id := range devices {
		n.Device(id)
	}
	follow := `{"m":{"topic":"gemello.events","where":"n >= 0"},"rows":{"query":"SELECT * FROM devices"}}`
	p := openPage(n.Node, follow, "")
	for !p.next("m").End {
	}
	seen, sent := map[string]bool{}, 0
	for range 4 {
		for range 5 {
			for _, id := range devices {
				n.Message(id, fmt.Sprintf(`{"n":%d}`, sent))
				sent++
			}
		}
		for range 15 { // and leaves the others for the next page
			if d := p.next("m"); d.Offset != nil {
				at := fmt.Sprintf("%d:%d", d.Partition, *d.Offset)
				if seen[at] {
					t.Errorf("%s came twice", at)
				}
				seen[at] = true
			}
		}
		p.close()
		p = openPage(n.Node, follow, p.id)
	}
	for len(seen) < sent {
		if d := p.next("m"); d.Offset != nil {
			at := fmt.Sprintf("%d:%d", d.Partition, *d.Offset)
			if seen[at] {
				t.Errorf("%s came twice", at)
			}
			seen[at] = true
		}
	}
}

// rigPage follows topics of a log through an API without a node.
func rigPage(t *testing.T, r *topicsRig, follow string) (*livePage, *api.Admin) {
	t.Helper()
	const secret = "0123456789abcdef"
	admin, err := api.NewAdmin(api.AdminOptions{Token: secret, Hosts: []string{"127.0.0.1"}, Topics: r.Reader})
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(admin)
	t.Cleanup(server.Close)
	return openLivePage(t, server.Client().Transport, server.URL, secret, follow, ""), admin
}

// One name fails and says why; the others go on. It goes on, too, with the topic that is made next
// under its name.
func TestATopicThatIsDeletedIsFollowedWhenItIsMadeAgain(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the next look for the topic
	r := newTopicsRig(t)
	r.topic("gone", 2)
	r.topic("stays", 2)
	p, _ := rigPage(t, r, `{"gone":{"topic":"gone"},"stays":{"topic":"stays"}}`)
	for !p.next("gone").End {
	}
	if err := r.Log.DeleteTopics(t.Context(), "gone"); err != nil {
		t.Fatal(err)
	}
	if d := p.next("gone"); d.Error == nil || d.Error.Code != "NotFound" || !strings.Contains(d.Error.Message, "deleted") {
		t.Errorf("a topic that was deleted: %+v", d)
	}
	r.append(eventlog.Record{Topic: "stays", Value: []byte("1")})
	for p.next("stays").Offset == nil {
	}
	r.topic("gone", 3)
	r.append(eventlog.Record{Topic: "gone", Value: []byte("1")})
	for {
		if d := p.next("gone"); d.Error != nil {
			t.Fatalf("the next one: %+v", d)
		} else if d.Offset != nil {
			break
		}
	}
}

// A page that does not read for a while gets the newest records, and the number of the others.
func TestASlowPageMissesRecordsAndNoCount(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	r := newTopicsRig(t)
	r.topic("t", 1)
	p, admin := rigPage(t, r, `{"a":{"topic":"t"}}`)
	for !p.next("a").End {
	}
	// How many records fill the buffers of the connection depends on the system.
	sent := int64(0)
	value := make([]byte, 10<<10)
	for deadline := time.Now().Add(hubtest.Patience); testutil.ToFloat64(admin.Metrics.Skipped) == 0; sent++ {
		if time.Now().After(deadline) {
			t.Fatalf("none of %d records was left out", sent)
		}
		r.append(eventlog.Record{Topic: "t", Value: value})
	}
	records, skipped := int64(0), int64(0)
	for records+skipped < sent {
		switch d := p.next("a"); {
		case d.Offset != nil:
			records++
		case d.Skipped > 0:
			skipped += d.Skipped
		default:
			t.Fatalf("after %d records and %d skipped comes %+v", records, skipped, d)
		}
	}
	if records+skipped != sent || skipped == 0 || records == 0 {
		t.Errorf("%d records and %d skipped of %d", records, skipped, sent)
	}
	r.append(eventlog.Record{Topic: "t", Value: []byte("1")})
	if d := p.next("a"); d.Offset == nil || *d.Offset != sent {
		t.Errorf("then comes %+v, want the record at %d", d, sent)
	}
}

// topicsRig reads topics of a log without a node.
type topicsRig struct {
	topicread.Reader
	t        *testing.T
	appender *eventlog.Appender
}

func newTopicsRig(t *testing.T) *topicsRig {
	t.Helper()
	log, _ := logtest.Start(t, logtest.Options{Remote: true})
	r := &topicsRig{Reader: topicread.Reader{Log: log, Hub: "h", Commits: time.Millisecond}, t: t}
	r.topic("h.device-log", 1)
	var err error
	r.appender, err = log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.appender.Close)
	return r
}

func (r *topicsRig) topic(name string, partitions int32) {
	r.t.Helper()
	if err := r.Log.EnsureTopics(r.t.Context(), eventlog.TopicSpec{Name: name, Partitions: partitions}); err != nil {
		r.t.Fatal(err)
	}
}

// append writes records, each once the one before is there.
func (r *topicsRig) append(records ...eventlog.Record) {
	r.t.Helper()
	for i := range records {
		done := make(chan error, 1)
		r.appender.Append(r.t.Context(), &records[i], func(_ *eventlog.Record, err error) { done <- err })
		if err := <-done; err != nil {
			r.t.Fatal(err)
		}
	}
}
