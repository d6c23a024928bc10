package peers

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/encoding/protowire"
)

// Message is what one process tells another.
type Message struct {
	Partition int32 // this and Claim are the callers' matter
	Claim     int64
	Body      []byte
}

// Peers are the other processes of the hub, and this one's place among them. Its
// methods may be called from any goroutine; Stop not from callbacks.
type Peers struct {
	opts     Options
	metrics  *metrics
	views    *views
	pipe     *pipe
	gossip   *gossip
	detector detector
	epochs   atomic.Uint64
	leaving  atomic.Bool

	ctx    context.Context // ends when Stop begins to close links
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	stop   sync.Once

	mu      sync.Mutex          // guards the following; taken before link.mu
	links   map[string]*link    // to the other members of the view
	streams map[string]*inbound // the last one of each process, also before it is in the view
	closed  bool
}

// linkBroke is posted to the courier, so that Link hears of it in order.
type linkBroke string

// Start opens both ports and looks for the other processes, in the background. The
// error says which option is wrong, or which port is taken.
func Start(o Options) (*Peers, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("invalid cluster options: %w", err)
	}
	m, err := newMetrics(o.Registerer)
	if err != nil {
		return nil, fmt.Errorf("cannot register the metrics of the connections between nodes: %w", err)
	}
	p := &Peers{opts: o, metrics: m, views: newViews(), links: map[string]*link{}, streams: map[string]*inbound{}}
	p.detector.base = o.FailureTimeout
	p.ctx, p.cancel = context.WithCancel(context.Background())
	if err := p.start(); err != nil {
		p.cancel()
		m.unregister(o.Registerer)
		return nil, fmt.Errorf("cannot start this node's cluster networking: %w", err)
	}
	return p, nil
}

func (p *Peers) start() error {
	k, err := newKeys(p.opts.Hub, p.opts.Key, p.opts.Now())
	if err != nil {
		return err
	}
	server, client := k.tls(p.views.alone)
	t, err := listen(&p.opts, k, newGate(portGossip, p.metrics, p.opts.Logger), server, client)
	if err != nil {
		return err
	}
	host, port, err := splitAddress(p.opts.Listen)
	if err == nil {
		if port != 0 {
			port++
		}
		in := &receiver{self: p.opts.Self.Process, opened: p.streamOpened, closed: p.streamClosed}
		p.pipe, err = startPipe(&p.opts, host, port, newGate(portLinks, p.metrics, p.opts.Logger), server, client, in, p.receive)
	}
	if err != nil {
		return errors.Join(err, t.Shutdown())
	}
	port = p.pipe.port
	if p.opts.Advertise != "" {
		port = t.address.Port + 1
	}
	p.gossip, err = startGossip(&p.opts, p.views, t, port, p.Linked)
	if err != nil {
		return errors.Join(err, t.Shutdown(), p.pipe.close(p.ctx))
	}
	p.follow()
	p.tasks.Go(func() {
		for {
			select {
			case <-p.views.changed:
				p.follow()
			case <-p.ctx.Done():
				return
			}
		}
	})
	p.tasks.Go(func() { p.gossip.joinMissing(p.ctx) })
	p.tasks.Go(func() { p.watchStalls(p.ctx) })
	return nil
}

// View is the current one.
func (p *Peers) View() View { return p.views.current() }

// Linked returns the processes to which a link is up, sorted. Each of them is in the view, and
// hears this process as well as being heard by it.
func (p *Peers) Linked() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var up []string
	for process, l := range p.links {
		l.mu.Lock()
		if l.session != nil {
			up = append(up, process)
		}
		l.mu.Unlock()
	}
	slices.Sort(up)
	return up
}

// Subscribe calls f with the current view before it returns and then with each new
// one, in order, never two at a time; when several come at once, with the last. f must
// not block, must not change the view's slice, and must not call Subscribe or cancel;
// after cancel has returned it isn't called again.
func (p *Peers) Subscribe(f func(View)) (cancel func()) { return p.views.subscribe(f) }

// Update changes Weight, Leaving, Full and NoLog of this process and tells the others.
func (p *Peers) Update(f func(*Member)) error {
	if err := p.gossip.update(f); err != nil {
		return fmt.Errorf("cannot update this node's cluster membership data: %w", err)
	}
	return nil
}

// Request sends a message of up to 4 MiB to another process and waits for its answer, of up to 32 MiB.
// Errors are ErrBusy, ErrUnreachable, ErrBroken, ctx's, or that the message is too
// long. After ctx's the message may have been handled or be handled yet.
func (p *Peers) Request(ctx context.Context, process string, m Message) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	var id uint64
	var c *call
	s, err := p.with(process, m, func(s *session) (err error) {
		id, c, err = s.callLocked(m)
		return err
	})
	if err != nil {
		return nil, err
	}
	select {
	case r := <-c.done:
		if r.err != nil {
			return nil, fmt.Errorf("the request to node '%s' failed: %w", process, r.err)
		}
		return r.body, nil
	case <-ctx.Done():
		s.giveUp(id)
		return nil, fmt.Errorf("node '%s' did not respond: %w", process, ctx.Err())
	}
}

// Send sends a message of up to 4 MiB that has no answer: nil means that it is under
// way. It is lost when the link breaks before it is there; Link tells.
func (p *Peers) Send(process string, m Message) error {
	_, err := p.with(process, m, func(s *session) error { return s.sendLocked(message, 0, m) })
	return err
}

