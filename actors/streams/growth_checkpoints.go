package streams

import (
	"bytes"
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// checkpointTimeout bounds how long a source that has grown delays Reconcile. An open transaction may
// belong to a core of another source, and then ends only when Reconcile starts that core.
const checkpointTimeout = 2 * time.Second

var errCheckpointHidden = errors.New("an unfinished commit may hide the last checkpoint of the source; the log ends such a commit within about a minute")

// predatesGrowth reports whether a topic has gained partitions since a checkpoint, which may be nil.
func predatesGrowth(cp *recovery.Checkpoint, info eventlog.TopicInfo) bool {
	if cp == nil || cp.Partitions <= 0 {
		return false // the earlier number of partitions is not known
	}

	sameTopic := bytes.HasPrefix(cp.PlanHash[:], info.ID[:]) // not deleted and created again
	return sameTopic && cp.Partitions < info.Partitions
}

// firstCheckpoint reads the checkpoint of a source's partition 0, or returns nil if there is none. Only a growth
// needs the very last checkpoint. Always waiting for that checkpoint would delay each start after a crash.
func (rn *Runner) firstCheckpoint(ctx context.Context, s *source, info eventlog.TopicInfo) (*recovery.Checkpoint, error) {
	h := s.hosts()[0]
	cp, err := h.LastCheckpoint(ctx)
	if err != nil || !predatesGrowth(cp, info) {
		return cp, err
	}
	return rn.finalCheckpoint(ctx, h)
}

// oldCheckpoints returns the very last checkpoints of the partitions that a source had before it grew, given
// that of partition 0. It leaves out the cores that have never committed.
func (rn *Runner) oldCheckpoints(ctx context.Context, s *source, first *recovery.Checkpoint) ([]*recovery.Checkpoint, error) {
	list := []*recovery.Checkpoint{first}
	for _, h := range s.hosts()[1:first.Partitions] {
		cp, err := rn.finalCheckpoint(ctx, h)
		if err != nil {
			return nil, err
		}
		if cp != nil {
			list = append(list, cp)
		}
	}
	return list, nil
}

// finalCheckpoint reads the very last checkpoint of a core, or returns nil if the core has never committed.
//
// Why not [eventlog.Log.LastByKey], which also waits for open transactions: a timeout on that call would
// cover the search for the checkpoint too, which can be long if the core was idle.
func (rn *Runner) finalCheckpoint(ctx context.Context, h *host.Host) (*recovery.Checkpoint, error) {
	if err := rn.awaitOpenCommits(ctx, h.Book()); err != nil {
		return nil, err
	}
	return h.LastCheckpoint(ctx)
}

// awaitOpenCommits waits for the transactions that are open in a partition of the checkpoint topic. It returns
// errCheckpointHidden after checkpointTimeout.
func (rn *Runner) awaitOpenCommits(ctx context.Context, partition int32) error {
	bounded, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()

	there, err := rn.Log.PartitionOffsets(ctx, rn.Topics.Checkpoints, partition)
	for end := there.High; err == nil && there.Stable < end; {
		if !pause.For(bounded, SwitchPoll) {
			return errCheckpointHidden
		}
		there, err = rn.Log.PartitionOffsets(ctx, rn.Topics.Checkpoints, partition)
	}
	return err
}
