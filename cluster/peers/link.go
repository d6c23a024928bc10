package peers

import (
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/gemello/gemello/internal/pause"
)

const (
	// beatEvery is the time between signs of life.
	beatEvery = 500 * time.Millisecond
	// openBeats is how many beats beyond the failure timeout a stream may take to become part of a link.
	openBeats = 2
	// Pauses between attempts to connect.
	firstPause = 20 * time.Millisecond
	maxPause   = 500 * time.Millisecond
	// warnAfter is how many attempts in a row fail before the log says so.
	warnAfter = 15
)

var errSilent = errors.New("the other node has stopped sending; it is overloaded, frozen or unreachable; if it is only slow, raise cluster.failure_timeout")

// link is the way to one other process: two streams, one each way, which either side
// opens to the other.
//
// A stream has an epoch, a number that its sender never uses again. Each frame says
// which epoch the sender hears from the addressee at that time. The link is up when a
// process hears the other say that it hears this one:
//
//	A opens stream 7 to B                        A: out 7
//	B hears it, and opens stream 4 to A          B: out 4, in 7
//	A hears on 4: "B hears 7"                    A: out 7, in 4: up
//	B hears on 7: "A hears 4"                    B: up
//
// While a link is up there is a session, which holds all that is under way. When
// either stream ends, or the other says that it hears another epoch, or nothing, the
// session fails, both streams are cut and this side opens a new one.
//
// Invariants:
//   - Frames of a stream are handled in the order of their numbers. One that is
//     missing breaks the link, so that a message is never lost in silence.
//   - A session has one pair of epochs on both sides, so that no message or answer of
//     an earlier one is taken for one of this.
//   - Silence is counted in beats, not in time: a process that stood still itself
//     finds one beat missing, not the link broken.
//
// The library alone tells nobody that messages were lost, and whether the other side
// lives only when TCP gives up on it, after minutes.
type link struct {
	p       *Peers
	process string
	address string
	retry   chan struct{} // holds one: there is no stream to the other process
	quit    chan struct{}

	mu       sync.Mutex // guards the following, and session
	out      *outbound
	in       *inbound
	session  *session
	closed   bool
	failures int    // attempts to connect since the link was up
	heard    uint64 // in.heard() at the last beat
	silent   int    // beats since
}

func newLink(p *Peers, m Member) *link {
	l := &link{p: p, process: m.Process, address: m.Links, retry: make(chan struct{}, 1), quit: make(chan struct{})}
	l.retry <- struct{}{}
	return l
}

// run opens streams and gives signs of life until the link is closed.
func (l *link) run() {
	beats := time.NewTicker(beatEvery)
	defer beats.Stop()
	backoff := pause.Backoff{First: firstPause, Max: maxPause}
	var due <-chan time.Time
	for {
		select {
		case <-l.retry:
			l.mu.Lock()
			l.failures++
			d := backoff.Delay(l.failures)
			l.mu.Unlock()
			due = time.After(d)
		case <-due:
			due = nil
			l.open()
		case <-beats.C:
			l.tick()
		case <-l.quit:
			return
		}
	}
}

func (l *link) open() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || l.out != nil {
		return
	}
	l.out = l.p.pipe.open(l.p.epochs.Add(1), l.address, l.outEnded)
	l.sendLocked(&envelope{kind: beat})
}

// tick gives a sign of life and looks for the other's.
func (l *link) tick() {
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	limit := int((l.p.detector.timeout(now) + beatEvery - 1) / beatEvery)
	if l.out != nil {
		l.out.ticks++
		if l.session == nil && l.out.ticks > limit+openBeats {
			l.breakLocked(errors.New("the other node is not responding; check that node and the network between the nodes"))
		}
	}
	if l.in != nil {
		l.silent++
		if heard := l.in.heard(); heard != l.heard {
			// One beat can be missed just because the two processes tick at almost the same time.
			if missed := l.silent - 1; missed > 1 {
				l.p.detector.stalled(time.Duration(missed)*beatEvery, now)
			}
			l.p.views.heard(l.process, limit)
			l.heard, l.silent = heard, 0
		}
		if l.silent > limit {
			l.p.detector.timedOut(l.process, now.Add(-time.Duration(l.silent)*beatEvery))
			l.breakLocked(errSilent)
			if l.in != nil {
				l.in.cut()
				l.in = nil
			}
		}
	}
	l.beatLocked()
}

func (l *link) beatLocked() {
	if l.out != nil {
		l.sendLocked(&envelope{kind: beat})
	}
}

