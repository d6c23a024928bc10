package host

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// plansWithin bounds how long settings take to come here that another core runs by already.
const plansWithin = 10 * time.Second

// startPlans applies a record of a pipeline that another core runs already and this one does not:
// the newest settings must come first.
func (t *term) startPlans(ctx context.Context, rec *eventlog.Record) error {
	for last := t.group.Now().Add(plansWithin); ; {
		if t.Hooks.Differs(t.core) {
			if err := t.change(ctx); err != nil {
				return err
			}
		} else if _, err := t.Hooks.Change(t.core); err != nil { // notes their version
			return err
		}
		err := t.apply(rec)
		if !errors.Is(err, partition.ErrPlans) {
			return err
		}
		if t.giveTurn(); t.group.Now().After(last) || !pause.For(ctx, 20*time.Millisecond) {
			return fmt.Errorf("cannot process %s/%d at offset %d: %w; this node timed out waiting for the pipeline's definition", t.Source, t.Partition, rec.Offset, err)
		}
	}
}

// change has the core made as it should be. It is a barrier: commit, flush,
// journal, switch; then the switch is committed, too, before anything is
// applied under the new plans (design 3.2).
func (t *term) change(ctx context.Context) error {
	if !t.Hooks.Differs(t.core) {
		return nil
	}
	if err := t.flush(ctx, false); err != nil {
		return err
	}
	t.stamp()
	switched, err := t.Hooks.Change(t.core)
	if err != nil || !switched {
		return err
	}
	t.beginCommit(ctx, false)
	return t.awaitCommit(ctx)
}
