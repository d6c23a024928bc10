package webhook

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
	"github.com/gemello/gemello/windows/rowid"
)

const testSecret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"

// receiver verifies the signature of each post, and that an ID always has the same body. It
// rejects a body that contains "bad".
type receiver struct {
	*httptest.Server
	t *testing.T

	mu      sync.Mutex
	down    bool
	numbers []int // data.n of each accepted post
	bodies  map[string]string
	ids     map[int]string
}

func newReceiver(t *testing.T) *receiver {
	r := &receiver{t: t, bodies: map[string]string{}, ids: map[int]string{}}
	r.Server = httptest.NewServer(r)
	t.Cleanup(r.Close)
	return r
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return // the sink was stopped
	}
	id := req.Header.Get("Webhook-Id")
	key, _ := base64.StdEncoding.DecodeString(strings.TrimPrefix(testSecret, "whsec_"))
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + req.Header.Get("Webhook-Timestamp") + "." + string(body)))
	if req.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		r.t.Errorf("the post %s has a wrong signature: %v", body, req.Header)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if earlier, ok := r.bodies[id]; ok && earlier != string(body) {
		r.t.Errorf("the ID %s has the bodies %s and %s", id, earlier, body)
	}
	r.bodies[id] = string(body)
	var post struct{ Data struct{ N int } }
	switch {
	case r.down:
		http.Error(w, "maintenance", http.StatusServiceUnavailable)
	case bytes.Contains(body, []byte(`"bad":`)) || json.Unmarshal(body, &post) != nil:
		http.Error(w, "no such alert", http.StatusUnprocessableEntity)
	default:
		if earlier, ok := r.ids[post.Data.N]; ok && earlier != id {
			r.t.Errorf("row %d has the IDs %s and %s", post.Data.N, earlier, id)
		}
		r.numbers, r.ids[post.Data.N] = append(r.numbers, post.Data.N), id
	}
}

func (r *receiver) setDown(down bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.down = down
}

func (r *receiver) delivered() []int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.numbers)
}

func newSink(t *testing.T, d definition.Sink, o SinkOptions) *sink {
	t.Helper()
	s, err := NewSink(d, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s.(*sink)
}

func TestSinkPassesTheSuite(t *testing.T) {
	t.Parallel()
	sinktest.Run(t, sinktest.Kind{New: func(t *testing.T, _ sinktest.Env) sinktest.Destination {
		r := newReceiver(t)
		return sinktest.Destination{
			Sink: func() sinks.Sink {
				return newSink(t, definition.Sink{Webhook: r.URL, Secret: testSecret}, SinkOptions{Private: true})
			},
			BadRow: []byte(`{"bad":true}`), Delivered: r.delivered,
			Outage: func() func() {
				r.setDown(true)
				return func() { r.setDown(false) }
			},
		}
	}})
}

// The example is the one that the libraries of Standard Webhooks test with.
func TestSignatureMatchesThePublishedExample(t *testing.T) {
	const want = "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
	s, err := parseSecrets(NewSecret() + "\n" + testSecret)
	if err != nil {
		t.Fatal(err)
	}
	h := s.headers("msg_p5jXN8AQM9LWM0D4loKWxJek", time.Unix(1614265330, 0), []byte(`{"test": 2432232314}`))
	if got := strings.Fields(h["webhook-signature"][0]); len(got) != 2 || got[1] != want {
		t.Errorf("the signatures are %q, want two with %s last", got, want)
	}
}

func TestNewSinkRejectsBadDefinitionsWithoutShowingSecrets(t *testing.T) {
	const url = "https://hooks.example.com/hush"
	for want, d := range map[string]definition.Sink{
		"must use https":           {Webhook: "http://hooks.example.com/hush"},
		"routing.private_webhooks": {Webhook: "https://127.0.0.1/hush"},
		"whsec_":                   {Webhook: url, Secret: "hush"},
		"at most two":              {Webhook: url, Secret: strings.Repeat(testSecret+" ", 3)},
		"one line":                 {Webhook: url, Authorization: "hush\r\nX: y"},
		"must be JSON":             {Webhook: url, Template: "{{a}} is hot", Headers: "Content-Type: application/json"},
		"line 2 of the headers":    {Webhook: url, Headers: "A: b\nhush"},
		"sets Host":                {Webhook: url, Headers: "host: hush"},
		"--authorization none":     {Webhook: url, Headers: "Authorization: hush", Authorization: "hush"},
		"at most 30d":              {Webhook: url, Quiet: "31d"},
	} {
		if _, err := NewSink(d, SinkOptions{}); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}

func TestCheckConnectsButSendsNoRequest(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("Check has sent a request") }))
	server.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	server.StartTLS()
	defer server.Close()
	d := definition.Sink{Webhook: server.URL + "/hush"}
	trusted := server.Client().Transport.(*http.Transport).TLSClientConfig
	if err := newSink(t, d, SinkOptions{Private: true, TLS: trusted}).Check(t.Context()); err != nil {
		t.Error(err)
	}
	if err := newSink(t, d, SinkOptions{Private: true}).Check(t.Context()); err == nil || !strings.Contains(err.Error(), "certificate") || strings.Contains(err.Error(), "hush") {
		t.Errorf("with an unknown certificate: %v", err)
	}
	d.Webhook = strings.Replace(d.Webhook, "127.0.0.1", "localhost", 1)
	if err := newSink(t, d, SinkOptions{TLS: trusted}).Check(t.Context()); !errors.Is(err, ErrAddress) {
		t.Errorf("with a name of a private address: %v", err)
	}
}

func TestRetryAfterIsPassedOn(t *testing.T) {
	now := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	for value, want := range map[string]time.Duration{
		"120": 2 * time.Minute, "Wed, 02 Jan 2030 03:04:35 GMT": 30 * time.Second,
		"Wed, 02 Jan 2030 03:00:00 GMT": 0, "": 0, "-1": 0, "soon": 0, "99999999999999999999": 0,
	} {
		if got := parseRetryAfter(value, now); got != want {
			t.Errorf("%q: got %v, want %v", value, got, want)
		}
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "7")
		w.WriteHeader(http.StatusTooManyRequests)
	}))
	defer server.Close()
	p := New(Options{Private: true})
	defer p.Close()
	if wait, err := p.send(t.Context(), server.URL, "", nil, nil); wait.retryAfter != 7*time.Second || err == nil || errors.Is(err, ErrRefused) {
		t.Errorf("got %v, %v", wait, err)
	}
}

func TestRepairedRowsAreNotPosted(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the row was posted") }))
	defer server.Close()
	skipped := 0
	w := writer{newSink(t, definition.Sink{Webhook: server.URL}, SinkOptions{Private: true}), sinks.Partition{Skip: func(*sinks.Record) { skipped++ }}}
	record := &sinks.Record{Value: []byte(`{}`), Headers: []eventlog.Header{{Key: rowid.Header, Value: (&rowid.Label{Repaired: true}).Append(nil, nil)}}}
	if err := w.Write(t.Context(), sinks.Batch{Records: []*sinks.Record{record}}); err != nil || skipped != 1 {
		t.Errorf("%d rows were skipped, with the error %v", skipped, err)
	}
}
