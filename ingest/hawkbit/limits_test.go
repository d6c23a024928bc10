package hawkbit

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/connlimit"
	"github.com/gemello/gemello/internal/share"
)

// hookedImage calls a function before each read.
type hookedImage struct {
	io.ReadSeeker
	before func() error
}

func (h hookedImage) Read(p []byte) (int, error) {
	if err := h.before(); err != nil {
		return 0, err
	}
	return h.ReadSeeker.Read(p)
}

// hugeImage is larger than all socket buffers.
type hugeImage struct{}

func (hugeImage) ReadAt(p []byte, _ int64) (int, error) { return len(p), nil }

func openHuge(context.Context) (io.ReadSeeker, error) {
	return io.NewSectionReader(hugeImage{}, 0, 1<<40), nil
}

func TestFastPollsAreLimitedButDoNotBlockAnOutcome(t *testing.T) {
	g := newRig(t, Limits{Requests: throttle.Rate{N: 2, Per: 2 * time.Millisecond}}) // the rig's clock stands still
	for range 5 {
		g.want(401, "GET", root, "", "Authorization", "TargetToken wrong") // uses none of the device's rate
	}
	g.want(200, "GET", root, "")
	g.want(200, "GET", root, "")
	if got := g.want(429, "GET", root, "").header.Get("Retry-After"); got != "1" {
		t.Errorf("Retry-After = %q", got)
	}
	g.awaitMetric(g.server.metrics.delayed, 1)
	g.want(200, "GET", file, "")
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "success"))
	g.wantAnswers("succeeded")
}

func TestDownloadsAndOutcomesWaitForTheHub(t *testing.T) {
	t.Parallel()
	g := newRig(t, Limits{})
	g.with(func() { g.outages = 2 })
	g.want(503, "GET", root, "")
	g.want(206, "GET", file, "", "Range", "bytes=5-")
	g.with(func() { g.outages = 1 })
	g.want(200, "POST", offered+"/feedback", feedbackOf("closed", "success"))
	g.wantAnswers("succeeded")
}

func TestLargeBodiesAreLimited(t *testing.T) {
	g := newRig(t, Limits{})
	post := func(size int, announced int64) int {
		r := httptest.NewRequest("POST", offered+"/feedback", strings.NewReader(feedbackOf("proceeding", "none", strings.Repeat("x", size))))
		r.Header.Set("Authorization", token)
		r.ContentLength = announced
		w := httptest.NewRecorder()
		g.server.ServeHTTP(w, r)
		return w.Code
	}
	if known, chunked := post(1, maxBody+1), post(maxBody, -1); known != 413 || chunked != 413 {
		t.Errorf("statuses = %d and %d, want 413", known, chunked)
	}
	for i := range maxBodies / maxBody {
		if _, err := g.server.bodies.Take(share.Device(strconv.Itoa(i)), maxBody); err != nil {
			t.Fatal(err)
		}
	}
	if large, small := post(connlimit.OwnBytes, -1), post(1, -1); large != 503 || small != 200 {
		t.Errorf("without memory for bodies, a large body gets %d and a small body %d", large, small)
	}
	if n := g.server.bodies.Usage(0).Used; n != maxBodies {
		t.Errorf("%d bytes are still reserved", n-maxBodies)
	}
}

func TestAttributesThatFitNoTwinAreRefused(t *testing.T) {
	g := newRig(t, Limits{})
	for _, body := range []string{
		strings.Repeat("x", 1_200_000), // these two are not JSON, so decoding them would give 400
		`{"data":{"a":[` + strings.Repeat(`{"":0},`, maxAttributeValues/2),
		`{"data":{"a":"` + strings.Repeat("<", 200_000) + `"}}`,
	} {
		g.want(413, "PUT", root+"/configData", body)
	}
}

func TestRanges(t *testing.T) {
	g := newRig(t, Limits{})
	etag := g.want(200, "HEAD", file, "").header.Get("ETag")
	g.want(206, "GET", file, "", "Range", "bytes=-5", "If-Range", etag)
	g.want(200, "GET", file, "", "Range", "bytes=-5", "If-Range", `"other"`)
	g.want(200, "GET", file, "", "Range", "bytes=0-1,5-6")
	g.want(416, "GET", file, "", "Range", "bytes=100000-")
}

