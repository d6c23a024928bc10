package devices

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// testHub is a hub with a registry, reached over TLS like a real one: the MQTT
// server is the real one.
type testHub struct {
	rest  *httptest.Server
	mqtt  string
	owner credential.Policy
	close func()

	mu       sync.Mutex // guards the rest
	keys     map[string]credential.Keys
	sessions map[string]ingest.Session
	ready    map[string]bool // subscribed to methods
	answers  []string        // of methods
	twins    map[string]*testTwin
	connects int
	messages []message
	readOnly bool // the policy has no registry rights
	unacked  bool // no message is acknowledged
	waiting  int
	changed  *sync.Cond // of anything above
}

type message struct {
	device string
	body   []byte
	bag    string
}

const hubName = "127.0.0.1"

func newTestHub(t *testing.T) *testHub {
	t.Helper()
	h := &testHub{keys: make(map[string]credential.Keys), sessions: make(map[string]ingest.Session), ready: make(map[string]bool)}
	h.changed = sync.NewCond(&h.mu)
	keys, err := credential.NewKeys(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	h.owner = credential.Policy{Name: "iothubowner", Permissions: credential.AllPermissions, Keys: keys}
	h.rest = httptest.NewTLSServer(http.HandlerFunc(h.serveREST))
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	h.mqtt = l.Addr().String()
	server := mqtt.New(mqtt.Options{Hub: h, Registrar: testRegistrar{hub: h}, Limits: mqtt.Limits{FailureDelay: time.Millisecond}})
	served := make(chan error, 1)
	go func() { served <- server.ServeTLS(l, &tls.Config{Certificates: h.rest.TLS.Certificates}) }()
	h.close = sync.OnceFunc(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
		defer cancel()
		_ = server.Shutdown(ctx)
		_ = <-served
		h.rest.Close()
	})
	t.Cleanup(h.close)
	return h
}

func (h *testHub) options(t *testing.T, n int, rate float64) Options {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AddCert(h.rest.Certificate())
	return Options{
		Connection: credential.ConnectionString{HostName: hubName, KeyName: h.owner.Name, Key: h.owner.Keys.Primary},
		MQTT:       h.mqtt, HTTPS: h.rest.Listener.Addr().String(),
		TLS: &tls.Config{RootCAs: pool}, Devices: n, Rate: rate,
	}
}

func (h *testHub) serveREST(w http.ResponseWriter, r *http.Request) {
	h.mu.Lock()
	defer h.mu.Unlock()
	id := strings.TrimPrefix(r.URL.Path, "/devices/")
	token, err := credential.ParseToken(r.Header.Get("Authorization"))
	if err == nil {
		_, err = token.Verify(h.owner.Keys, time.Now(), 0)
	}
	if err != nil || r.URL.Query().Get("api-version") == "" {
		http.Error(w, fmt.Sprint(err), http.StatusUnauthorized)
		return
	}
	if h.readOnly {
		http.Error(w, "no right", http.StatusUnauthorized)
		return
	}
	_, exists := h.keys[id]
	switch {
	case r.Method == http.MethodPut && exists:
		http.Error(w, "exists", http.StatusConflict)
		return
	case r.Method == http.MethodPut:
		var body struct{ DeviceID string }
		if b, err := io.ReadAll(r.Body); err != nil || json.Unmarshal(b, &body) != nil || body.DeviceID != id {
			http.Error(w, "body", http.StatusBadRequest)
			return
		}
		h.keys[id], _ = credential.NewKeys(rand.Reader)
	case !exists:
		http.Error(w, "none", http.StatusNotFound)
		return
	}
	fmt.Fprintf(w, `{"deviceId":%q,"authentication":{"type":"sas","symmetricKey":{"primaryKey":%q}}}`, id, h.keys[id].Primary.Reveal())
}

// Connect admits a device with its own key, or with the owner's.
func (h *testHub) Connect(_ context.Context, c ingest.Credentials, s ingest.Session) (ingest.Link, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	token, err := credential.ParseToken(c.Token)
	if err != nil {
		return nil, ingest.ErrUnauthorized
	}
	keys := h.keys[c.DeviceID]
	if token.Policy != "" {
		keys = h.owner.Keys
	}
	if _, err := token.Verify(keys, time.Now(), 0); err != nil || token.Covers([]string{hubName}, "devices", c.DeviceID) != nil {
		return nil, ingest.ErrUnauthorized
	}
	h.connects++
	h.sessions[c.DeviceID] = s
	h.changed.Broadcast()
	return &testLink{hub: h, device: c.DeviceID}, nil
}

