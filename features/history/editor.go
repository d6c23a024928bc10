package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/amend"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// dropInterval is how often the node that records looks for deletions that hide nothing any more.
const dropInterval = time.Hour

// copiesLast is how long alarms can have values of a deleted device, which backups leave out.
const copiesLast = 8 * 24 * time.Hour

// editor implements [editapi.Editor].
type editor struct {
	p       *hub.Parts
	changes *amend.Service
	keeper  *keeper // nil if the node has no history
	whyOff  string
	typeOf  func(context.Context, string, *device.Twin) (editapi.SenderType, error)
}

// ready fails until all nodes know the stored changes of imports and erasures.
func (e editor) ready() error {
	return e.p.Actors.CheckLevel(actors.LevelChanges, "imports into the history and deletions from it")
}

// Delete implements [editapi.Editor].
func (e editor) Delete(ctx context.Context, id string, by device.Audit) (editapi.Deleted, error) {
	if err := e.ready(); err != nil {
		return editapi.Deleted{}, err
	}
	return e.changes.Erase(ctx, id, by)
}

// Import implements [editapi.Editor].
func (e editor) Import(ctx context.Context, part *editapi.Part, by device.Audit) (int64, error) {
	if e.keeper == nil {
		return 0, fmt.Errorf("%w: there is no history to import into, because %s", device.ErrArgument, e.whyOff)
	}
	if err := e.ready(); err != nil {
		return 0, err
	}

	adopt := func(ctx context.Context, c corrections.Change) (int64, error) { return e.keeper.adopt(ctx, c, part) }
	return e.changes.Import(ctx, part.Import.ID, part.What, part.Rows, by, adopt)
}

// Undo implements [editapi.Editor].
func (e editor) Undo(ctx context.Context, im *history.Import, by device.Audit) (int64, error) {
	if err := e.ready(); err != nil {
		return 0, err
	}
	return e.changes.UndoImport(ctx, im, by)
}

// CorrectionsOf implements [editapi.Editor].
func (e editor) CorrectionsOf(ctx context.Context, im *history.Import) (ids []string, err error) {
	set, err := e.changes.Store.Load(ctx)
	if err != nil {
		return nil, err
	}

	partition := history.ImportPartition(im.Number, im.Raw)
	err = set.Each(func(_ string, c *corrections.Correction) {
		if slices.ContainsFunc(c.Runs, func(r corrections.Run) bool { return r.Partition == partition }) {
			ids = append(ids, c.ID)
		}
	})
	slices.Sort(ids)
	return ids, err
}

// Imports implements [editapi.Editor].
func (e editor) Imports(ctx context.Context) (_ history.Imports, keep time.Duration, _ error) {
	if e.keeper == nil {
		return nil, 0, nil
	}
	m, _, err := e.keeper.store.Load(ctx, history.Devices)
	if m == nil {
		return nil, 0, err
	}
	return m.KeptImports(), devicesKeep(e.p), nil
}

// Sender implements [editapi.Editor].
func (e editor) Sender(ctx context.Context, ref device.Ref) (s editapi.Sender, _ error) {
	doc, err := e.p.Actors.Registry.Twin(ctx, device.Ref{Device: ref.Device})
	if err != nil {
		return s, err
	}
	s.Created = doc.Identity.Created()

	if ref.Module != "" {
		doc, err = e.p.Actors.Registry.Twin(ctx, ref)
	}
	if errors.Is(err, device.ErrModuleNotFound) {
		return s, device.ErrNotFound
	} else if err != nil {
		return s, err
	}

	s.Type, err = e.typeOf(ctx, ref.Device, &doc.Twin)
	return s, err
}

// dropDeletions removes the deletions that hide nothing any more. Only the goroutine of run calls it.
func (k *keeper) dropDeletions(ctx context.Context) {
	now := k.p.Clock.Now()
	if now.Sub(k.lastDropped).Abs() < dropInterval {
		return
	}
	k.lastDropped = now
	done, err := k.recorder.Obsolete(ctx)
	if len(done) > 0 {
		done, err = k.forgettable(ctx, done, now)
	}
	if len(done) > 0 && err == nil {
		err = k.deleted.Drop(ctx, done)
	}
	if err != nil && ctx.Err() == nil {
		k.p.Logger.Debug("cannot drop the finished deletions of the history", "err", err) // they only take memory
	}
}

// forgettable returns those of some finished deletions that no repair needs to know of. A deletion matters
// while a result topic can have a row that has counted the deleted messages. If there are too many deletions
// for that, they all go, and count as a loss for all devices.
func (k *keeper) forgettable(ctx context.Context, done []deletions.Deletion, now time.Time) ([]deletions.Deletion, error) {
	pipelines, err := k.p.Actors.Catalog.Repairables()
	if err != nil {
		return nil, err
	}
	// Backups leave out the device's former twins, which the twin history keeps for twice the log's retention.
	log, err := keeps(ctx, k.p, k.topics, history.Devices)
	if err != nil {
		return nil, err
	}
	matters := max(2*log.Log.Milliseconds(), copiesLast.Milliseconds())

	for i := range pipelines {
		for _, topic := range pipelines[i].Results {
			kept, err := keeps(ctx, k.p, k.topics, topic)
			if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
				return nil, err
			}
			matters = max(matters, kept.Longest().Milliseconds()+pipelines[i].Plan.Reach().Millis())
		}
	}
	needed := func(d deletions.Deletion) bool { return now.UnixMilli()-d.Through < matters }
	if !k.deleted.Crowded() {
		return slices.DeleteFunc(done, needed), nil
	}
	return done, witness.Store{Settings: k.p.Actors.SharedSettings()}.Change(ctx, history.Devices, func(f *witness.Facts) {
		for _, d := range done {
			if needed(d) {
				f.Forgotten = max(f.Forgotten, d.Through)
			}
		}
	})
}
