package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/share"
)

// scripted is a hub with one partition whose live queries report only what the test says. Each query
// begins with the device a.
type scripted struct {
	mu               sync.Mutex
	applied, reached int64
	down             bool
	pending          []query.Event
	started, open    int
	generation       string // of every device
	lookupHangs      bool
}

func (s *scripted) with(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *scripted) Twin(context.Context, device.Ref) (device.Document, error) {
	return device.Document{}, device.ErrUnavailable
}

func (s *scripted) Senders(ctx context.Context, refs []device.Ref) (map[device.Ref]registry.Sender, error) {
	found, hangs := map[device.Ref]registry.Sender{}, false
	s.with(func() {
		for _, ref := range refs {
			found[ref] = registry.Sender{DeviceExists: true, Generation: s.generation}
		}
		hangs = s.lookupHangs
	})
	if hangs {
		<-ctx.Done()
	}
	return found, ctx.Err()
}

func (s *scripted) Partitions() int32 { return 1 }

func (s *scripted) AppliedUpTo(context.Context, int32) (at int64, err error) {
	s.with(func() {
		if at = s.applied; s.down {
			err = device.ErrUnavailable
		}
	})
	return at, err
}

type scriptedQuery struct {
	*scripted
	first []query.Event
	place *share.Lease
}

func (s *scripted) follow(_ context.Context, _ *query.Query, place, _ *share.Lease) (LiveQuery, error) {
	if err := place.Grow(1); err != nil {
		return nil, fmt.Errorf("%w: %w", device.ErrBusy, err)
	}
	s.with(func() { s.started, s.open = s.started+1, s.open+1 })
	return &scriptedQuery{s, []query.Event{{Kind: query.Added, Ref: device.Ref{Device: "a"}}}, place}, nil
}

func (q *scriptedQuery) Ready() <-chan struct{} { return nil }

func (q *scriptedQuery) Take() (events []query.Event, position string, open bool) {
	q.with(func() {
		events, q.first, q.pending = slices.Concat(q.first, q.pending), nil, nil
		position = fmt.Sprint("0:", q.reached)
	})
	return events, position, len(events) == 0 || events[len(events)-1].Kind != query.Cut
}

func (q *scriptedQuery) Close() {
	q.place.Release()
	q.with(func() { q.open-- })
}

// inBubble runs a test with a simulated clock.
func inBubble(t *testing.T, test func(t *testing.T, s *scripted, watch func(condition string) (group.Members, error))) {
	synctest.Test(t, func(t *testing.T) {
		s := &scripted{}
		f := New(Options{Devices: s, Follow: s.follow})
		defer f.Close()
		test(t, s, func(condition string) (group.Members, error) {
			g, err := group.Parse(condition)
			if err != nil {
				t.Fatal(err)
			}
			return f.Watch(t.Context(), g)
		})
	})
}

func elapse(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func TestASetThatCannotKeepUpIsEmpty(t *testing.T) {
	for name, trouble := range map[string]func(s *scripted){
		"the query lags":      func(s *scripted) { s.applied = 7 },
		"a partition is down": func(s *scripted) { s.down = true },
		"the node ends a query": func(s *scripted) {
			s.down, s.applied, s.pending = false, 7, []query.Event{{Kind: query.Cut, Reason: queries.CutSlow}}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, s *scripted, watch func(string) (group.Members, error)) {
				m, err := watch("tags.a = 1")
				if err != nil {
					t.Fatal(err)
				}
				defer m.Close()
				if elapse(time.Minute); !m.Has("a") || m.Len() != 1 {
					t.Fatalf("a quiet set has failed: %v", m.Err())
				}
				changed, epoch := m.Changed(), m.Epoch()
				s.with(func() { trouble(s) })
				began := time.Now()
				<-changed
				if time.Since(began) > 5*time.Second || m.Has("a") || m.Len() != 0 || slices.Collect(m.All()) != nil || m.Err() == nil || m.Epoch() == epoch {
					t.Fatalf("after %s the set has %d members, and the error %v", time.Since(began), m.Len(), m.Err())
				}
				s.with(func() { s.down, s.reached = false, s.applied })
				if elapse(3 * time.Second); !m.Has("a") {
					t.Errorf("the set has not recovered: %v", m.Err())
				}
			})
		})
	}
}

