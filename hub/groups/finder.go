package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/share"
)

const (
	maxGroups = 256
	// maxMembers lets one group have a million devices.
	maxMembers = 1_200_000
	// keepIdle is how long a group is followed after its last user, so that the next request is quick.
	keepIdle = 2 * time.Minute
)

// Devices is what a Finder reads.
type Devices interface {
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	Senders(ctx context.Context, refs []device.Ref) (map[device.Ref]registry.Sender, error)
	Partitions() int32
	// AppliedUpTo returns the offset after the last record that a partition has applied.
	AppliedUpTo(ctx context.Context, partition int32) (int64, error)
}

// LiveQuery is a running query, as package actors/queries describes it.
type LiveQuery interface {
	Ready() <-chan struct{}
	Take() (events []query.Event, position string, open bool)
	Close()
}

// Options are the dependencies of a Finder.
type Options struct {
	Devices Devices
	// Follow starts a live query, which charges itself to place and its rows to rows.
	Follow func(ctx context.Context, q *query.Query, place, rows *share.Lease) (LiveQuery, error)
	Pools  *share.Registry // may be nil
	Logger *slog.Logger    // nil: discard
}

// Finder looks up the members of groups. It is safe for concurrent use.
type Finder struct {
	o            Options
	places, rows *share.Pool
	marks        marks
	epochs       atomic.Uint64 // the last epoch of any set
	ctx          context.Context
	cancel       context.CancelFunc
	running      sync.WaitGroup

	mu   sync.Mutex      // guards sets, and the users of each set
	sets map[string]*set // by the text of the set's query
}

var _ group.Finder = (*Finder)(nil)

var errStopping = fmt.Errorf("the node is shutting down; repeat the request on another node, or after the restart%.0w", device.ErrUnavailable)

// New returns a Finder, which the caller must close.
func New(o Options) *Finder {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	f := &Finder{
		o: o, sets: map[string]*set{},
		places: o.Pools.New(share.Options{Name: "device-groups", What: "device groups in use", Size: maxGroups}),
		rows:   o.Pools.New(share.Options{Name: "device-group-members", What: "devices in the groups in use", Size: maxMembers}),
	}
	f.ctx, f.cancel = context.WithCancel(context.Background())
	f.running.Go(func() {
		for pause.Tick(f.ctx, markEvery) {
			if f.dropIdle(keepIdle) > 0 {
				f.marks.take(f.ctx, f.o.Devices)
			}
		}
	})
	return f
}

// Close empties all sets, and waits until their queries have ended.
func (f *Finder) Close() {
	f.mu.Lock()
	f.cancel()
	f.mu.Unlock()
	f.running.Wait()
}

// Has implements group.Finder.
func (f *Finder) Has(ctx context.Context, g *group.Group, deviceID string) (bool, error) {
	if device.ValidID(deviceID) != nil {
		return false, nil
	}
	doc, err := f.o.Devices.Twin(ctx, device.Ref{Device: deviceID})
	if errors.Is(err, device.ErrNotFound) {
		return false, nil
	}
	return err == nil && g.Contains(deviceID, &doc.Twin), err
}

// Watch implements group.Finder. The error wraps device.ErrBusy or device.ErrUnavailable.
func (f *Finder) Watch(ctx context.Context, g *group.Group) (group.Members, error) {
	m, err := f.join(g)
	if err != nil {
		return nil, err
	}
	if err := m.await(ctx); err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

// members is one user's share of a set.
type members struct {
	*set
	leave func()
}

func (m members) Close() { m.leave() }

func (f *Finder) join(g *group.Group) (members, error) {
	// A live query can merge a deletion and a creation into one change, which only the etag reveals.
	q, err := query.Parse("SELECT deviceEtag FROM devices")
	if err != nil {
		return members{}, err
	}
	q.Where = g.Condition().Where
	key := q.String()
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.ctx.Err() != nil {
		return members{}, errStopping
	}
	s := f.sets[key]
	if s == nil {
		ctx, stop := context.WithCancel(f.ctx)
		s = newSet(stop, &f.epochs)
		f.sets[key] = s
		f.running.Go(func() { f.keep(ctx, s, g, q) })
	}
	s.users++
	return members{s, sync.OnceFunc(func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		s.users--
		s.lastUsed = time.Now()
	})}, nil
}

// dropIdle ends the sets that nobody has used for some time, and returns the number of the other sets.
func (f *Finder) dropIdle(atLeast time.Duration) (left int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.sets, func(_ string, s *set) bool {
		idle := s.users == 0 && time.Since(s.lastUsed) >= atLeast
		if idle {
			s.stop()
		}
		return idle
	})
	return len(f.sets)
}
