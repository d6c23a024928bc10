package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// ErrCannotRoll is wrapped by the refusal of a node that cannot run beside the other nodes of its cluster.
var ErrCannotRoll = errors.New("this node cannot join the running nodes of an earlier release")

const (
	// silentFor is how long no partition must have committed for a cluster to count as stopped. An owner commits each second.
	silentFor = 6 * time.Second
	// silencePoll is how often the log is asked meanwhile.
	silencePoll = 250 * time.Millisecond
	// mostNames bounds the pipelines that a refusal names.
	mostNames = 50
)

// CheckRoll decides how a node of a cluster starts, and writes nothing. It reports true if no node of an earlier release
// runs, so that the node must migrate the hub first. With false, the node runs beside those of 0.7.
//
// The members would not show that the other nodes have stopped, because the network may be cut. So the log must be
// silent. A node that wakes up later finds that the first step has shut it out.
func (h *Hub) CheckRoll(ctx context.Context) (alone bool, _ error) {
	if h.Settings.Has(settings.ChangesReady) {
		return true, nil
	}
	obstacle, err := h.obstacleToRolling()
	if err != nil || obstacle == "" {
		return false, err
	}

	h.Logger.Info("the hub cannot be upgraded node by node; checking that all other nodes have stopped")
	running, err := h.awaitCommit(ctx)
	if err != nil || !running {
		return !running, err
	}

	// The commit may be that of another new node, which has migrated the hub meanwhile.
	if err := h.Settings.CatchUp(ctx); err != nil || h.Settings.Has(settings.ChangesReady) {
		return true, err
	}
	return false, fmt.Errorf("%w, and has changed nothing: %s, and then upgrade node by node; "+
		"or stop all nodes, and then start them with this release (with Helm: run 'helm rollback' for the first way, "+
		"or delete the StatefulSet, which keeps its volumes, and run 'helm upgrade' for the second)", ErrCannotRoll, obstacle)
}

// obstacleToRolling says why nodes of this release cannot run beside the hub's nodes, and how to change that. It returns
// "" if they can.
func (h *Hub) obstacleToRolling() (string, error) {
	all, err := h.storedPipelines()
	if err != nil {
		return "", err
	}

	var older, escaped []string
	for _, p := range all {
		if slices.ContainsFunc(p.runs, func(r *storedRun) bool { return r.rules < newestRules }) {
			older = append(older, p.name)
		} else if slices.ContainsFunc(p.runs, func(r *storedRun) bool { return len(r.changedBuiltins()) > 0 }) {
			escaped = append(escaped, p.name)
		}
	}

	var causes, remedies []string
	isClosed := func(gate string) bool { return !h.Settings.Has(gate) }
	if slices.ContainsFunc(settings.ReleasedGateKeys(), isClosed) {
		causes = append(causes, "not all nodes have run release 0.7")
		remedies = append(remedies, "upgrade all nodes to 0.7")
	}
	if len(older) > 0 {
		causes = append(causes, "these pipelines keep a version of the SQL rules below 7: "+listOf(older))
		remedies = append(remedies, "run 'gemello pipeline upgrade NAME' of release 0.7 for each, wait until they have switched")
	}
	if len(escaped) > 0 {
		causes = append(causes, "these pipelines have [$tags] or [$time] after the name of a source: "+listOf(escaped))
		remedies = append(remedies, "remove those brackets")
	}

	if len(causes) == 0 {
		return "", nil
	}
	return strings.Join(causes, "; ") + "; either " + strings.Join(remedies, ", "), nil
}

func listOf(names []string) string {
	if rest := len(names) - mostNames; rest > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:mostNames], ", "), rest)
	}
	return strings.Join(names, ", ")
}

// awaitCommit reports whether any core commits a checkpoint within silentFor.
func (h *Hub) awaitCommit(ctx context.Context) (bool, error) {
	topic := eventlog.NamesOf(h.Name).Checkpoints
	before, err := h.Log.Offsets(ctx, topic)
	if err != nil {
		return false, err
	}

	for range silentFor / silencePoll {
		if !pause.For(ctx, silencePoll) {
			return false, ctx.Err()
		}
		now, err := h.Log.Offsets(ctx, topic)
		if err != nil {
			return false, err
		}

		// The end of a partition also moves when the log aborts the transaction of a killed node, so look for a record.
		for p, r := range now {
			if r.Stable <= before[p].High {
				continue
			}
			checkpoint, err := h.Log.FirstMatch(ctx, topic, p, before[p].High, r.Stable, func(*eventlog.Record) bool { return true })
			if err != nil || checkpoint != nil {
				return true, err
			}
		}
	}
	return false, nil
}
