package intake

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

const (
	// A partition's senders are checked in the background after checkAfter, and are not trusted after trustFor.
	checkAfter, trustFor = 2 * time.Second, 4 * time.Second
	// outageAfter is how long a message waits for a twin before it uses the cached twin, and for how long
	// the partition's other messages then do so without asking.
	outageAfter = time.Second
	// twinTimeout is how long a message waits if there is no cached twin, and retryEvery is how often it asks.
	twinTimeout, retryEvery = 20 * time.Second, 100 * time.Millisecond
	// The estimated memory of a sender without its key and twin values, and of one value.
	senderBytes, valueBytes = 200, 32
)

// senders caches the type of each device or module that sends messages, and the twin values that the type reads.
//
// # Steps
//
//  1. The first message of a sender reads the twin from the sender's partition.
//  2. While messages of a partition arrive, the node asks that partition every two seconds which twins
//     have changed, and invalidates those senders.
//  3. A reported patch or a new connection on this node invalidates its sender before the device gets its answer.
//
// # Invariants
//
//   - A cached twin is used only if the last check of its partition began within trustFor. The exception
//     is a partition that does not answer, whose twins cannot change either.
//   - A twin is cached only if its sender was not invalidated while the twin was being read.
//
// Why not let entries expire after a few seconds: most devices send less often than that, so nearly every
// message would have to ask a core for its twin.
type senders struct {
	o      *Options
	usage  *usage
	shards []shard // by partition

	ctx    context.Context // ends the checks
	cancel context.CancelFunc
	mu     sync.Mutex // keeps a check from starting after close
	checks sync.WaitGroup
}

type shard struct {
	mu       sync.Mutex // guards the following fields, and those of the senders that are not atomic
	byKey    map[string]*sender
	bytes    int64
	position int64     // of the partition at the last check; -1 before the first check
	checked  time.Time // when the last successful check began
	checking bool
	epoch    uint32    // rises when all senders are invalidated
	downTill time.Time // the partition is assumed not to answer
}

type sender struct {
	// set is the catalog for which t and twin were found. It is nil if the twin must be read again.
	set     *catalog.Set
	t       *activeType // nil if the sender has no type
	twin    []windows.Value
	modelID string // of the session whose message read the twin
	epoch   uint32 // of the shard when the twin was read
	changes uint32 // counts invalidations
	bytes   int64

	lastType   atomic.Pointer[activeType]
	lastDriver atomic.Int32
	lastTime   atomic.Int64 // Unix milliseconds
	// The parts of a Clock, in milliseconds.
	clockOffset, clockSeen atomic.Int64
	// In Unix nanoseconds: when the sender has made up for its slow decoder calls, and until when they count as failing.
	rested, failingUntil atomic.Int64
}

// resolved is what a message needs of its sender.
type resolved struct {
	sender *sender
	t      *activeType
	twin   []windows.Value
}

func (s *sender) used(t *activeType, driver int, at time.Time) {
	if s.lastType.Load() != t || s.lastDriver.Load() != int32(driver) {
		s.lastDriver.Store(int32(driver))
		s.lastType.Store(t)
	}
	s.lastTime.Store(at.UnixMilli())
}

func newSenders(o *Options, u *usage) *senders {
	c := &senders{o: o, usage: u, shards: make([]shard, o.Twins.Partitions())}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	for i := range c.shards {
		c.shards[i].position = -1
	}
	return c
}

func (c *senders) close() {
	c.mu.Lock()
	c.cancel()
	c.mu.Unlock()
	c.checks.Wait()
}

// find returns the type and the twin values of a message's sender.
func (c *senders) find(ctx context.Context, m *registry.Telemetry, now time.Time, wait bool) (resolved, error) {
	ref, set, p := device.Ref{Device: m.DeviceID, Module: m.ModuleID}, c.o.Types(), c.o.Twins.PartitionOf(m.DeviceID)
	if p < 0 {
		return resolved{}, nil
	}
	h := &c.shards[p]
	h.mu.Lock()
	age := now.Sub(h.checked)
	if age >= checkAfter && !h.checking {
		h.checking = true
		c.check(p, h.position, now)
	}
	s := h.byKey[ref.Key()]
	var cached resolved
	if s != nil && s.set == set && s.epoch == h.epoch && s.modelID == m.ModelID {
		cached = resolved{s, s.t, s.twin}
	}
	trusted := age < trustFor && m.Channel != registry.Sessionless || now.Before(h.downTill)
	if cached.sender != nil && trusted {
		h.mu.Unlock()
		return cached, nil
	}
	if !wait {
		h.mu.Unlock()
		return resolved{}, registry.ErrWouldWait
	}
	if s == nil {
		s = c.add(h, ref.Key())
	}
	epoch, changes := h.epoch, s.changes
	h.mu.Unlock()

	found, size, err := c.load(ctx, ref, m.ModelID, set, cached.sender != nil)
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case err != nil && cached.sender != nil && s.changes == changes:
		after, _ := c.o.Now()
		h.downTill = after.Add(outageAfter)
		return cached, nil
	case err != nil:
		return resolved{}, err
	case h.epoch == epoch && s.changes == changes && h.byKey[ref.Key()] == s:
		s.set, s.t, s.twin, s.modelID, s.epoch = set, found.t, found.twin, m.ModelID, epoch
		size += senderBytes + int64(len(ref.Key()))
		h.bytes, s.bytes = h.bytes+size-s.bytes, size
		c.evict(h, s)
	}
	if found.sender = s; found.t == nil {
		s.lastType.Store(nil)
	}
	return found, nil
}

