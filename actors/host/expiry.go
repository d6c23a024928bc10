package host

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// expiry is what a node has recently learned about the records that a core would be rebuilt from.
type expiry struct {
	start, journalStart int64         // retention has deleted the records below these offsets
	aging               int64         // the input below this offset is older than maxAge, or goes next
	maxAge              time.Duration // a third of the time for which input and journal are kept
	lostSnapshots       []uint64      // the IDs of snapshots that are no longer in the log
}

// lacksInput reports whether a pipeline could not be rebuilt without its store.
func (e *expiry) lacksInput(c *recovery.Checkpoint, p *recovery.PipelineClock) bool {
	return p.ReplayFrom() < max(min(e.start, c.PositionOf(p)), p.Loss.Offset) || slices.Contains(e.lostSnapshots, p.Snapshot.ID)
}

// unprotected returns the IDs of the pipelines that could not be rebuilt without their store.
func (e *expiry) unprotected(c *recovery.Checkpoint) (ids []string) {
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; e.lacksInput(c, p) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

const (
	// expiryEvery is how often a node looks where the inputs of its cores begin.
	expiryEvery   = 2 * time.Second
	expiryTimeout = 10 * time.Second
	// longestAge bounds maxAge, also for a topic whose retention is unknown.
	longestAge = 24 * time.Hour
)

// topicExpiry is what a node knows about the retention of one topic.
type topicExpiry struct {
	offsets, before map[int32]eventlog.Range // of this round and the previous round, without Stable
	err             error                    // why offsets are not from this round

	maxAge  time.Duration
	aging   map[int32]int64
	studied time.Time // when maxAge and aging were read
}

// expiryWatch asks the log about each topic at most once in a round.
type expiryWatch struct {
	*Group
	previous, current map[string]*topicExpiry
}

// WatchRetention tells the cores what retention has deleted or will delete soon, until ctx ends.
func (g *Group) WatchRetention(ctx context.Context) error {
	w := expiryWatch{Group: g}
	for pause.Tick(ctx, expiryEvery) {
		w.round(ctx)
	}
	return nil
}

func (w *expiryWatch) round(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, expiryTimeout)
	defer cancel()
	w.previous, w.current = w.current, map[string]*topicExpiry{}
	hosts := w.All()
	// The checkpoints come first, so that their snapshots lie within the offsets of this round.
	checkpoints := make([]*recovery.Checkpoint, len(hosts))
	for i, h := range hosts {
		if h.Kind == KindPipelines && h.Status().State == "elsewhere" {
			_ = h.ReadCommitted(ctx) // for the status; the next round tries again
		}
		checkpoints[i] = h.Committed()
	}
	for i, h := range hosts {
		input := w.topic(ctx, h.Source)
		if input.err != nil {
			continue // the alarm stays as it is
		}
		e := expiry{start: input.offsets[h.Partition].Start, maxAge: longestAge}
		if c := checkpoints[i]; c != nil && len(c.Pipelines) > 0 && h.Status().State == "running" {
			w.addAges(ctx, h, &e)
			e.lostSnapshots = w.lostSnapshots(ctx, h, c)
		}
		h.checkRetention(e)
		if h.Kind == KindPipelines {
			pause.Wake(h.saveNow)
		}
	}
	w.publishAlarms(hosts)
}

func (w *expiryWatch) topic(ctx context.Context, name string) *topicExpiry {
	if t := w.current[name]; t != nil {
		return t
	}
	t := w.previous[name]
	if t == nil {
		t = &topicExpiry{maxAge: longestAge}
	}
	t.before = t.offsets
	t.offsets, t.err = w.Log.OuterOffsets(ctx, name)
	w.current[name] = t
	return t
}

// addAges adds what is about to expire.
func (w *expiryWatch) addAges(ctx context.Context, h *Host, e *expiry) {
	input, journal := w.topic(ctx, h.Source), w.topic(ctx, w.Topics.Journal)
	w.study(ctx, h.Source, input)
	e.maxAge, e.aging, e.journalStart = input.maxAge, input.aging[h.Partition], journal.offsets[h.Book()].Start
	// A limit in bytes shows only in the records that it deletes. A bounded input asks first.
	if before, known := input.before[h.Partition]; known && before.Start < e.start && !h.BoundedInput {
		gaps := w.Log.Gaps(h.Source, h.Partition)
		e.aging = max(e.aging, gaps.Forward(e.start, gaps.Count(e.start, input.offsets[h.Partition].High)/4))
	}
}

// study reads the retention of an input topic, unless that was done recently. Without an answer, the cores
// still write snapshots after longestAge, and when their input has vanished.
func (w *expiryWatch) study(ctx context.Context, name string, t *topicExpiry) {
	now := w.Clocks()
	if now.At.Sub(t.studied) < min(time.Minute, t.maxAge/4) {
		return
	}
	configs, _ := w.Log.DescribeConfigs(ctx, name, w.Topics.Journal)
	t.maxAge, t.studied = longestAge, now.At
	for _, c := range configs {
		if ms, known := c.Number(eventlog.ConfigRetention); known && ms >= 0 && ms/3 < t.maxAge.Milliseconds() {
			t.maxAge = time.Duration(ms/3) * time.Millisecond
		}
	}
	t.aging, _ = w.Log.OffsetsSince(ctx, name, now.Stamp.Add(-t.maxAge))
}

// lostSnapshots returns the IDs of a checkpoint's snapshots that are damaged, or that somebody has deleted.
func (w *expiryWatch) lostSnapshots(ctx context.Context, h *Host, c *recovery.Checkpoint) (ids []uint64) {
	for _, s := range c.Snapshots() {
		topic := w.topic(ctx, w.Snapshots.Topic.Name)
		if errors.Is(topic.err, eventlog.ErrNoTopic) {
			w.hasSnapshotTopic.Store(false)
		} else if topic.err != nil {
			return nil
		}
		// In a topic that was created again, later pieces can fill the offsets of a lost snapshot.
		there, lostBefore := topic.offsets[h.Book()], slices.Contains(h.expiry.Load().lostSnapshots, s.ID)
		_, damaged := h.damagedSnapshots.LoadAndDelete(s.ID)
		if damaged || lostBefore || s.First < there.Start || s.End > there.High {
			ids = append(ids, s.ID)
		}
	}
	return ids
}
