package streams

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/streams/reach"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// chainFeed tells the readers of one topic how far its writer has come.
//
// # Steps
//
//  1. The node takes the least watermark from the checkpoints of all cores that write the rows. Every
//     node follows all checkpoints, so it does not matter where those cores run.
//  2. It then asks the log for the ends of the topic. A row is appended before its checkpoint is
//     committed, so all rows that the watermark has released lie before those ends.
//  3. A core of a reader may use the watermark when it has reached the end of its partition.
//
// Why not write watermarks into the topic: every Kafka client of the topic would have to skip them.
type chainFeed struct {
	topic    string
	writers  []pipelines.Definition
	promises atomic.Pointer[[]promise] // the newest last
	foreign  atomic.Int64              // until when another producer counts as a writer, in ticks
	relay    relay                     // only FollowChains uses it

	loss atomic.Pointer[pipelines.Loss] // of the writers, as of the newest promise
}

// promise is the result of steps 1 and 2.
type promise struct {
	pipelines.WriterProgress
	ends   map[int32]eventlog.Range
	source *source // a topic that gains partitions gets another source
}

const (
	// maxPromises is more than one, because a reader of a busy topic may never reach the newest ends.
	maxPromises = 16
	// looksPerTick is how often a node looks at the checkpoints between two ticks of its cores.
	looksPerTick = 4
	chainTimeout = 10 * time.Second
)

// keepFor returns f, which may be nil, if the topic still has the same writers, and otherwise a new feed.
// What one run has promised does not bind another run that starts in the past.
func (f *chainFeed) keepFor(topic string, writers []*output) *chainFeed {
	next := &chainFeed{topic: topic}
	for _, w := range writers {
		next.writers = append(next.writers, w.def)
	}
	if f != nil && slices.Equal(f.writers, next.writers) {
		return f
	}
	next.promises.Store(new([]promise))
	return next
}

// progressAt makes step 3.
func (f *chainFeed) progressAt(partition int32, position int64) pipelines.WriterProgress {
	for _, p := range slices.Backward(*f.promises.Load()) {
		if end, ok := p.ends[partition]; ok && position >= end.High {
			return p.WriterProgress
		}
	}
	return pipelines.WriterProgress{Settled: windows.Unset, Watermark: windows.Unset}
}

// FollowChains passes the progress of pipelines to their readers, and what the readers await to the
// writers, until ctx ends.
func (rn *Runner) FollowChains(ctx context.Context) error {
	for failing := false; pause.For(ctx, rn.Group.IdleTick/looksPerTick); {
		c := rn.chains.Load()
		if len(c.feeds) == 0 {
			select {
			case <-ctx.Done():
			case <-rn.chainsFound:
			}
			continue
		}
		err := rn.followChains(ctx, c)
		if err != nil && !failing && ctx.Err() == nil {
			rn.Group.Logger.Warn("cannot read the progress of a pipeline; the pipelines that read its rows wait while the node retries", "err", err)
		}
		failing = err != nil
	}
	return nil
}

func (rn *Runner) followChains(ctx context.Context, c *chains) (err error) {
	ctx, cancel := context.WithTimeout(ctx, chainTimeout)
	defer cancel()
	for _, f := range c.feeds {
		err = errors.Join(err, rn.promise(ctx, c, f))
	}
	awaited := map[outputName][]windows.Tick{}
	for _, o := range c.readers {
		list, failed := rn.awaitedBy(ctx, c, o)
		err = errors.Join(err, failed)
		for _, w := range append(list, rn.awaited.watermarks(c, o.def.Name)...) {
			c.await(awaited, o, w, map[*output]bool{})
		}
	}
	c.awaited.Store(&awaited)
	return err
}

// promise makes steps 1 and 2. It asks the log only if the writer has advanced.
func (rn *Runner) promise(ctx context.Context, c *chains, f *chainFeed) (err error) {
	next := promise{WriterProgress: pipelines.WriterProgress{Settled: windows.MaxTick, Watermark: windows.MaxTick}, source: rn.sourceOf(f.topic)}
	writers := c.writers[f.topic]
	for _, o := range writers {
		w, err := rn.committedWatermark(ctx, c, o)
		if err != nil || w == windows.Unset || next.source == nil {
			return err
		}
		next.Watermark, next.Settled = min(next.Watermark, w), min(next.Settled, w, reach.LastRowTime(o.topics.Plan, w-1)+1)
	}
	list := *f.promises.Load()
	if n := len(list); n > 0 && list[n-1].WriterProgress == next.WriterProgress && list[n-1].source == next.source {
		return nil
	}
	if writers[0].query.Into != f.topic {
		if arrived, err := f.relay.pass(ctx, rn, writers, &next.WriterProgress); !arrived {
			return err
		}
	}
	f.loss.Store(rn.furthestLoss(writers))
	if next.ends, err = rn.Log.Offsets(ctx, f.topic); err == nil {
		f.promises.Store(new(slices.Concat(list[max(0, len(list)-maxPromises+1):], []promise{next})))
	}
	return err
}

// furthestLoss returns the times of the loss that affects the latest rows of some outputs, or nil. It looks at
// the checkpoints that committedWatermark has read.
func (rn *Runner) furthestLoss(writers []*output) (loss *pipelines.Loss) {
	for _, o := range writers {
		sources := []*source{rn.inputOf(o.query.First()), rn.sourceOf(o.topics.Shuffle.Name)}
		for _, h := range hostsOf(slices.DeleteFunc(sources, func(s *source) bool { return s == nil })) {
			cp := h.Committed()
			for i := 0; cp != nil && i < len(cp.Pipelines); i++ {
				at := &cp.Pipelines[i]
				until := windows.Tick(at.Loss.Until)
				lostInput := at.Loss.At != 0 && slices.Contains(o.ids[:], at.ID)
				if lostInput && (loss == nil || until > loss.Until) {
					loss = &pipelines.Loss{At: windows.Tick(at.Loss.At), Until: until}
				}
			}
		}
	}
	return loss
}

