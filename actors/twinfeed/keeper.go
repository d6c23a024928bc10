package twinfeed

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Keeper connects the devices cores and the pipelines cores of a node. Its methods are safe for
// concurrent use.
type Keeper struct {
	group      *host.Group
	topic      eventlog.TopicSpec
	metrics    *metrics
	partitions []partitionState
	demand     atomic.Pointer[twinhistory.Demand] // nil: the node has not read its pipelines yet

	mu       sync.Mutex // serializes Want and guards floorsAt
	floorsAt time.Time
}

type partitionState struct {
	devices atomic.Pointer[host.Host]
	lost    atomic.Uint64             // see twinhistory.Demand
	refused atomic.Pointer[time.Time] // when the history may start again; nil: the topic takes records
	floor   atomic.Int64              // of the history topic
	held    atomic.Int64              // the offset of Hold plus one; 0: none
}

const (
	// refusalPause is how long a devices core leaves the topic alone after a refusal. Each attempt
	// that fails makes the core recover.
	refusalPause = time.Minute
	floorsEvery  = 30 * time.Second
)

// NewKeeper returns the keeper of a group's cores. With a nil registerer, metrics are not exposed.
func NewKeeper(g *host.Group, topic eventlog.TopicSpec, r prometheus.Registerer) *Keeper {
	return &Keeper{group: g, topic: topic, metrics: newMetrics(r), partitions: make([]partitionState, g.Partitions)}
}

// Want says whether a query needs the history under a version of the settings. The caller repeats
// the call every few seconds, because it also creates the topic and moves the retention floor.
func (k *Keeper) Want(ctx context.Context, wanted bool, settings uint64) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if wanted {
		if err := k.group.Log.EnsureTopics(ctx, k.topic); err != nil {
			return fmt.Errorf("cannot create the topic %q for the twin history: %w", k.topic.Name, err)
		}
	}
	demand := &twinhistory.Demand{Wanted: wanted, Settings: settings, Every: k.topic.Retention / 4}
	old := k.demand.Swap(demand)
	if k.metrics.wanted.Set(0); wanted {
		k.metrics.wanted.Set(1)
	}
	now := k.group.Now()
	for p := range k.partitions {
		s := &k.partitions[p]
		again := s.refused.Load()
		retry := again != nil && !now.Before(*again) && s.refused.CompareAndSwap(again, nil)
		if h := k.devices(int32(p)); h != nil && (retry || old == nil || *old != *demand) {
			h.Tell()
		}
	}
	// Only the embedded log asks for floors.
	if wanted && !k.group.Log.Remote() && now.Sub(k.floorsAt) >= floorsEvery {
		k.floorsAt = now
		k.raiseFloors(ctx)
	}
	return nil
}

// devices returns the host of a partition's devices core, or nil before the node has started it.
func (k *Keeper) devices(p int32) *host.Host {
	s := &k.partitions[p]
	if s.devices.Load() == nil {
		for _, h := range k.group.All() {
			if h.Kind == host.KindDevices && h.Partition == p {
				s.devices.Store(h)
			}
		}
	}
	return s.devices.Load()
}

// Demand returns what a devices core should do about its history. It reports false while the node
// does not know that yet.
func (k *Keeper) Demand(p int32) (twinhistory.Demand, bool) {
	s, known := &k.partitions[p], k.demand.Load()
	if s.refused.Load() != nil {
		return twinhistory.Demand{Refused: true}, true
	}
	if known == nil {
		return twinhistory.Demand{}, false
	}
	d := *known
	d.Lost = s.lost.Load()
	return d, true
}

// Wrote counts records that a devices core has written.
func (k *Keeper) Wrote(records uint64) { k.metrics.records.Add(float64(records)) }

// Refused ends the history of a partition for a while if the error is about its topic, and reports
// whether it is.
func (k *Keeper) Refused(p int32, err *eventlog.SinkError) bool {
	if err.Topic != k.topic.Name {
		return false
	}
	again := k.group.Now()
	if !err.Gone() {
		again = again.Add(refusalPause)
	}
	k.partitions[p].refused.Store(&again)
	return true
}

// head returns what the devices core of a partition has committed, and a channel that is closed when
// it commits again.
func (k *Keeper) head(ctx context.Context, p int32) (h head, moved <-chan struct{}, err error) {
	devices := k.devices(p)
	if devices == nil {
		return h, nil, fmt.Errorf("the pipeline cannot read device twins yet, because this node has not started processing the devices in partition %d", p)
	}
	moved = devices.NextCommit()
	if err := devices.ReadCommitted(ctx); err != nil {
		return h, nil, err
	}
	if c := devices.Committed(); c != nil {
		h.offset = c.Offset
		h.State, err = twinhistory.DecodeState([]byte(c.TwinHistory))
	}
	return h, moved, err
}

func (k *Keeper) history(p int32) history {
	return history{log: k.group.Log, topic: k.topic.Name, partition: p}
}

func (k *Keeper) newReader(p int32, t Table) *reader {
	return &reader{history: k.history(p), table: t, lost: k.partitions[p].lost.Store, inexact: func(int64, int64) {}}
}

// AwaitRunning returns when the devices cores of all partitions have started the history.
func (k *Keeper) AwaitRunning(ctx context.Context) error {
	return fanout.Each(ctx, k.group.Partitions, func(ctx context.Context, p int32) error {
		var failed error
		err := pause.Until(ctx, func() (bool, <-chan struct{}) {
			h, moved, err := k.head(ctx, p)
			failed = err
			return h.Running() || err != nil, moved
		})
		return errors.Join(err, failed)
	})
}

// CompleteFrom returns the first offset of a partition of the device log from which the history has
// every twin up to the present, and about when that was. It reports false if there is no such offset.
func (k *Keeper) CompleteFrom(ctx context.Context, p int32) (offset int64, since time.Time, ok bool, err error) {
	committed, _, err := k.head(ctx, p)
	if err != nil || !committed.Running() {
		return 0, since, false, err
	}
	h := k.history(p)
	e, err := h.firstComplete(ctx, &committed)
	if e == nil {
		return 0, since, false, err
	}
	return e.Position, e.time, true, nil
}
