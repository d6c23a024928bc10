package api

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

const (
	// tailFlush is how long a record may wait for company before it is sent.
	tailFlush = 20 * time.Millisecond
	// tailStart is how long the first record, or an error, may take before the
	// client is told that it is listening; an error later is the last line.
	tailStart = time.Second
	// tailWrite is how long a client may take to accept what is sent.
	tailWrite  = 30 * time.Second
	tailBuffer = 32 << 10
	// maxLast is how many of the newest records a request may begin with: they are held
	// in memory to be put in order.
	maxLast = 10_000
)

func (a *Admin) topicRoutes() []adminRoute {
	return []adminRoute{
		{"topics", a.o.Topics == nil, map[string]adminOperation{"GET": {"list_topics", users.ReadTopics, a.listTopics}}},
		{"topics/{topic}/records", a.o.Topics == nil, map[string]adminOperation{"GET": {"tail_topic", users.ReadTopics, a.tailTopic}}},
	}
}

// tailTopic streams the records of a topic as lines of JSON, or counts them.
func (a *Admin) tailTopic(ctx context.Context, c *rest.Call) error {
	if wantsTraffic(c.R.URL.Query()) {
		return a.countTraffic(ctx, c)
	}
	q, err := topicQueryOf(c.Path[3], c.R.URL.Query())
	if err != nil {
		return err
	}
	request, err := q.request()
	if err != nil {
		return err
	}
	var decoder *tailDecoder
	if request.format, err = a.tailFormat(ctx, c, q.Topic); err != nil {
		return err
	} else if request.format != nil {
		decoder = &tailDecoder{format: *request.format}
	}
	limit, lines := 0, 0
	// If records are left out below, the limit is one of lines, not of records read.
	if q.Rate > 0 || !c.User.MayRead(a.o.HubName, q.Topic) {
		limit, request.Limit = request.Limit, 0
	}
	return a.stream(ctx, c, request, q.Where, func(w *lineWriter, r *TopicRecord) (err error) {
		if !w.pass(q.Rate) {
			return nil
		}
		if decoder != nil {
			if r, err = decoder.decode(r); err != nil {
				return err
			}
		}
		err = w.line(recordLine(r))
		if lines++; err == nil && limit > 0 && lines >= limit {
			return errEnough
		}
		return err
	})
}

// Endless returns the context of an answer that goes on until its client or the node stops.
func (a *Admin) Endless(c *rest.Call) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(c.R.Context())
	go func() {
		select {
		case <-a.o.Stopping:
			cancel()
		case <-ctx.Done():
		}
	}()
	return ctx, cancel
}

// errEnough ends a stream before the topic does.
var errEnough = errors.New("the stream ended because the requested number of records has been read")

// stream lets write send the lines that records become, as the user may see them. ctx bounds
// the search for the topic alone.
func (a *Admin) stream(ctx context.Context, c *rest.Call, request TailRequest, condition string, write func(*lineWriter, *TopicRecord) error) error {
	places, err := a.openReader(ctx, &request, condition)
	if err != nil {
		return err
	}
	defer places.release()
	// The writer begins the answer when records are late, and a status can't be taken back.
	if err := a.o.Topics.Find(ctx, request.Topic); err != nil {
		return err
	}
	view, err := a.openView(ctx, c, request.Topic)
	if err != nil {
		return err
	}
	defer view.close()
	// The stream lasts as long as the client listens and its session lasts, not as long as a
	// call.
	ctx, cancel := a.Endless(c)
	defer cancel()
	w := newLineWriter(c)
	w.left = a.Metrics.Skipped
	if request.Follow {
		request.Rest = w.rest
	}
	request.Progress = func(p TailProgress) error {
		places.search.Release()
		w.progress(p.Skipped)
		return ctx.Err()
	}
	view.limit(&request)
	err = a.o.Topics.Tail(ctx, request, func(r *TopicRecord) error {
		if r = view.show(r); r == nil {
			return ctx.Err()
		}
		if err := write(w, r); err != nil {
			return err
		}
		return ctx.Err()
	})
	if ctx.Err() != nil || errors.Is(err, errEnough) {
		err = access.Revoked(c) // nil if the client has gone, which is how following ends
	}
	return w.close(err)
}

