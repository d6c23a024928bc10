package streams

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/recovery"
)

// checkpointTimeout bounds how long a source that has grown delays Reconcile. An open transaction may
// belong to a core of another source, and then ends only when Reconcile starts that core.
const checkpointTimeout = 2 * time.Second

var errCheckpointHidden = errors.New("an unfinished commit may hide the last checkpoint of the source; the log ends such a commit within about a minute")

// finalCheckpoint reads the very last checkpoint of a core, or returns nil if the core has never committed.
// The timeout does not cover the search for the checkpoint, which can be long if the core was idle.
func (rn *Runner) finalCheckpoint(ctx context.Context, h *host.Host) (*recovery.Checkpoint, error) {
	patience, cancel := context.WithTimeout(ctx, checkpointTimeout)
	defer cancel()
	there, err := rn.Log.PartitionOffsets(ctx, rn.Topics.Checkpoints, h.Book())
	for end := there.High; err == nil && there.Stable < end; {
		if !pause.For(patience, SwitchPoll) {
			return nil, errCheckpointHidden
		}
		there, err = rn.Log.PartitionOffsets(ctx, rn.Topics.Checkpoints, h.Book())
	}
	if err != nil {
		return nil, err
	}
	return h.LastCheckpoint(ctx)
}

// finalCheckpoints reads the checkpoints of those hosts that have committed.
func (rn *Runner) finalCheckpoints(ctx context.Context, hosts []*host.Host) (list []*recovery.Checkpoint, _ error) {
	for _, h := range hosts {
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