type testLink struct {
	hub    *testHub
	device string
}

func (l *testLink) ID() string                               { return l.device }
func (l *testLink) Expires() time.Time                       { return time.Time{} }
func (l *testLink) Renew(context.Context, string) error      { return nil }
func (l *testLink) PublishAll([]ingest.Message, func(error)) { panic("MQTT has no batches") }
func (l *testLink) Publish(m ingest.Message, done func(error)) {
	l.hub.mu.Lock()
	hold := l.hub.unacked
	if hold {
		l.hub.waiting++
	} else {
		l.hub.messages = append(l.hub.messages, message{l.device, m.Body, m.Bag})
	}
	l.hub.changed.Broadcast()
	l.hub.mu.Unlock()
	if !hold {
		done(nil)
	}
}
func (l *testLink) Twin(done func([]byte, error)) {
	l.hub.mu.Lock()
	twin := l.hub.twinOf(l.device)
	twin.reads++
	body := fmt.Sprintf(`{"desired":%s,"reported":%s}`, twin.desired, twin.reported)
	l.hub.changed.Broadcast()
	l.hub.mu.Unlock()
	done([]byte(body), nil)
}
func (l *testLink) PatchReported(patch []byte, _ int64, done func(int64, error)) {
	l.hub.mu.Lock()
	twin := l.hub.twinOf(l.device)
	twin.reported, twin.reports = string(patch), append(twin.reports, string(patch))
	l.hub.changed.Broadcast()
	l.hub.mu.Unlock()
	done(1, nil)
}
func (l *testLink) Settle(string, device.Outcome, func(error)) {}
func (l *testLink) MethodResponse(rid string, status int, body []byte) {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	l.hub.answers = append(l.hub.answers, fmt.Sprint(rid, " ", status, " ", string(body)))
	l.hub.changed.Broadcast()
}
func (l *testLink) Ready(f ingest.Feature, on bool) {
	l.hub.mu.Lock()
	defer l.hub.mu.Unlock()
	if f == ingest.FeatureMethods {
		l.hub.ready[l.device] = on
	}
	l.hub.changed.Broadcast()
}
func (l *testLink) Resumed() (string, bool)               { return "", false }
func (l *testLink) Subscribed(_ string, done func(error)) { done(nil) }
func (l *testLink) Expire(uint32)                         {}
func (l *testLink) Will(ingest.Message)                   {}
func (l *testLink) Close(ingest.Reason, *ingest.Message)  {}

// wait blocks until a condition on the hub holds, which a test's own time-out
// ends if it never does.
func (h *testHub) wait(cond func() bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for !cond() {
		h.changed.Wait()
	}
}

// received returns the messages so far. The server may still be adding some after a fleet has
// stopped.
func (h *testHub) received() []message {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.messages
}

// start runs a fleet until stop, which returns what Run returned.
func start(t *testing.T, o Options) (stop func() (Stats, error)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	type result struct {
		stats Stats
		err   error
	}
	done := make(chan result, 1)
	go func() {
		s, err := Run(ctx, o)
		done <- result{s, err}
	}()
	return func() (Stats, error) {
		cancel()
		r := <-done
		return r.stats, r.err
	}
}

func TestFleetCreatesConnectsAndSends(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	stop := start(t, h.options(t, 50, 2000))
	heard, looked := map[string]bool{}, 0
	h.wait(func() bool {
		for ; looked < len(h.messages); looked++ {
			heard[h.messages[looked].device] = true
		}
		return looked >= 500 && len(heard) == 50
	})
	stats, err := stop()
	if err != nil {
		t.Fatal(err)
	}
	if stats.Acked < 400 || stats.Connected != 50 || stats.Failed != 0 || stats.Reconnect != 0 {
		t.Errorf("stats %+v", stats)
	}
	last := make(map[string]int64)
	for _, m := range h.received() {
		var r struct {
			DeviceID string
			Seq      int64
		}
		if err := json.Unmarshal(m.body, &r); err != nil || r.DeviceID != m.device {
			t.Fatalf("%s sent %s", m.device, m.body)
		}
		if r.Seq != last[m.device]+1 {
			t.Fatalf("%s sent %d after %d", m.device, r.Seq, last[m.device])
		}
		last[m.device] = r.Seq
		if !strings.Contains(m.bag, "application%2Fjson") {
			t.Fatalf("bag %q", m.bag)
		}
	}
}

