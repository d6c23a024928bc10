package historyapi

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// recheckGroupEvery is how often a running query checks that its devices are still in the group.
	recheckGroupEvery = time.Second
	// membersTimeout limits the wait for the members, because a query's own time limit is much longer.
	membersTimeout = 20 * time.Second
)

var errLeftGroup = fmt.Errorf("a device has left your group while the query ran; run the query again%.0w", device.ErrUnavailable)

// groupScope limits the reads of one place to the devices of a limited user.
//
// The members become the keys of the reader's filter, exactly as the IDs in WHERE deviceId IN (...) do.
// The reader then skips the same files, row groups and partitions, and no operator, statistic or warning
// ever sees a message of another device. The messages of a device that has left may already be part of
// aggregates or sorted rows, so such a query ends with an error.
//
// Its methods are safe for concurrent use.
type groupScope struct {
	finder    group.Finder
	condition string

	mu      sync.Mutex    // guards the following
	members group.Members // nil until the first read of devices
	read    []string      // the keys of the snapshots of the running query
}

// open returns the group's members, and waits for them in the first call.
func (s *groupScope) open(ctx context.Context) (group.Members, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.members != nil {
		return s.members, nil
	}
	ctx, cancel := context.WithTimeout(ctx, membersTimeout)
	defer cancel()
	members, err := group.Watch(ctx, s.finder, s.condition)
	if err == nil {
		s.members = members
	}
	return members, err
}

// narrow limits the keys of a filter to the group, and returns the members that were created after the
// filter's range begins. It never leaves the keys nil without an error, because nil stands for all keys.
func (s *groupScope) narrow(ctx context.Context, f *history.Filter) (newcomers, error) {
	members, err := s.open(ctx)
	if err != nil {
		return newcomers{}, err
	}
	wanted := slices.Values(f.Keys)
	if f.Keys == nil {
		wanted = members.All()
	}
	keys, young := []string{}, newcomers{created: map[string]int64{}}
	for id := range wanted {
		created, ok := members.Created(id)
		if !ok {
			continue
		}
		keys = append(keys, id)
		if at := created.UnixMilli(); at > max(f.From, 0) {
			young.created[id], young.newest = at, max(young.newest, at)
			f.Columns |= history.Key | history.Time | history.Partition
		}
	}
	if err := members.Err(); err != nil {
		return newcomers{}, err
	}
	slices.Sort(keys)
	s.mu.Lock()
	defer s.mu.Unlock()
	f.Keys, s.read = keys, append(s.read, keys...)
	return young, nil
}

// check returns an error if a device that was read can no longer be shown.
func (s *groupScope) check() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.ContainsFunc(s.read, func(id string) bool { return !s.members.Has(id) }) {
		return nil
	}
	if err := s.members.Err(); err != nil {
		return err
	}
	return errLeftGroup
}

// guard returns a context for one query, which ends with the error of check. The caller must call stop.
// A nil scope returns ctx.
func (s *groupScope) guard(ctx context.Context) (_ context.Context, stop func()) {
	if s == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for pause.Tick(ctx, recheckGroupEvery) {
			if err := s.check(); err != nil {
				cancel(err)
			}
		}
	})
	return ctx, func() {
		cancel(nil)
		watcher.Wait()
		s.mu.Lock()
		defer s.mu.Unlock()
		s.read = nil
	}
}

// twinsOnly makes a function for $twin ignore all other devices.
func (s *groupScope) twinsOnly(twin func(context.Context, device.Ref) ([]byte, error)) func(context.Context, device.Ref) ([]byte, error) {
	return func(ctx context.Context, sender device.Ref) ([]byte, error) {
		if members, err := s.open(ctx); err != nil || !members.Has(sender.Device) {
			return nil, err
		}
		return twin(ctx, sender)
	}
}

// close releases the members. The scope may be nil.
func (s *groupScope) close() {
	if s != nil && s.members != nil {
		s.members.Close()
	}
}

// openVisible opens the rows of one device that its user may see, by the rule of [group.Owns]. Such a request
// need not wait for all members of the group.
func (h *handler) openVisible(ctx context.Context, r *deviceRequest, f history.Filter) (*history.Snapshot, error) {
	if !r.limited {
		return r.reader.Open(ctx, history.Devices, f)
	}
	lookup, cancel := context.WithTimeout(ctx, membersTimeout)
	defer cancel()
	d, err := h.Devices.Twin(lookup, device.Ref{Device: r.Device})
	if err != nil {
		return nil, err
	}
	f.Columns |= history.Key | history.Time | history.Partition
	s, err := r.reader.Open(ctx, history.Devices, f)
	if created := d.Identity.Created().UnixMilli(); err == nil {
		newcomers{map[string]int64{r.Device: created}, created}.hideEarlierDevices(s)
	}
	return s, err
}

// endingWriter fails once its context has ended, so that a slow client gets no further rows.
type endingWriter struct {
	ctx context.Context
	w   io.Writer
}

func (e endingWriter) Write(p []byte) (int, error) {
	if e.ctx.Err() != nil {
		return 0, context.Cause(e.ctx)
	}
	return e.w.Write(p)
}

// causeOf returns why ctx has ended if err is not nil and ctx has ended, and otherwise err.
func causeOf(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}
