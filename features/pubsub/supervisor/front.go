package supervisor

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/pause"
)

// routerWait is how long a client or a sink waits for a broker that is loading.
const routerWait = 10 * time.Second

var errLoading = errors.New("it is loading its sessions and retained messages")

// Router returns the current router, or nil if there is none.
func (s *Supervisor) Router() *router.Router { return s.current.Load() }

// setRouter changes the current router. nil begins a problem, and a router ends it.
func (s *Supervisor) setRouter(r *router.Router) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.current.Store(r)
	if s.problem = nil; r == nil {
		s.problem = &Problem{Since: s.o.Router.Now(), Err: errLoading}
	}
	close(s.changed)
	s.changed = make(chan struct{})
}

// Await returns the current router, and waits a while if there is none. The error wraps device.ErrUnavailable.
func (s *Supervisor) Await(ctx context.Context) (r *router.Router, err error) {
	if r = s.Router(); r != nil {
		return r, nil
	}
	ctx, cancel := context.WithTimeout(ctx, routerWait)
	defer cancel()
	err = pause.Until(ctx, func() (bool, <-chan struct{}) {
		s.mu.Lock()
		defer s.mu.Unlock()
		r = s.Router()
		return r != nil, s.changed
	})
	if err != nil {
		return nil, s.NotReady()
	}
	return r, nil
}

// NotReady returns why there is no router. The error wraps device.ErrUnavailable.
func (s *Supervisor) NotReady() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	reason := errLoading
	if s.problem != nil && !s.problem.Running {
		reason = s.problem.Err
	}
	return fmt.Errorf("the MQTT broker is not running yet: %s%.0w", reason.Error(), device.ErrUnavailable)
}

// Connect implements bus.Broker.
func (s *Supervisor) Connect(ctx context.Context, h bus.Hello, out bus.Outlet) (bus.Session, error) {
	r, err := s.Await(ctx)
	if err != nil {
		return nil, err
	}
	return r.Connect(ctx, h, out)
}

// HasSession implements bus.Broker. While the broker loads, the answer is no, so that Azure devices need
// not wait.
func (s *Supervisor) HasSession(who bus.Principal) bool {
	r := s.Router()
	return r != nil && r.HasSession(who)
}

// Publish implements bus.Publisher.
func (s *Supervisor) Publish(ctx context.Context, from bus.Principal, all []bus.Message) error {
	r, err := s.Await(ctx)
	if err != nil {
		return err
	}
	return r.Publish(ctx, from, all)
}