func (rn *Runner) sourceOf(topic string) *source {
	rn.mu.Lock()
	defer rn.mu.Unlock()
	return rn.sources[topic]
}

// inputOf returns the running source of a leaf, or nil.
func (rn *Runner) inputOf(leaf *sql.Query) *source {
	if leaf.FromDevices {
		return rn.sourceOf(rn.Topics.DeviceLog)
	}
	return rn.sourceOf(leaf.Source)
}

// committedWatermark returns the least watermark of the cores that write the rows of an output. It
// returns Unset unless all of these cores have committed a watermark.
func (rn *Runner) committedWatermark(ctx context.Context, c *chains, o *output) (windows.Tick, error) {
	s, plan := rn.inputOf(o.query.First()), 0
	if s == nil {
		return windows.Unset, nil
	}
	queries := o.topics.Plan
	spansPartitions := s.partitions > 1 && !slices.Contains(o.run.Single, s.topic)
	if o.topics.Unmergeable == nil && (o.query.Shuffles() || spansPartitions) {
		plan, queries = 1, o.topics.MergingPlan
	}
	width := s.partitions
	if queries[o.index].Shuffles() {
		if s, width = rn.sourceOf(o.topics.Shuffle.Name), o.def.ShuffleWidth(rn.Group.Partitions); s == nil {
			return windows.Unset, nil
		}
	}
	if o.ids[plan] == "" {
		o.ids[plan] = pipelines.OutputIDs(&o.def, queries)[o.index-o.query.Part()]
	}
	hosts, least := s.hosts(), windows.MaxTick
	if err := readCommitted(ctx, hosts); err != nil || len(hosts) < int(width) {
		return windows.Unset, err
	}
	for _, h := range hosts[:width] {
		cp := h.Committed()
		// Newer settings may have given the later rows to a run that this node does not know yet.
		if cp == nil || cp.SettingsVersion > c.version || cp.Partitions > s.partitions {
			return windows.Unset, nil
		}
		i := slices.IndexFunc(cp.Pipelines, func(at recovery.PipelineClock) bool { return at.ID == o.ids[plan] })
		if i < 0 {
			return windows.Unset, nil
		}
		least = min(least, windows.Tick(cp.Pipelines[i].Watermark))
	}
	return least, nil
}

// awaitedBy returns the next watermarks at which a reader may write rows, forget its state or retire.
// A reader that has finished with all of its input awaits nothing, so an idle chain commits nothing.
func (rn *Runner) awaitedBy(ctx context.Context, c *chains, o *output) (list []windows.Tick, err error) {
	if until := o.run.Until; until != nil {
		list = append(list, *until+o.query.Grace+1)
	}
	if !o.query.KeepsState() {
		return list, nil
	}
	newest, err := rn.newestInput(ctx, o)
	if newest == windows.Unset && o.run.After != nil && o.query.HasActor() {
		newest = *o.run.After // the timers from before the edit go on
	}
	if o.index < len(o.run.Written) && o.query.HasActor() {
		newest = max(newest, o.run.Written[o.index]) // and so do those from before a restore
	}
	if err != nil || newest == windows.Unset {
		return list, err
	}
	mark, err := rn.committedWatermark(ctx, c, o)
	next, last := max(mark, windows.MinTick), newest
	for _, q := range o.query.Nodes() {
		if q.Operator != nil {
			last += q.Operator.Delay()
		} else if q.Window != nil {
			last += q.Window.Longest()
		}
	}
	if mark != windows.Unset {
		next = max(next, min(rn.idleUntil(o.def.Name), last+1))
	}
	if w := reach.RowWindow(o.query); w != nil && mark != windows.Unset {
		if next = w.FirstEnd(next); w.StartInclusive {
			next--
		}
	}
	if next <= last {
		list = append(list, next+1)
	}
	return append(list, last+o.query.Lookback()+windows.Second), err
}

// newestInput returns the newest time that the pipeline of an output has read from the output's sources.
func (rn *Runner) newestInput(ctx context.Context, o *output) (windows.Tick, error) {
	newest := windows.Unset
	for _, leaf := range o.query.Leaves() {
		s := rn.inputOf(leaf)
		if s == nil {
			continue
		}
		if err := readCommitted(ctx, s.hosts()); err != nil {
			return newest, err
		}
		for _, h := range s.hosts() {
			core := CommittedCore{Checkpoint: h.Committed()}
			if core.Checkpoint == nil {
				continue
			}
			for _, at := range core.Entries(o.def.Name) {
				newest = max(newest, windows.Tick(at.MaxTs))
				if len(leaf.Over) > 0 && at.Guard != eventlogGuard(windows.ChainGuard()) { // checkpoints lack the times of keys
					newest = max(newest, windows.Tick(at.Arrival))
				}
			}
		}
	}
	return newest, nil
}

// await notes that an output, and all writers before it in its chain, must reach a watermark.
func (c *chains) await(awaited map[outputName][]windows.Tick, o *output, w windows.Tick, seen map[*output]bool) {
	if seen[o] {
		return
	}
	seen[o] = true
	if name := (outputName{o.def.Name, o.query.Into}); !slices.Contains(awaited[name], w) {
		awaited[name] = append(awaited[name], w)
	}
	for _, f := range o.feeds {
		for _, writer := range c.writers[f.topic] {
			c.await(awaited, writer, w, seen)
		}
	}
}