// add must be called with the shard's lock.
func (c *senders) add(h *shard, key string) *sender {
	if h.byKey == nil {
		h.byKey = map[string]*sender{}
	}
	s := &sender{bytes: senderBytes + int64(len(key))}
	h.byKey[strings.Clone(key)], h.bytes = s, h.bytes+s.bytes
	c.evict(h, s)
	return s
}

// evict removes random senders other than keep until the shard is within its limit.
func (c *senders) evict(h *shard, keep *sender) {
	limit := c.o.CacheBytes / int64(len(c.shards))
	for key, s := range h.byKey {
		if h.bytes <= limit {
			return
		}
		if s != keep {
			delete(h.byKey, key)
			h.bytes -= s.bytes
			c.usage.evictions.Inc()
		}
	}
}

// load reads a sender's twin, and returns the size of the values that it keeps.
func (c *senders) load(ctx context.Context, ref device.Ref, modelID string, set *catalog.Set, hasCopy bool) (resolved, int64, error) {
	timeout := twinTimeout
	if hasCopy {
		timeout = outageAfter
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for tries := timeout / retryEvery; ; tries-- {
		doc, err := c.o.Twins.Twin(ctx, ref)
		switch {
		case errors.Is(err, device.ErrNotFound), errors.Is(err, device.ErrModuleNotFound):
			return resolved{}, 0, nil
		case err != nil && (tries == 0 || !c.o.Sleep(ctx, retryEvery)):
			// Without the twin, the message would be stored without its readings for good. The device sends it again.
			return resolved{}, 0, fmt.Errorf("cannot read the twin of %s to find its type: %s%.0w", ref, err.Error(), device.ErrUnavailable)
		case err != nil:
			continue
		case modelID != "": // the twin gets the model ID only when the core applies the connection's record
			doc.Twin.ModelID = modelID
		}
		entry := set.Of(ref.Device, &doc.Twin)
		if entry == nil {
			return resolved{}, 0, nil
		}
		if !hasCopy { // the sender's type may have changed
			c.endUnfit(ctx, &doc.Identity, entry)
		}
		values, size := twinpath.Values(&doc.Twin, entry.Compiled.TwinPaths)
		return resolved{t: c.usage.of(entry), twin: values}, int64(4*size + valueBytes*len(values)), nil
	}
}

// check starts a goroutine that invalidates the senders whose twins have changed since a position.
func (c *senders) check(p int32, position int64, began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ctx.Err() != nil {
		return
	}
	c.checks.Go(func() {
		ctx, cancel := context.WithTimeout(c.ctx, checkAfter)
		defer cancel()
		changed, err := c.o.Twins.TwinsChangedSince(ctx, p, position)
		if err != nil {
			c.o.Sleep(ctx, retryEvery) // or each message would ask again
		}
		h := &c.shards[p]
		h.mu.Lock()
		defer h.mu.Unlock()
		if h.checking = false; err != nil {
			return
		}
		h.position, h.checked, h.downTill = changed.Position, began, time.Time{}
		if !changed.Known {
			h.epoch++
		}
		for _, key := range changed.Keys {
			h.invalidate(key)
		}
	})
}

func (h *shard) invalidate(key string) {
	if s := h.byKey[key]; s != nil {
		s.set, s.changes = nil, s.changes+1
	}
}

func (c *senders) invalidate(ref device.Ref) {
	if p := c.o.Twins.PartitionOf(ref.Device); p >= 0 {
		h := &c.shards[p]
		h.mu.Lock()
		defer h.mu.Unlock()
		h.invalidate(ref.Key())
	}
}

// clear forgets all senders.
func (c *senders) clear() {
	for i := range c.shards {
		h := &c.shards[i]
		h.mu.Lock()
		h.byKey, h.bytes = nil, 0
		h.mu.Unlock()
	}
}