// sendLocked sends one frame; the library queues it.
func (l *link) sendLocked(e *envelope) int {
	o := l.out
	o.seq++
	e.to, e.from, e.epoch, e.seq = l.process, l.p.opts.Self.Process, o.epoch, o.seq
	if l.in != nil {
		e.hearing, e.takenMessages, e.takenBytes = l.in.epoch, l.in.takenMessages, l.in.takenBytes
		l.in.toldMessages, l.in.toldBytes = e.takenMessages, e.takenBytes
	}
	frame := e.append(make([]byte, 0, maxHead+len(e.Body)))
	l.p.pipe.send(o, frame)
	return len(frame)
}

// attach takes the stream that the other process has opened.
func (l *link) attach(in *inbound) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed || in.over.Load() || l.in != nil && l.in.epoch >= in.epoch {
		return
	}
	if l.in != nil {
		l.breakLocked(errors.New("the connection was closed, because the other node has opened a new connection"))
		if l.in != nil {
			l.in.cut()
		}
	}
	l.in, l.heard, l.silent = in, 0, 0
	l.beatLocked()
}

func (l *link) inEnded(in *inbound) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.in != in {
		return
	}
	l.in = nil
	if l.session != nil {
		l.breakLocked(errors.New("the other node has closed the connection"))
	}
}

func (l *link) outEnded(o *outbound, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.out == o {
		l.breakLocked(err)
	}
}

// breakLocked ends the stream to the other process and, when the link was up, the
// one from it. A new one is opened.
func (l *link) breakLocked(why error) {
	if l.out != nil {
		l.out.cut()
		l.out = nil
		select {
		case l.retry <- struct{}{}:
		default:
		}
	}
	s := l.session
	if s == nil {
		level := slog.LevelDebug
		if l.failures == warnAfter && !l.closed {
			level = slog.LevelWarn
		}
		l.p.opts.Logger.Log(l.p.ctx, level, "cannot connect to a node that is running; open its cluster ports in both directions",
			"process", l.process, "address", l.address, "err", why)
		return
	}
	l.session = nil
	if l.in != nil {
		l.in.cut()
		l.in = nil
	}
	s.failLocked()
	l.p.metrics.links.Dec()
	l.p.metrics.breaks.Inc()
	l.p.opts.Logger.Log(l.p.ctx, l.level(why), "lost the connection to another node", "process", l.process, "err", why)
	l.p.pipe.post(linkBroke(l.process))
	l.p.views.removeSuspect(l.process)
}

// level keeps what is meant to happen out of the log.
func (l *link) level(why error) slog.Level {
	// A process that shuts down leaves the gossip first, and then closes its connections.
	left := l.p.views.suspected(l.process) && !errors.Is(why, errSilent)
	if left || l.closed || l.p.leaving.Load() {
		return slog.LevelDebug
	}
	return slog.LevelWarn
}

// close is called when the process is no longer in the view.
func (l *link) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return
	}
	l.closed = true
	close(l.quit)
	l.breakLocked(errors.New("the other node has left the cluster"))
	if l.in != nil {
		l.in.cut()
		l.in = nil
	}
}

// hear takes what a frame says of the link itself. It returns the session that the
// frame belongs to, if any, and whether it has just begun. Only the courier calls it.
func (l *link) hear(in *inbound, e *envelope) (s *session, begun bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.in != in || l.out == nil {
		return nil, false
	}
	if e.hearing != l.out.epoch {
		if l.session != nil {
			l.breakLocked(errors.New("the other node is not receiving messages from this node; check that node and the network between the nodes"))
		}
		return nil, false
	}
	if l.session == nil {
		l.session, l.failures, begun = newSession(l), 0, true
		l.p.metrics.links.Inc()
		l.p.detector.linked(l.process, time.Now())
	}
	l.session.creditLocked(e.takenMessages, e.takenBytes)
	return l.session, begun
}

// lose breaks the link when a frame is missing.
func (l *link) lose(in *inbound) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.in == in {
		l.breakLocked(errors.New("messages between the nodes were lost, so the connection is reset"))
		if l.in == in {
			in.cut()
			l.in = nil
		}
	}
}

// take counts a frame as handled, and tells the other process when it may wait for it.
func (l *link) take(in *inbound, size int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	in.takenMessages++
	in.takenBytes += uint64(size)
	if l.in == in && (in.takenMessages-in.toldMessages >= maxMessages/8 || in.takenBytes-in.toldBytes >= maxBytes/8) {
		l.beatLocked()
	}
}