func TestFleetTakesDevicesThatExist(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	for range 2 {
		stop := start(t, h.options(t, 3, 100))
		n := len(h.received())
		h.wait(func() bool { return len(h.messages) > n+3 })
		if _, err := stop(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestPolicyWithoutRegistryRightsSignsItself(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	h.readOnly = true
	stop := start(t, h.options(t, 2, 100))
	h.wait(func() bool { return len(h.messages) > 3 })
	if _, err := stop(); err != nil {
		t.Fatal(err)
	}
}

func TestOneDeviceWithItsOwnConnectionString(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	h.keys["mine"], _ = credential.NewKeys(rand.Reader)
	o := h.options(t, 1, 100)
	o.Connection = credential.ConnectionString{HostName: hubName, DeviceID: "mine", Key: h.keys["mine"].Primary}
	stop := start(t, o)
	h.wait(func() bool { return len(h.messages) > 3 })
	if _, err := stop(); err != nil || h.received()[0].device != "mine" {
		t.Fatal(err)
	}
}

func TestRefusedCredentialsEndTheRun(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	h.keys["mine"], _ = credential.NewKeys(rand.Reader)
	other, _ := credential.NewKey(rand.Reader)
	o := h.options(t, 1, 100)
	o.Connection = credential.ConnectionString{HostName: hubName, DeviceID: "mine", Key: other}
	if _, err := Run(t.Context(), o); !errors.Is(err, ErrUnauthorized) {
		t.Errorf("error %v", err)
	}
}

// This test is not parallel, because the hub of another test could take the closed port.
func TestAHubThatIsNotThereIsNamed(t *testing.T) {
	h := newTestHub(t)
	o := h.options(t, 1, 1)
	h.close()
	if _, err := Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), o.HTTPS) {
		t.Errorf("error %v", err)
	}
}

func TestLostConnectionsComeBack(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	stop := start(t, h.options(t, 4, 200))
	// A device sends its second message only after it has counted its connection.
	eachSendsTwice := func(from int) func() bool {
		return func() bool {
			sent, devices := map[string]int{}, 0
			for _, m := range h.messages[from:] {
				if sent[m.device]++; sent[m.device] == 2 {
					devices++
				}
			}
			return devices == 4
		}
	}
	h.wait(eachSendsTwice(0))
	h.mu.Lock()
	for _, s := range h.sessions {
		s.Close(ingest.ReasonTakenOver)
	}
	h.mu.Unlock()
	n := 0
	h.wait(func() bool { n = len(h.messages); return h.connects == 8 })
	h.wait(eachSendsTwice(n))
	stats, err := stop()
	if err != nil || stats.Reconnect != 4 || stats.Connected != 4 {
		t.Errorf("stats %+v, %v", stats, err)
	}
}

// Two servers stand for two nodes of one hub: devices use both, and the one that is left.
func TestDevicesGoOnThroughAnotherNode(t *testing.T) {
	t.Parallel()
	one, other := newTestHub(t), newTestHub(t)
	other.owner = one.owner
	one.readOnly = true // so devices sign with the policy's key, which both know
	var gone atomic.Bool
	o := one.options(t, 16, 400)
	o.TLS.RootCAs.AddCert(other.rest.Certificate())
	var timeouts atomic.Int64
	o.Logger = slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if err, ok := a.Value.Any().(error); ok && errors.Is(err, context.DeadlineExceeded) {
			timeouts.Add(1)
		}
		return a
	}}))
	o.Through = func() []string {
		if gone.Load() {
			return []string{other.mqtt}
		}
		return []string{one.mqtt, other.mqtt}
	}
	stop := start(t, o)
	for _, h := range []*testHub{one, other} {
		h.wait(func() bool { return len(h.messages) > 0 })
	}
	one.mu.Lock()
	there := one.connects
	one.unacked = true
	one.mu.Unlock()
	// Each device of the node that goes waits for an acknowledgement.
	one.wait(func() bool { return one.waiting == there })
	gone.Store(true)
	one.mu.Lock()
	for _, s := range one.sessions {
		s.Close(ingest.ReasonTakenOver)
	}
	one.mu.Unlock()
	other.wait(func() bool {
		heard := map[string]bool{}
		for _, m := range other.messages {
			heard[m.device] = true
		}
		return len(heard) == 16
	})
	if n := timeouts.Load(); n > 0 {
		t.Errorf("%d devices waited until their timeout for an acknowledgement on a lost connection", n)
	}
	stats, err := stop()
	if err != nil || stats.Reconnect != int64(there) || stats.Connected != 16 {
		t.Errorf("%d devices have changed the node: stats %+v, %v", there, stats, err)
	}
}

