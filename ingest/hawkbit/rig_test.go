package hawkbit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/ingest"
)

const (
	offerID = 220_000_001
	token   = "TargetToken bH7token0123456789abcdefghijklmn"
	root    = "/DEFAULT/controller/v1/d1"
	offered = root + "/deploymentBase/220000001"
	stopped = root + "/cancelAction/220000001"
	file    = root + "/softwaremodules/220000001/artifacts/fw.swu"
)

var content = []byte(strings.Repeat("0123456789", 10_000))

// rig is a server over TLS with a hub of one device. The hub has a real twin.
type rig struct {
	*testing.T
	server *Server
	web    *httptest.Server

	mu       sync.Mutex // guards the following
	id       string
	offer    *campaign.Offer
	twin     device.Twin
	answers  []campaign.Answer
	refusals []ingest.Refusal
	last     Credentials
	outages  int    // calls of Admit that fail before the hub is available
	busyID   string // a device whose partition is unavailable
	open     func(context.Context) (io.ReadSeeker, error)
}

func newRig(t *testing.T, limits Limits) *rig {
	g := &rig{T: t, id: "d1", twin: device.NewTwin(), offer: &campaign.Offer{ID: offerID, Status: campaign.RowOffered, Image: campaign.Image{
		Name: "fw", Version: "2.0", FileName: "fw.swu", Size: int64(len(content)),
		SHA256: strings.Repeat("a", 64), SHA1: strings.Repeat("b", 40), MD5: strings.Repeat("c", 32),
	}}}
	g.open = func(context.Context) (io.ReadSeeker, error) { return bytes.NewReader(content), nil }
	g.server = New(Options{Hub: g, Limits: limits, Registerer: prometheus.NewRegistry(), Elapsed: func() time.Duration { return time.Hour },
		Refused: func(r ingest.Refusal) { g.with(func() { g.refusals = append(g.refusals, r) }) }})
	g.web = httptest.NewTLSServer(g.server)
	t.Cleanup(func() {
		g.web.CloseClientConnections()
		g.web.Close()
	})
	return g
}

func (g *rig) with(f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	f()
}

func (g *rig) Admit(_ context.Context, c Credentials) (Device, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.last = c
	if g.outages > 0 {
		g.outages--
		return nil, device.ErrUnavailable
	}
	if g.busyID != "" && c.DeviceID == g.busyID {
		return nil, device.ErrUnavailable
	}
	if c.DeviceID != g.id || "TargetToken "+c.Key != token {
		return nil, fmt.Errorf("%w: a secret cause", ingest.ErrUnauthorized)
	}
	return g, nil
}

func (g *rig) Open(ctx context.Context, _ campaign.Image) (io.ReadSeekCloser, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	r, err := g.open(ctx)
	return struct {
		io.ReadSeeker
		io.Closer
	}{r, io.NopCloser(nil)}, err
}

func (g *rig) Offer(context.Context) (*campaign.Offer, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.offer == nil {
		return nil, nil
	}
	offer := *g.offer
	return &offer, nil
}

func (g *rig) Answer(ctx context.Context, a campaign.Answer) error {
	g.with(func() {
		g.answers = append(g.answers, a)
		if a.Status == campaign.CancelConfirmed || a.Status == campaign.CancelRejected {
			g.offer.Cancelling = false
		}
		if a.Status != campaign.CancelRejected {
			g.offer.Status = a.Status
		}
	})
	return g.Report(ctx, fmt.Appendf(nil, `{"gemelloUpdate":{"status":%q}}`, a.Status))
}

func (g *rig) Reported(context.Context) (*device.Section, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	reported := g.twin.Reported
	return &reported, nil
}

func (g *rig) Report(_ context.Context, patch []byte) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := g.twin.ApplyReported(patch, time.Unix(1e9+g.twin.Version, 0))
	return err
}

// begin sends a request with the device's token. The headers are pairs of a name and a value.
func (g *rig) begin(method, target, body string, headers ...string) (*http.Response, error) {
	if strings.HasPrefix(target, "/") {
		target = g.web.URL + target
	}
	req, err := http.NewRequest(method, target, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", token)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	return g.web.Client().Transport.RoundTrip(req) // follows no redirect
}

// response is a response that has been read.
type response struct {
	header http.Header
	body   string
}

// want sends a request and checks the status of the response.
func (g *rig) want(status int, method, target, body string, headers ...string) response {
	g.Helper()
	res, err := g.begin(method, target, body, headers...)
	if err != nil {
		g.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != status {
		g.Fatalf("%s %s: status %d, want %d; body %.200q, error %v", method, target, res.StatusCode, status, text, err)
	}
	if res.ContentLength < 0 {
		g.Errorf("%s %s: the response has no Content-Length, which Zephyr needs", method, target)
	}
	return response{res.Header, string(text)}
}

// links polls and returns the links by name.
func (g *rig) links() map[string]link {
	g.Helper()
	var res pollResponse
	if err := json.Unmarshal([]byte(g.want(200, "GET", root, "").body), &res); err != nil {
		g.Fatal(err)
	}
	return res.Links
}

// wantAnswers checks the statuses of all answers that have reached the hub, and returns the last detail.
func (g *rig) wantAnswers(want string) (detail string) {
	g.Helper()
	var got []string
	g.with(func() {
		for _, a := range g.answers {
			got, detail = append(got, string(a.Status)), a.Detail
		}
	})
	if strings.Join(got, " ") != want {
		g.Fatalf("answers = %q, want %q", got, want)
	}
	return detail
}

func (g *rig) attributes() (text string) {
	g.with(func() { text = string(member(g.twin.Reported.Members(), attributesProperty).AppendJSON(nil)) })
	return text
}

func (g *rig) await(what string, done func() bool) {
	g.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); <-time.After(2 * time.Millisecond) {
		if time.Now().After(deadline) {
			g.Fatalf("timed out waiting for %s", what)
		}
	}
}

func (g *rig) awaitMetric(c prometheus.Collector, want float64) {
	g.Helper()
	g.await(fmt.Sprint("a metric to be ", want), func() bool { return testutil.ToFloat64(c) == want })
}

func feedbackOf(execution, finished string, details ...string) string {
	lines, _ := json.Marshal(details)
	return fmt.Sprintf(`{"status":{"execution":%q,"result":{"finished":%q},"details":%s}}`, execution, finished, lines)
}
