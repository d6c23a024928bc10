package follower

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/repair/graph"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// A change of the past keeps its rows pending in three forms, each of which begins before the previous one ends:
//
//  1. The change is in the settings, which can be written on a full disk.
//  2. Its marks are in the topic of repairs. The change ends only when all nodes can read them.
//  3. The leader has merged the marks into a ledger, in the transaction that deletes them.
//
// A follower reads all three, so no row waits for the leader to become pending. The settings and the topic arrive
// separately, so a query first catches up with the settings, and then with the topic.

// maxLooks bounds how often a query catches up while the settings keep changing.
const maxLooks = 4

// Latest is like [Follower.Of], but has the doubts from all changes of the past that any node has stored before the call.
func (f *Follower) Latest(ctx context.Context, topic string) (doubts.Table, error) {
	err := f.o.Settings.CatchUpShared(ctx)

	for looks := 1; err == nil; looks++ {
		version := f.o.Settings.Version()
		if err = f.catchUpWith(ctx, version); err != nil {
			break
		}
		if v := f.current(); v.settings == version || looks == maxLooks {
			return f.tableOf(v, topic), nil
		}
	}
	return doubts.Table{}, fmt.Errorf("cannot tell which rows of %s are in doubt: %w", topic, err)
}

// catchUpWith returns when the follower has the marks of the changes that had ended in a version of the settings. It
// asks the log once for each version.
func (f *Follower) catchUpWith(ctx context.Context, version uint64) error {
	f.mu.Lock()
	isKnown := f.loaded && f.caughtUp >= version
	f.mu.Unlock()
	if isKnown || !f.hasTopic() {
		return nil
	}

	if err := f.CatchUp(ctx); err != nil && !errors.Is(err, eventlog.ErrNoTopic) { // the claim comes first
		return err
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	f.caughtUp = max(f.caughtUp, version)
	return nil
}

// addUnmerged adds the windows of marks that no ledger has yet to the pending windows of their pipelines. The leader
// decides later whether a repair follows, or the rows become outdated.
func addUnmerged(pending map[string]doubts.Set, g *graph.Graph, unmerged []marks.Dated) {
	due := doubts.Doubt{State: doubts.Pending, Cause: reasons.Reason{Code: reasons.InputChanged}}
	for name := range pending {
		pending[name] = slices.Clip(pending[name]) // a record keeps its set for the next view
	}

	for _, dated := range unmerged {
		for _, m := range dated.Marks {
			p := g.Pipeline(m.Pipeline)
			if p == nil {
				continue
			}

			var ends windows.Span
			for _, o := range p.Outputs {
				ends = ends.Join(o.Affected(m.Events))
			}
			pending[p.Name] = append(pending[p.Name], doubts.Entry{Device: m.Device, Ends: ends, Doubt: due, Since: dated.At})
		}
	}
}