// lineWriter gathers lines and sends them when there are many or they are old.
type lineWriter struct {
	c       *rest.Call
	control *http.ResponseController
	mu      sync.Mutex // guards what follows; held while writing to the client
	buf     []byte
	err     error
	closed  bool
	timer   *time.Timer

	begun   bool // the newest records that the request begins with are out
	rate    recordRate
	skipped skipped
	left    prometheus.Counter // nil where nothing is left out
}

func newLineWriter(c *rest.Call) *lineWriter {
	w := &lineWriter{c: c, control: http.NewResponseController(c.W)}
	w.timer = time.AfterFunc(tailStart, func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if !w.closed {
			w.startLocked()
			w.flushLocked()
			w.tellLocked(time.Now(), false)
		}
	})
	return w
}

// pass reports whether one more record is within a rate, 0 for none. It counts from the first
// progress on: the newest records that a request begins with are as many as it has asked for.
func (w *lineWriter) pass(rate int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if w.rate.rate = rate; !w.begun || w.rate.pass(now) {
		return true
	}
	w.skipLocked(1, now)
	return false
}

// rest is how long a rate lets no record pass.
func (w *lineWriter) rest() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.rate.rest(time.Now())
}

// progress notes how many records could not be read.
func (w *lineWriter) progress(skipped int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.begun = true
	w.skipLocked(skipped, time.Now())
}

func (w *lineWriter) skipLocked(n int64, now time.Time) {
	if n > 0 {
		w.skipped.add(n, now)
		w.left.Add(float64(n))
	}
	w.tellLocked(now, false)
}

// tellLocked appends how many records were left out, if it is time.
func (w *lineWriter) tellLocked(now time.Time, last bool) {
	wait, ok := w.skipped.due(now)
	switch {
	case !ok:
	case last || wait == 0:
		w.appendLocked(w.skipped.line())
	case len(w.buf) == 0: // else the timer is set, and looks again
		w.timer.Reset(wait)
	}
}

func (w *lineWriter) startLocked() {
	if w.c.Status == 0 {
		w.c.W.Header().Set("Content-Type", "application/x-ndjson")
		w.c.W.Header().Set("X-Accel-Buffering", "no") // otherwise nginx holds the lines back
		w.c.Status = http.StatusOK
		w.c.W.WriteHeader(http.StatusOK)
	}
}

func (w *lineWriter) line(line []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err != nil {
		return w.err
	}
	w.appendLocked(line)
	return w.err
}

func (w *lineWriter) appendLocked(line []byte) {
	if len(w.buf) == 0 {
		w.timer.Reset(tailFlush)
	}
	w.buf = append(append(w.buf, line...), '\n')
	if len(w.buf) >= tailBuffer {
		w.startLocked()
		w.flushLocked()
	}
}

func (w *lineWriter) flushLocked() {
	if w.err != nil {
		return
	}
	// A server without deadlines has none to move.
	if err := w.control.SetWriteDeadline(time.Now().Add(tailWrite)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		w.err = rest.ErrGone
		return
	}
	if _, err := w.c.W.Write(w.buf); err != nil {
		w.err = rest.ErrGone
		return
	}
	if err := w.control.Flush(); err != nil && !errors.Is(err, http.ErrNotSupported) {
		w.err = rest.ErrGone
	}
	if w.buf = w.buf[:0]; cap(w.buf) > 4*tailBuffer {
		w.buf = nil
	}
}

// close sends what is left. An error before the first line becomes the answer;
// later the status is out, and the last line tells how the stream ended.
func (w *lineWriter) close(err error) error {
	w.timer.Stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.closed = true
	w.tellLocked(time.Now(), true)
	if err != nil && !errors.Is(err, rest.ErrGone) {
		if w.c.Status == 0 && len(w.buf) == 0 {
			return err
		}
		f := w.c.Classify(err)
		w.buf = append(append(w.buf, f.AdminShape(f.Message(err), w.c.RequestID)...), '\n')
	}
	w.startLocked()
	w.flushLocked()
	return nil
}
