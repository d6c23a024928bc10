package streams

import (
	"context"
	"maps"
	"slices"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
)

// CommittedCore is the newest checkpoint of a core; the checkpoint is empty if there is none.
type CommittedCore struct {
	*recovery.Checkpoint
	Topic     string
	Partition int32
	LogTime   bool
	plan      *sourcePlan
}

// Entries returns the core's entries of all runs of a pipeline.
func (c *CommittedCore) Entries(name string) (list []*recovery.PipelineClock) {
	for i := range c.Pipelines {
		if p := &c.Pipelines[i]; pipelines.NameOf(p.ID) == name {
			list = append(list, p)
		}
	}
	return list
}

// HasRun reports whether the settings give the core a matching run.
func (c *CommittedCore) HasRun(matches func(*pipelines.Definition) bool) bool {
	return c.plan.has(matches)
}

// CommittedCores returns the cores that have a matching run, by topic and partition.
func (rn *Runner) CommittedCores(ctx context.Context, matches func(*pipelines.Definition) bool) (cores []CommittedCore, err error) {
	rn.mu.Lock()
	sources := maps.Clone(rn.sources)
	rn.mu.Unlock()
	for _, topic := range slices.Sorted(maps.Keys(sources)) {
		s := sources[topic]
		hosts := slices.DeleteFunc(slices.Clone(s.hosts()), func(h *host.Host) bool { return !s.planOf(h.Partition).has(matches) })
		if err := readCommitted(ctx, hosts); err != nil {
			return nil, err
		}
		for _, h := range hosts {
			core := CommittedCore{h.Committed(), topic, h.Partition, s.logTime || topic == rn.Topics.DeviceLog, s.planOf(h.Partition)}
			if core.Checkpoint == nil {
				core.Checkpoint = &recovery.Checkpoint{}
			}
			cores = append(cores, core)
		}
	}
	return cores, nil
}

// CoversInputs reports whether there are cores of each topic that a definition reads.
func (rn *Runner) CoversInputs(cores []CommittedCore, d *pipelines.Definition) bool {
	t, _ := rn.catalog.Compile(d) // a definition that does not compile reads nothing
	for _, topic := range t.SourceTopics() {
		if !slices.ContainsFunc(cores, func(c CommittedCore) bool { return c.Topic == topic }) {
			return false
		}
	}
	return len(cores) > 0
}

// AwaitRead waits until a pipeline has committed the records that its sources have now, and with them the marks of the
// late ones. It gives up when ctx ends, because a pipeline can be far behind.
func (rn *Runner) AwaitRead(ctx context.Context, name string) {
	ends := map[string]map[int32]int64{}
	isBehind := func(core CommittedCore) bool {
		if rn.catalog.IsShuffle(core.Topic) { // it has no late readings of its own
			return false
		}
		if ends[core.Topic] == nil {
			ends[core.Topic], _ = rn.Log.Stable(ctx, core.Topic) // without the log, the caller fails anyway
		}
		return core.Offset < ends[core.Topic][core.Partition]
	}

	for ok := true; ok; ok = pause.For(ctx, SwitchPoll) {
		cores, err := rn.CommittedCores(ctx, func(d *pipelines.Definition) bool { return d.Name == name })
		if err != nil || !slices.ContainsFunc(cores, isBehind) {
			return
		}
	}
}