// with calls f with the session of the link to a process.
func (p *Peers) with(process string, m Message, f func(*session) error) (s *session, err error) {
	if len(m.Body) > maxRequest {
		return nil, fmt.Errorf("cannot send a message of %d bytes to node '%s'; at most %d are allowed", len(m.Body), process, maxRequest)
	}
	p.mu.Lock()
	l := p.links[process]
	p.mu.Unlock()
	err = ErrUnreachable
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		if s = l.session; s != nil {
			err = f(s)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot send a request to node '%s': %w", process, err)
	}
	return s, nil
}

// follow makes links to new members and closes those to members that are gone, then
// tells subscribers.
func (p *Peers) follow() {
	v := p.views.current()
	p.metrics.processes.Set(float64(len(v.Members)))
	p.mu.Lock()
	for process, l := range p.links {
		if _, there := v.Member(process); !there {
			delete(p.links, process)
			l.close()
		}
	}
	for _, m := range v.Members {
		if m.Process == p.opts.Self.Process || p.links[m.Process] != nil || p.closed {
			continue
		}
		l := newLink(p, m)
		p.links[m.Process] = l
		if in := p.streams[m.Process]; in != nil {
			l.attach(in)
		}
		p.tasks.Go(l.run)
	}
	p.mu.Unlock()
	p.views.tell()
}

// streamOpened is called when another process has opened a stream to this one.
func (p *Peers) streamOpened(in *inbound) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if last := p.streams[in.process]; last != nil && last.epoch >= in.epoch {
		return errors.New("the connection was rejected, because the other node has already opened a newer connection")
	}
	p.streams[in.process] = in
	if l := p.links[in.process]; l != nil {
		l.attach(in)
	}
	return nil
}

func (p *Peers) streamClosed(in *inbound) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.streams[in.process] == in {
		delete(p.streams, in.process)
	}
	if l := p.links[in.process]; l != nil {
		l.inEnded(in)
	}
}

// receive is the courier: it alone calls Handle and Link.
func (p *Peers) receive(m any) {
	switch m := m.(type) {
	case linkBroke:
		p.guard(func() { p.opts.Link(string(m), false) })
	case []byte:
		p.receiveFrame(m)
	}
}

func (p *Peers) receiveFrame(frame []byte) {
	e, err := readEnvelope(frame)
	if err != nil {
		p.opts.Logger.Debug("dropped a cluster message", "err", err) // the next one will miss it
		return
	}
	p.mu.Lock()
	in, l := p.streams[e.from], p.links[e.from]
	p.mu.Unlock()
	if in == nil || in.epoch != e.epoch {
		return // its stream has ended
	}
	in.waiting.Add(-1)
	in.waitingBytes.Add(-int64(protowire.SizeTag(1) + protowire.SizeBytes(len(frame)))) // as it came
	if e.seq != in.next {
		if l != nil {
			l.lose(in)
		}
		in.cut()
		return
	}
	in.next++
	if l == nil {
		return
	}
	s, begun := l.hear(in, &e)
	if s == nil {
		return
	}
	if begun {
		p.guard(func() { p.opts.Link(e.from, true) })
	}
	if e.kind == beat {
		return
	}
	p.metrics.messages.WithLabelValues(received).Inc()
	p.metrics.bytes.WithLabelValues(received).Add(float64(len(frame)))
	if err := p.dispatch(s, &e); err != nil {
		p.opts.Logger.Warn("closed the connection to another node after an invalid message; check that all nodes run the same version", "process", e.from, "err", err)
		in.cut()
		return
	}
	l.take(in, len(frame))
}

func (p *Peers) dispatch(s *session, e *envelope) error {
	if e.kind != message && e.kind != request {
		return s.answered(e)
	}
	if whole, err := s.whole(e); err != nil || !whole {
		return err
	}
	in := &Incoming{From: e.from, Message: e.Message, session: s}
	if e.kind == request {
		in.id = e.id
		if !s.expect() {
			in.reply(refusal, nil)
			return nil
		}
	}
	if !p.guard(func() { p.opts.Handle(in) }) {
		in.reply(failure, []byte("the other node panicked while handling the request"))
	}
	return nil
}

// guard keeps a panic of a callback from ending all links.
func (p *Peers) guard(f func()) (ok bool) {
	defer func() {
		if r := recover(); r != nil {
			p.opts.Logger.Error("panic while handling a message from another node; the node keeps running, but report this bug with the stack trace", "err", r, "stack", string(debug.Stack()))
			ok = false
		}
	}()
	f()
	return true
}

// Stop leaves the hub: the others see it at once. When ctx ends first it still ends
// everything, and returns an error that wraps ctx's. Further calls wait for the first.
func (p *Peers) Stop(ctx context.Context) (err error) {
	p.stop.Do(func() {
		p.leaving.Store(true)
		p.gossip.leave(ctx)
		if err = p.end(ctx); err != nil {
			err = fmt.Errorf("cannot close the connections to the other cluster nodes: %w", err)
		}
	})
	return err
}

// end closes both ports without a word to the others.
func (p *Peers) end(ctx context.Context) error {
	p.cancel()
	p.mu.Lock()
	p.closed = true
	for process, l := range p.links {
		delete(p.links, process)
		l.close()
	}
	p.mu.Unlock()
	err := p.gossip.close()
	p.tasks.Wait()
	return errors.Join(err, p.pipe.close(ctx))
}