func TestBusyNodeDefersOffersAndQueuesDownloads(t *testing.T) {
	g := newRig(t, Limits{Downloads: 1})
	lease, err := g.server.beginDownload(t.Context(), "other")
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := g.links()[deploymentBase]; ok {
		t.Error("a busy node shows an offer that has not begun")
	}
	g.with(func() { g.offer.Status = campaign.RowInstalling })
	if _, ok := g.links()[deploymentBase]; !ok {
		t.Error("a busy node hides an offer that is being installed")
	}
	queued := make(chan int)
	go func() {
		defer close(queued)
		if res, err := g.begin("HEAD", file, ""); err == nil {
			res.Body.Close()
			queued <- res.StatusCode
		}
	}()
	g.await("the download to queue", func() bool { return g.server.downloads.Usage(0).Waiting == 1 })
	g.want(503, "GET", file, "")
	lease.Release()
	if status := <-queued; status != http.StatusOK {
		t.Errorf("the queued download got status %d", status)
	}
}

func TestOneDeviceCannotTakeAllSlots(t *testing.T) {
	s := New(Options{Limits: Limits{Downloads: 100}})
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	takeAll := func(id string) (n int) {
		for ; ; n++ {
			if _, err := s.beginDownload(ended, id); err != nil {
				if status := statusOf(err); status != http.StatusTooManyRequests {
					t.Errorf("a device over its share gets status %d", status)
				}
				return n
			}
		}
	}
	if got := [2]int{takeAll("a"), takeAll("b")}; got != [2]int{87, 11} {
		t.Errorf("the devices got %v slots", got)
	}
	if s.crowded() {
		t.Error("two greedy devices hold up the offers of the others")
	}
}

func TestDownloadOutlivesTheRequestTimeout(t *testing.T) {
	g := newRig(t, Limits{})
	// The request's time is over before the first byte is read.
	ctx, expire := context.WithCancel(t.Context())
	defer expire()
	g.open = func(ctx context.Context) (io.ReadSeeker, error) {
		expire()
		return hookedImage{bytes.NewReader(content), ctx.Err}, nil
	}
	w := httptest.NewRecorder()
	x := &exchange{Server: g.server, route: parseRoute(file), w: w, r: httptest.NewRequest("GET", file, nil), ctx: ctx, device: g}
	if err := x.download(); err != nil || !bytes.Equal(w.Body.Bytes(), content) {
		t.Errorf("got %d bytes and error %v", w.Body.Len(), err)
	}
}

func TestInterruptedDownloadsFreeTheirSlotAndNeverLookComplete(t *testing.T) {
	failing := func(fail func(context.Context) error) func(context.Context) (io.ReadSeeker, error) {
		return func(ctx context.Context) (io.ReadSeeker, error) {
			r := bytes.NewReader(content)
			return hookedImage{r, func() error {
				if r.Len() == len(content) {
					return nil
				}
				return fail(ctx)
			}}, nil
		}
	}
	for name, c := range map[string]struct {
		open   func(context.Context) (io.ReadSeeker, error)
		stall  time.Duration
		reason string
	}{
		"client stops reading": {openHuge, 100 * time.Millisecond, "stalled"},
		"client disconnects":   {openHuge, 0, "client"},
		"storage hangs":        {failing(func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }), 100 * time.Millisecond, "stalled"},
		"storage fails":        {failing(func(context.Context) error { return errors.New("damaged") }), 0, "storage"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newRig(t, Limits{Stall: c.stall})
			g.with(func() { g.open = c.open })
			// Closing a stalled TLS connection takes five seconds, so this test uses plain HTTP.
			g.web.Close()
			g.web = httptest.NewServer(g.server)
			res, err := g.begin("GET", file, "")
			if err == nil { // on a busy machine, the stall can come before the headers
				defer res.Body.Close()
				if c.reason == "client" {
					res.Body.Close()
				}
			}
			g.awaitMetric(g.server.metrics.broken.WithLabelValues(c.reason), 1)
			g.await("the slot to be free", func() bool { return g.server.downloads.Usage(0).Used == 0 })
			if err == nil {
				_, err = io.Copy(io.Discard, res.Body)
			}
			if err == nil {
				t.Error("the download looks complete")
			}
		})
	}
}

func TestMissingImageIsNotFound(t *testing.T) {
	g := newRig(t, Limits{})
	g.with(func() { g.open = func(context.Context) (io.ReadSeeker, error) { return nil, ingest.ErrNotFound } })
	g.want(404, "GET", file, "")
}