func TestUsersShareAQueryThatOutlastsThem(t *testing.T) {
	inBubble(t, func(t *testing.T, s *scripted, watch func(string) (group.Members, error)) {
		for _, condition := range []string{"tags.a = 1", "(tags.a=1)"} {
			m, err := watch(condition)
			if err != nil {
				t.Fatal(err)
			}
			m.Close()
			m.Close()
			elapse(keepIdle / 2)
		}
		elapse(keepIdle)
		s.with(func() {
			if s.started != 1 || s.open != 0 {
				t.Errorf("%d queries were started, and %d are still open", s.started, s.open)
			}
		})
	})
}

func TestIdleGroupsMakeRoom(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	inBubble(t, func(t *testing.T, _ *scripted, watch func(string) (group.Members, error)) {
		var last group.Members
		for i := range maxGroups {
			m, err := watch(fmt.Sprint("tags.a = ", i))
			if err != nil {
				t.Fatal(err)
			}
			last = m
		}
		if _, err := watch("tags.b = 1"); !errors.Is(err, device.ErrBusy) {
			t.Fatalf("a group beyond the limit: %v", err)
		}
		last.Close()
		if _, err := watch("tags.b = 2"); err != nil {
			t.Errorf("after a group has become idle: %v", err)
		}
	})
}

func TestOneGroupCannotTakeTheRoomOfAllMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &scripted{}
		sizes := map[string]int64{"tags.huge": maxMembers, "tags.million": 1_000_000, "tags.small": 100_000}
		f := New(Options{Devices: s, Follow: func(ctx context.Context, q *query.Query, place, rows *share.Lease) (LiveQuery, error) {
			if err := rows.Grow(sizes[q.Uses()[0].String()]); err != nil {
				return nil, fmt.Errorf("%w: %w", device.ErrBusy, err)
			}
			return s.follow(ctx, q, place, rows)
		}})
		defer f.Close()
		for _, tt := range []struct {
			tag  string
			want error
		}{{"tags.huge", device.ErrBusy}, {"tags.million", nil}, {"tags.small", nil}} {
			g, err := group.Parse(tt.tag + " = 1")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := f.Watch(t.Context(), g); !errors.Is(err, tt.want) {
				t.Errorf("the group of %s: %v, want %v", tt.tag, err, tt.want)
			}
		}
	})
}

func TestADeviceThatIsCreatedAgainLosesItsPast(t *testing.T) {
	inBubble(t, func(t *testing.T, s *scripted, watch func(string) (group.Members, error)) {
		s.with(func() { s.generation = "100-0-1" })
		m, err := watch("tags.a")
		if err != nil {
			t.Fatal(err)
		}
		defer m.Close()
		owns := func(at int64) bool { return group.Owns(m, "a", time.UnixMilli(at)) }
		if owns(99) || !owns(100) {
			t.Error("the device's past does not begin at its creation")
		}
		change := []query.Event{{Kind: query.Changed, Ref: device.Ref{Device: "a"}}}
		epoch, changed := m.Epoch(), m.Changed()
		s.with(func() { s.generation, s.pending = "200-0-9", change })
		if <-changed; owns(199) || !owns(200) || m.Epoch() == epoch {
			t.Error("the new device has the past or the epoch of the earlier device")
		}

		began, changed := time.Now(), m.Changed()
		s.with(func() { s.lookupHangs, s.pending = true, change })
		if <-changed; m.Err() == nil || time.Since(began) > 5*time.Second {
			t.Errorf("after a lookup has hung for %v of simulated time, the set's error is %v", time.Since(began), m.Err())
		}
	})
}
