package hub

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// pager is a web server that takes, refuses or is out of order.
type pager struct {
	*httptest.Server

	mu      sync.Mutex        // guards the following
	down    bool              // answers 503
	posts   int               // in all
	batches [][]posted        // that were taken
	auth    map[string]string // by path, the last authorization that was not empty
	queries map[string]bool
}

// wrongQuery reports whether a post came with another query.
func (p *pager) wrongQuery(want string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.queries[want] || len(p.queries) != 1
}

type posted struct {
	ID         string `json:"Id"`
	Source     string
	Properties map[string]string
	System     map[string]string `json:"SystemProperties"`
	Body       any
}

// newPager refuses every batch that holds a body with bad.
func newPager(t *testing.T) *pager {
	p := &pager{auth: map[string]string{}, queries: map[string]bool{}}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		p.mu.Lock()
		defer p.mu.Unlock()
		p.posts++
		p.auth[r.URL.Path] = cmp.Or(r.Header.Get("Authorization"), p.auth[r.URL.Path])
		p.queries[r.URL.RawQuery] = true
		var batch []posted
		switch {
		case p.down:
			w.WriteHeader(http.StatusServiceUnavailable)
		case err != nil || json.Unmarshal(body, &batch) != nil:
			w.WriteHeader(http.StatusBadRequest)
		case strings.Contains(string(body), `"bad"`):
			w.WriteHeader(http.StatusUnprocessableEntity)
		default:
			p.batches = append(p.batches, batch)
		}
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *pager) set(down bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.down = down
}

// bodies are those that were taken, in order; ids those by which they were known.
func (p *pager) taken() (bodies, ids []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, b := range p.batches {
		for _, m := range b {
			bodies, ids = append(bodies, fmt.Sprint(m.Body)), append(ids, m.ID)
		}
	}
	return bodies, ids
}

func (p *pager) attempts() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.posts
}

