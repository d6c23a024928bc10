package poller

import (
	"fmt"
	"net"
	"runtime"
	"sync"
	"time"
)

// Options configure a Poller.
type Options struct {
	// HeldUntil returns a time before which the handlers' work cannot take effect anyway, such as
	// the next sync of a log, or the zero time. Until then, the poller may collect the data of
	// several sockets with one wake-up. If HeldUntil is nil, all data is handled as it arrives.
	HeldUntil func() time.Time
}

// Poller watches sockets and runs their handlers.
//
// Waking a thread costs more than handling a small message, so the goroutine that learns of an event
// also handles it. The workers take events from one list. The worker that finds the list empty waits
// for new events, and any other worker that finds it empty ends. A quiet server therefore has one
// worker, and a long list of events starts more workers, up to one per core.
//
// A handler may have to wait, for example for room in a queue. It then calls Socket.MayBlock, which
// starts a new worker and leaves the old worker's goroutine to the handler. This lets a handler be
// ordinary blocking code, whereas returning "try again later" would need a resumable state for every
// place that waits.
//
// Events are edge-triggered, so a socket costs no system call besides its reads and writes. An event
// is only a hint to read. A late event for a descriptor that another socket has reused is harmless.
type Poller struct {
	epoll      *epoll
	maxWorkers int
	goroutines sync.WaitGroup

	// Owned by the worker that polls.
	events []event
	naps   naps

	mu      sync.Mutex // guards the following; comes after Socket.mu
	sockets []*Socket  // by descriptor
	ready   []event    // the part of events that no worker has taken
	workers int
	polling bool // a worker waits for events
	blocked bool // a handler has called MayBlock since the last poll
	closed  bool
}

const (
	maxEvents       = 1024 // of one poll
	eventsPerWorker = 32   // about as much work as it costs to wake another thread twice
)

// New starts a Poller. It returns errors.ErrUnsupported on systems other than Linux.
func New(o Options) (*Poller, error) {
	e, err := newEpoll()
	if err != nil {
		return nil, fmt.Errorf("cannot create an epoll instance: %w", err)
	}
	p := &Poller{epoll: e, maxWorkers: runtime.GOMAXPROCS(0), events: make([]event, maxEvents), naps: naps{heldUntil: o.HeldUntil}}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.startWorkerLocked()
	return p, nil
}

// Close stops the poller and waits for the handlers that are running. Close the sockets first.
func (p *Poller) Close() {
	p.mu.Lock()
	again := p.closed
	p.closed = true
	p.mu.Unlock()
	if again {
		return
	}
	p.epoll.interrupt()
	p.goroutines.Wait()
	p.epoll.close()
}

func (p *Poller) add(s *Socket, fd int) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return net.ErrClosed
	}
	if err := p.epoll.add(fd); err != nil {
		return err
	}
	if fd >= len(p.sockets) {
		p.sockets = append(p.sockets, make([]*Socket, fd+1-len(p.sockets))...)
	}
	p.sockets[fd] = s
	return nil
}

func (p *Poller) remove(fd int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.sockets[fd] = nil
	if !p.closed {
		p.epoll.remove(fd)
	}
}

// runAlone runs the handler of s on a new goroutine that is not a worker.
func (p *Poller) runAlone(s *Socket) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed {
		p.goroutines.Go(func() { s.run(false) })
	}
}

func (p *Poller) startWorkerLocked() {
	p.workers++
	p.goroutines.Go(p.work)
}

// replaceWorker releases the calling goroutine from its duty as a worker.
func (p *Poller) replaceWorker() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.workers--
	p.blocked = true
	if !p.polling && !p.closed {
		p.startWorkerLocked()
	}
}

func (p *Poller) work() {
	for {
		s, e, ok := p.next()
		if !ok {
			return
		}
		if s != nil && s.notify(e) && !s.run(true) {
			return
		}
	}
}

// next returns an event and its socket, which is nil if the socket has been closed. ok is false if
// the worker is not needed any more.
func (p *Poller) next() (s *Socket, e event, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for len(p.ready) == 0 {
		if p.polling || p.closed {
			p.workers--
			return nil, e, false
		}
		// A handler blocks for requests, whose senders wait for a response.
		mayNap := p.workers == 1 && !p.blocked
		p.polling, p.blocked = true, false
		p.mu.Unlock()
		n := p.poll(mayNap)
		p.mu.Lock()
		p.polling, p.ready = false, p.events[:n]
		for p.workers < min(p.maxWorkers, 1+n/eventsPerWorker) {
			p.startWorkerLocked()
		}
	}
	e, p.ready = p.ready[0], p.ready[1:]
	return p.sockets[e.fd()], e, true
}

// poll waits for events and returns their number, which is 0 only if the poller is closed.
func (p *Poller) poll(mayNap bool) int {
	if mayNap {
		if d := p.naps.length(time.Now()); d > 0 {
			p.epoll.nap(d)
		}
	}
	n := p.epoll.wait(p.events)
	p.naps.count(n)
	return n
}
