package hub

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/ingest/amqp/peer"
	"github.com/gemello/gemello/ingest/mqtt"
)

const (
	// drainNotice is how long load balancers have to see that a node goes.
	drainNotice = 5 * time.Second
	// drainSessions is the time over which the connections of many devices are closed, and
	// drainWithin the longest from the beginning until the node stops what is left.
	drainSessions = 10 * time.Second
	drainWithin   = 18 * time.Second
	// drainLook is how often a node that was told to end looks whether others are left.
	drainLook = 200 * time.Millisecond
)

// Drain takes a node out of service so that its clients and partitions find another one.
//
//  1. From the beginning on the node is not ready, and the other nodes take over its
//     partitions.
//  2. After drainNotice it takes no new connections, and closes those of devices one after
//     the other.
//  3. When no partition and no device is left, or drainWithin after the beginning, the node
//     stops.
//
// It begins with Begin, or when a node is told to end that has others. Alone that stops at
// once, and so do all nodes of a hub that are told together.
type Drain struct {
	after  func(time.Duration) <-chan time.Time // time.After, but in tests
	asked  latch
	hurry  latch
	others atomic.Pointer[func() bool] // nil: the hub has no others
	going  atomic.Pointer[time.Time]   // since when
}

// latch is a channel that is closed once.
type latch struct {
	once sync.Once
	c    chan struct{}
}

func (l *latch) open() { l.once.Do(func() { close(l.c) }) }

// NewDrain returns one that has not begun.
func NewDrain() *Drain {
	return &Drain{after: time.After, asked: latch{c: make(chan struct{})}, hurry: latch{c: make(chan struct{})}}
}

// Begin returns at once; the node ends in an orderly way some time later.
func (d *Drain) Begin() { d.asked.open() }

// Hurry has a node that drains stop at once, in an orderly way.
func (d *Drain) Hurry() { d.hurry.open() }

// HasOthers reports whether other nodes would take the clients of this one.
func (d *Drain) HasOthers() bool {
	others := d.others.Load()
	return others != nil && (*others)()
}

// service is the time for which a node answers. It takes new connections until accepting
// ends, and lasts until end is called or, after that, at most drainWithin.
type service struct {
	context.Context
	accepting context.Context
	end       context.CancelFunc
}

// leaver is the node towards the others.
type leaver interface {
	HasOthers() bool
	Leave() error
}

// serving begins the service of a node that is told to end by ctx.
func (d *Drain) serving(ctx context.Context, node leaver, logger *slog.Logger) *service {
	others := node.HasOthers
	d.others.Store(&others)
	s := &service{}
	s.Context, s.end = context.WithCancel(context.WithoutCancel(ctx))
	accepting, refuse := context.WithCancel(s)
	s.accepting = accepting
	go func() {
		defer s.end()
		defer refuse()
		select {
		case <-ctx.Done():
			if !d.HasOthers() {
				return
			}
		case <-d.asked.c:
		case <-s.Done():
			return
		}
		now := time.Now()
		d.going.Store(&now)
		if d.HasOthers() {
			logger.Info("leaving the cluster; other nodes are taking over")
			if err := node.Leave(); err != nil {
				logger.Error("cannot notify the other nodes that this node is leaving; they take over its devices only after this node has stopped", "err", err)
			}
		} else {
			logger.Info("received a drain request; the node is shutting down", "in", drainNotice)
		}
		end := d.after(drainWithin)
		if d.wait(ctx, s, d.after(drainNotice)) {
			refuse()
			d.wait(ctx, s, end)
		}
	}()
	return s
}

// wait returns when the time is over. It is false when the node has to stop before.
func (d *Drain) wait(told context.Context, s *service, over <-chan time.Time) bool {
	look := time.NewTicker(drainLook)
	defer look.Stop()
	for {
		select {
		case <-over:
			return true
		case <-d.hurry.c:
			return false
		case <-s.Done():
			return false
		case <-look.C:
			if told.Err() != nil && !d.HasOthers() {
				return false
			}
		}
	}
}

// component is the process in a node's health: one that drains gets no traffic.
func (d *Drain) component(started time.Time) api.Component {
	c := api.Component{Name: "process", State: api.Available, Since: started}
	if since := d.going.Load(); since != nil {
		c.State, c.Since, c.Critical = api.Degraded, *since, true
		c.Cause, c.Impact = "the node is being drained", "load balancers send clients to other nodes, and then this node stops"
	}
	return c
}

// outlive returns the error of a listener. One that was closed on purpose has none, and
// returns when the service is over.
func (s *service) outlive(err error) error {
	switch {
	case errors.Is(err, mqtt.ErrServerClosed), errors.Is(err, peer.ErrServerClosed), errors.Is(err, http.ErrServerClosed), errors.Is(err, net.ErrClosed):
		<-s.Done()
		return nil
	case err != nil:
		return fmt.Errorf("serve: %w", err)
	}
	return nil
}

// vacate returns when the service is over, or when a node that drains has neither devices
// nor partitions.
func (n *nodeServers) vacate(s *service, gates ...gate) error {
	<-s.accepting.Done()
	// Answers without an end would hold the stop of the servers up.
	n.node.StopLiveQueries()
	if s.Err() != nil {
		return nil
	}
	var all errgroup.Group
	for _, g := range gates {
		all.Go(func() error { return g.Vacate(s, drainSessions) })
	}
	all.Go(func() error { return n.node.AwaitMoved(s) })
	if err := all.Wait(); err != nil {
		n.Env.Logger.Warn("the node is stopping before all devices and partitions have moved to other nodes; the remaining devices must reconnect", "err", err)
	}
	return nil
}