func TestAFirstConnectionIsTriedAgainAfterAReset(t *testing.T) {
	t.Parallel()
	busy := httptest.NewUnstartedServer(nil)
	busy.Config.ErrorLog = slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	busy.TLS = &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		return nil, errors.Join(hello.Conn.(*net.TCPConn).SetLinger(0), hello.Conn.Close())
	}}
	busy.StartTLS()
	defer busy.Close()
	h := newTestHub(t)
	for resets, connects := range map[int]bool{1: true, 5: false} {
		ctx, cancel := context.WithCancel(t.Context())
		o, attempts := h.options(t, 1, 1), 0
		o.ReportEvery, o.Report = time.Millisecond, func(Stats) { cancel() }
		o.Through = func() []string {
			attempts++
			if attempts <= resets {
				return []string{busy.Listener.Addr().String()}
			}
			return []string{h.mqtt}
		}
		stats, err := Run(ctx, o)
		cancel()
		if (err == nil) != connects || (stats.Connected == 1) != connects {
			t.Errorf("after %d resets, %d devices are connected: %v", resets, stats.Connected, err)
		}
	}
}

func TestNoNodeIsAnErrorOfTheFirstConnection(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	o := h.options(t, 1, 1)
	o.Through = func() []string { return nil }
	if _, err := Run(t.Context(), o); err == nil || !strings.Contains(err.Error(), "no node of the hub accepts") {
		t.Errorf("%v", err)
	}
}

func TestAHubThatDoesNotAcknowledgeGetsOneMessageADevice(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	h := newTestHub(t)
	h.unacked = true
	reported := make(chan Stats, 16)
	o := h.options(t, 3, 1000)
	o.ReportEvery = 100 * time.Millisecond
	o.Report = func(s Stats) {
		select {
		case reported <- s:
		default:
		}
	}
	stop := start(t, o)
	h.wait(func() bool { return h.waiting == 3 })
	for s := range reported {
		if s.Behind > 100 {
			break
		}
	}
	stats, err := stop()
	if err != nil || stats.Acked != 0 {
		t.Errorf("stats %+v, %v", stats, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	// A device that gave up waiting has connected again with the same message.
	if h.waiting < 3 || h.waiting > h.connects {
		t.Errorf("%d messages in flight on %d connections of 3 devices", h.waiting, h.connects)
	}
}

// A simulated device answers a method with what it was sent.
func TestSimulatedDevicesAnswerMethods(t *testing.T) {
	t.Parallel()
	h := newTestHub(t)
	stop := start(t, h.options(t, 1, 100))
	h.wait(func() bool { return len(h.messages) > 0 && h.ready["sim-0001"] })
	h.mu.Lock()
	s := h.sessions["sim-0001"]
	h.mu.Unlock()
	if !s.Method("r1", "reboot", []byte(`{"a":1}`)) {
		t.Fatal("the device is not subscribed")
	}
	h.wait(func() bool { return len(h.answers) > 0 })
	if got := h.answers[0]; got != `r1 200 {"a":1}` {
		t.Errorf("answer %s", got)
	}
	if _, err := stop(); err != nil {
		t.Error(err)
	}
}