// A running node posts what a route takes in order and in batches, tries again
// while the receiver is out of order, over a restart too, and makes dead letters
// of what it refuses.
func TestAWebhookGetsWhatItsRouteTakes(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	p := newPager(t)
	c := wiretest.Config(t.TempDir())
	c.Routing.PrivateWebhooks = true
	n := wiretest.NewClient(startTestNode(t, Options{Config: c}))
	n.Device("d1")
	const key = "k3y-in-the-url"
	to := []string{"webhook:pager"}
	applyRoutes(n, config.Config{
		Webhooks:    []config.WebhookConfig{{Name: "pager", URL: p.URL + "/hook?code=" + key, AuthorizationFile: configtest.File(t, "token", "Bearer s3cret\n")}},
		Routes:      []config.RouteConfig{{Name: "all", Source: devices.SourceTelemetry, Endpoints: to, Enabled: true}},
		Enrichments: []config.EnrichmentConfig{{Key: "hub", Value: "$iothubname", Endpoints: to}},
	})
	send := func(bodies ...string) {
		t.Helper()
		for _, b := range bodies {
			n.Message("d1", b)
		}
	}
	status := func() (w api.Webhook) {
		t.Helper()
		var s api.RoutingStatus
		if err := json.Unmarshal([]byte(n.Must("GET", "/routing", "")), &s); err != nil || len(s.Webhooks) != 1 {
			t.Fatalf("%+v, %v", s, err)
		}
		if w := s.Webhooks[0]; w.URL != p.URL+"/…" || strings.Contains(w.Cause, key) {
			t.Errorf("shown is %q, %q", w.URL, w.Cause)
		}
		return s.Webhooks[0]
	}
	want := func(bodies ...string) {
		t.Helper()
		hubtest.Eventually(t, fmt.Sprintf("posts of %q", bodies), func() bool { got, _ := p.taken(); return len(got) >= len(bodies) })
		if got, _ := p.taken(); !slices.Equal(got, bodies) {
			t.Fatalf("taken %q, want %q", got, bodies)
		}
	}
	// A local user without credentials says nothing in the hub's name.
	stranger, err := kgo.NewClient(kgo.SeedBrokers(n.Info.Kafka...))
	if err != nil {
		t.Fatal(err)
	}
	defer stranger.Close()
	forged := &kgo.Record{Topic: "gemello.webhook.pager", Value: []byte(`"forged"`)}
	if err := stranger.ProduceSync(t.Context(), forged).FirstErr(); err == nil {
		t.Error("a stranger wrote to the webhook's topic")
	}
	send(`"first"`)
	want("first")
	p.mu.Lock()
	if m := p.batches[0][0]; m.Source != "Telemetry" || m.System["connectionDeviceId"] != "d1" || m.Properties["hub"] != "gemello" || p.auth["/hook"] != "Bearer s3cret" {
		t.Errorf("posted %+v, authorization %v", m, p.auth)
	}
	p.mu.Unlock()
	// The lag follows the committed position, which passes a delivered message a little later.
	hubtest.Eventually(t, "the commit of the first message", func() bool { return status().Lag == 0 })

	p.set(true)
	before := p.attempts()
	send(`"a"`, `"b"`, `"bad"`, `"c"`)
	hubtest.Eventually(t, "a second attempt", func() bool { return p.attempts() >= before+2 })
	if w := status(); w.State != "retrying" || !strings.Contains(w.Cause, "503") || w.Delivered != 1 || !w.Authorized {
		t.Errorf("out of order: %+v", w)
	}
	endpoint := func() api.RoutingEndpoint {
		t.Helper()
		var s api.RoutingStatus
		err := json.Unmarshal([]byte(n.Must("GET", "/routing", "")), &s)
		i := slices.IndexFunc(s.Endpoints, func(e api.RoutingEndpoint) bool { return e.Name == "webhook:pager" })
		if err != nil || i < 0 {
			t.Fatalf("%+v, %v", s, err)
		}
		return s.Endpoints[i]
	}
	var waited api.RoutingEndpoint
	hubtest.Eventually(t, "4 waiting messages", func() bool { waited = endpoint(); return waited.Waiting == 4 })
	if age := time.Since(waited.Oldest); age < 0 || age > hubtest.Patience {
		t.Errorf("4 messages wait, shown are %+v", waited)
	}
	n.Stop()
	n.Node = startTestNode(t, Options{Config: c})
	hubtest.Eventually(t, "an attempt after the restart", func() bool { return status().State == "retrying" })
	if e := endpoint(); e.Waiting != 4 || !e.Oldest.Equal(waited.Oldest) {
		t.Errorf("4 messages wait since %v, after a restart shown are %+v", waited.Oldest, e)
	}
	send(`"d"`)
	p.set(false)
	want("first", "a", "b", "c", "d")
	_, ids := p.taken()
	if slices.Sort(ids); len(slices.Compact(ids)) != 5 {
		t.Errorf("messages share their ids: %q", ids)
	}
	hubtest.Eventually(t, "the dead letter", func() bool { return status().DeadLetters == 1 })
	dead := n.Must("GET", "/topics/gemello.dead-letter/records?from=start&follow=false", "")
	var record struct {
		Value struct{ Reason, Detail, Payload string }
	}
	if err := json.Unmarshal([]byte(dead), &record); err != nil { // as several would be
		t.Fatalf("dead letters %s: %v", dead, err)
	}
	if row := record.Value; row.Reason != partition.ReasonWebhook || row.Payload != `"bad"` || !strings.Contains(row.Detail, "422") {
		t.Errorf("dead letter %s", dead)
	}
	if strings.Count(record.Value.Detail, "rejected the request") != 1 {
		t.Errorf("the dead letter does not state its cause exactly once: %s", record.Value.Detail)
	}
	hubtest.Eventually(t, "the end of the wait", func() bool { w := status(); return w.State == "idle" && w.Lag == 0 })
	hubtest.Eventually(t, "no waiting messages", func() bool { e := endpoint(); return e.Waiting == 0 && e.Oldest.IsZero() })
	if strings.Contains(n.Must("GET", "/backup", ""), key) || strings.Contains(dead, key) {
		t.Error("the key of the URL is in the backup or the dead letter")
	}
	// A URL as it is shown keeps the one that is there, with its authorization.
	applyRoutes(n, config.Config{Webhooks: []config.WebhookConfig{{Name: "pager", URL: p.URL + "/…"}}})
	send(`"e"`)
	want("first", "a", "b", "c", "d", "e")
	if w := status(); !w.Authorized || p.wrongQuery("code="+key) {
		t.Errorf("after its shown URL was applied: %+v", w)
	}

	// What waits is posted as one batch, and another address needs its own
	// authorization.
	p.set(true)
	before = p.attempts()
	send(`"x0"`)
	hubtest.Eventually(t, "an attempt", func() bool { return p.attempts() > before })
	for i := 1; i < 10; i++ {
		send(fmt.Sprintf(`"x%d"`, i))
	}
	p.mu.Lock()
	p.batches = nil
	p.mu.Unlock()
	applyRoutes(n, config.Config{Webhooks: []config.WebhookConfig{{Name: "pager", URL: p.URL + "/moved"}}})
	p.set(false)
	want("x0", "x1", "x2", "x3", "x4", "x5", "x6", "x7", "x8", "x9")
	p.mu.Lock()
	defer p.mu.Unlock()
	if auth, posted := p.auth["/moved"]; len(p.batches) > 5 || !posted || auth != "" {
		t.Errorf("%d batches, authorization %v", len(p.batches), p.auth)
	}
}
