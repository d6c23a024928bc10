package ingroup

import (
	"context"
	"sync"
	"time"

	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
)

const (
	// reviewEvery is how often a live query checks that its decisions about devices still hold.
	reviewEvery = time.Second
	// startTimeout bounds each restart of the query, and the wait for the group's members.
	startTimeout = 30 * time.Second
	// maxDecisions exceeds the rows that a live query can hold, so only devices that are gone can fill it.
	maxDecisions = 1 << 21
)

// LiveQuery is a query that is followed until Close, as package api declares it.
type LiveQuery interface {
	Ready() <-chan struct{}
	Take() (events []query.Event, position string, open bool)
	Close()
}

// LiveOptions say what [Follow] follows. All fields but Resumed are required.
type LiveOptions struct {
	Query  *query.Query
	Group  *group.Group
	Finder group.Finder
	// Start starts a live query from its beginning.
	Start func(context.Context, *query.Query) (LiveQuery, error)
	// Resumed says that the client still holds the rows of an earlier stream. Such a stream starts over,
	// because the changes since a position would name every device that has changed.
	Resumed bool
}

// live passes on the events of an inner query as a limited user may see them.
//
// The inner query of devices contains the group's condition, so a device that leaves is simply removed.
// But a row can also depend on another twin: a module on its device, and a child on its parents. The
// View remembers each such decision. When one of them no longer holds, the query starts over.
type live struct {
	o       LiveOptions
	ready   chan struct{} // holds a token when there is something to take
	taken   chan struct{} // holds a token after a take
	cancel  context.CancelFunc
	running sync.WaitGroup

	// These fields belong to the goroutine of run.
	inner   LiveQuery
	view    *View
	members group.Members   // nil until the first decision
	changed <-chan struct{} // of members, from before the last review

	mu       sync.Mutex // guards the following
	events   []query.Event
	position string
	ended    bool
}

// Follow starts a live query that shows only a group's devices. ctx bounds only the start.
func Follow(ctx context.Context, o LiveOptions) (LiveQuery, error) {
	if err := o.Query.CanFollow(); err != nil {
		return nil, err
	}
	l := &live{o: o, ready: make(chan struct{}, 1), taken: make(chan struct{}, 1)}
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	l.cancel = cancel
	started := context.AfterFunc(ctx, cancel)
	err := l.start(lasting)
	if !started() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		cancel()
		l.release()
		return nil, err
	}
	l.running.Go(func() {
		defer l.release()
		if l.run(lasting) != nil {
			l.put(lasting, []query.Event{{Kind: query.Cut, Reason: "failed"}}, "", false)
		}
	})
	return l, nil
}

// start starts the inner query, with no decision made.
func (l *live) start(ctx context.Context) error {
	l.view = NewView(l.o.Group, func(deviceID string) (bool, error) { return l.has(ctx, deviceID) })
	q, err := l.view.Restrict(l.o.Query)
	if err != nil {
		return err
	}
	q.Owner = nil // a live query cannot evaluate it, so filter does
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	inner, err := l.o.Start(starting, q)
	if err == nil {
		l.inner = inner
	}
	return err
}

func (l *live) has(ctx context.Context, deviceID string) (bool, error) {
	if l.members == nil {
		ctx, cancel := context.WithTimeout(ctx, startTimeout)
		defer cancel()
		members, err := l.o.Finder.Watch(ctx, l.o.Group)
		if err != nil {
			return false, err
		}
		l.members, l.changed = members, members.Changed()
	}
	return l.members.Has(deviceID), nil
}

func (l *live) release() {
	if l.inner != nil {
		l.inner.Close()
	}
	if l.members != nil {
		l.members.Close()
	}
}

// run returns nil when ctx or the inner query has ended.
func (l *live) run(ctx context.Context) error {
	if l.o.Resumed {
		l.put(ctx, []query.Event{{Kind: query.Reset, Reason: "the live query of a user who is limited to a group of devices cannot be resumed"}}, "", true)
	}
	review := time.NewTicker(reviewEvery)
	defer review.Stop()
	for open := true; open; {
		select {
		case <-ctx.Done():
			return nil
		case <-l.inner.Ready():
		case <-review.C:
			if l.isOutdated() {
				l.inner.Close()
				l.inner = nil
				l.put(ctx, []query.Event{{Kind: query.Reset, Reason: "a device has joined or left your group"}}, "", true)
				if err := l.start(ctx); err != nil {
					return err
				}
			}
		}
		events, position, more := l.inner.Take()
		events, err := l.filter(events)
		if err != nil {
			return err
		}
		open = more
		l.put(ctx, events, position, open)
	}
	return nil
}

// isOutdated reports whether a device that a row depends on has joined or left the group.
func (l *live) isOutdated() bool {
	select {
	case <-l.changed:
		l.changed = l.members.Changed()
		for id, shown := range l.view.decided {
			if l.members.Has(id) != shown {
				return true
			}
		}
	default:
	}
	return len(l.view.decided) > maxDecisions
}

func (l *live) filter(events []query.Event) (shown []query.Event, err error) {
	for _, e := range events {
		if e.Ref.Module != "" {
			if ok, err := l.view.Shows(e.Ref.Device); err != nil {
				return nil, err
			} else if !ok {
				continue
			}
		}
		if e.Row, err = l.view.Row(l.o.Query, e.Row); err != nil {
			return nil, err
		}
		shown = append(shown, e)
	}
	return shown, nil
}

// put hands events to the reader, and waits until they are taken. So a slow reader meets the limits of
// the inner query.
func (l *live) put(ctx context.Context, events []query.Event, position string, open bool) {
	l.mu.Lock()
	l.events, l.position, l.ended = events, position, !open
	l.mu.Unlock()
	if len(events) == 0 && open {
		return
	}
	select {
	case l.ready <- struct{}{}:
	default:
	}
	if len(events) > 0 {
		select {
		case <-l.taken:
		case <-ctx.Done():
		}
	}
}

func (l *live) Ready() <-chan struct{} { return l.ready }

func (l *live) Take() (events []query.Event, position string, open bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if events, l.events = l.events, nil; len(events) > 0 {
		select {
		case l.taken <- struct{}{}:
		default:
		}
	}
	return events, l.position, !l.ended
}

func (l *live) Close() {
	l.cancel()
	l.running.Wait()
}
