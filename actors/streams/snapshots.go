package streams

import (
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/snapshot"
	"github.com/gemello/gemello/windows"
)

var _ host.SnapshotCore = (*pipelinesCore)(nil)

// snapshotOptions lets a core load snapshots into the store that it is restored with.
func (rn *Runner) snapshotOptions(r host.Restoring) pipelines.SnapshotOptions {
	return pipelines.SnapshotOptions{
		Load: func(id string, s pipelines.Snapshot) (bool, error) {
			return r.LoadSnapshot(recovery.Snapshot(s), snapshot.Target{Store: r.Store, Ranges: stateRanges(id), Mark: pipelines.ImportMark(id)})
		},
	}
}

func stateRanges(id string) (ranges []snapshot.Range) {
	for _, prefix := range pipelines.StatePrefixes(id) {
		ranges = append(ranges, snapshot.Range{Lo: prefix, Hi: partition.PrefixEnd(prefix)})
	}
	return ranges
}

// StateRanges implements host.SnapshotCore.
func (*pipelinesCore) StateRanges(id string) []snapshot.Range { return stateRanges(id) }

// FinishSnapshot implements host.SnapshotCore.
func (c *pipelinesCore) FinishSnapshot(id string, s recovery.Snapshot) {
	c.Core.FinishSnapshot(id, pipelines.Snapshot(s))
}

// SkipDeleted implements host.SnapshotCore. Lanes count their skipped records when they come to them.
func (c *pipelinesCore) SkipDeleted(input host.Retained) error {
	behind := c.Behind()
	for name, first := range c.Starts() {
		if _, inLane := behind[name]; !inLane && first < input.Start {
			c.skipped.lose(name, c.gaps().Count(max(first, c.Position()), input.Start))
		}
	}
	return c.Core.SkipDeleted(pipelines.Retained(input))
}

func eventlogLoss(l pipelines.Loss) recovery.Loss {
	return recovery.Loss{Count: l.Count, Offset: l.Offset, From: l.From, To: l.To, At: int64(l.At), Until: int64(l.Until)}
}

func lossOf(l recovery.Loss) pipelines.Loss {
	return pipelines.Loss{Count: l.Count, Offset: l.Offset, From: l.From, To: l.To, At: windows.Tick(l.At), Until: windows.Tick(l.Until)}
}

// snapshotBytes returns the size of a pipeline's snapshots in all partitions of its sources.
func snapshotBytes(sources []*source, name string) (bytes int64) {
	for _, h := range hostsOf(sources) {
		if c := h.Committed(); c != nil {
			for _, at := range (&CommittedCore{Checkpoint: c}).Entries(name) {
				bytes += at.Snapshot.Bytes
			}
		}
	}
	return bytes
}

func hostsOf(sources []*source) (hosts []*host.Host) {
	for _, s := range sources {
		hosts = append(hosts, s.hosts()...)
	}
	return hosts
}
