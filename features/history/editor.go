package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

// The gate waits for the nodes that would show deleted rows, keep deleted latest values, or let imported
// files expire by their dates.
const (
	editLevel = actors.BaseLevel + 2
	editWhat  = "imports into the history and deletions from it"
)

// dropInterval is how often the node that records looks for deletions that hide nothing any more.
const dropInterval = time.Hour

const (
	// timesTimeout leaves a deletion most of the time of its request.
	timesTimeout = 12 * time.Second
	// copiesLast is how long alarms can have values of a deleted device, which backups leave out.
	copiesLast = 8 * 24 * time.Hour
)

// editor implements [editapi.Editor].
type editor struct {
	p       *hub.Parts
	deleted *deletions.Store
	keeper  *keeper // nil if the node has no history
	whyOff  string

	reader      history.Reader // hides deleted rows
	corrections *corrections.Store
	types       func() pastsql.Types
	typeOf      func(context.Context, string, *device.Twin) (editapi.SenderType, error)
}

// Delete works without a history too, because queries then read the log.
//
// The device's partition goes first. Its record separates the messages whose latest values are deleted
// from later messages, and the time of that record then hides the same messages in the history. If the
// second step fails, the caller gets an error and repeats both steps.
func (e editor) Delete(ctx context.Context, id string, by device.Audit) (editapi.Deleted, error) {
	if err := e.p.Actors.CheckLevel(editLevel, editWhat); err != nil {
		return editapi.Deleted{}, err
	}
	at, registered, err := e.p.Actors.Registry.Forget(ctx, id, by)
	if err != nil {
		return editapi.Deleted{}, err
	}

	times := e.timesOf(ctx, id, at)
	hadMessages := times != nil && !times.IsEmpty()
	if err := e.deleted.Add(ctx, id, at.UnixMilli(), times, by); err != nil {
		return editapi.Deleted{}, fmt.Errorf("the latest values of device %s were deleted, but its history may still be visible; repeat the deletion: %w", id, err)
	}

	err = cmp.Or(e.deleted.NoteHidden(ctx, id, at.UnixMilli(), e.p.Past.Now().UnixMilli()), e.corrections.Forget(ctx, id))
	if types := e.types(); types != nil && err == nil {
		err = types.Forget(ctx, id)
	}
	if err != nil {
		return editapi.Deleted{}, fmt.Errorf("the history of device %s was deleted, but its corrections or examples may be left; repeat the deletion: %w", id, err)
	}
	return editapi.Deleted{DeviceID: id, Through: at.UTC(), Registered: registered, HadMessages: hadMessages}, nil
}

// timesOf returns the times of the rows that a deletion is about to hide, or nil if they cannot be read in time.
// A damaged file must not prevent an erasure.
func (e editor) timesOf(ctx context.Context, id string, through time.Time) *deletions.Collector {
	ctx, cancel := context.WithTimeout(ctx, timesTimeout)
	defer cancel()

	f := history.Filter{To: through.UnixMilli() + 1, Keys: []string{id}, Columns: history.Key | history.Time | history.Properties | history.Readings}
	snapshot, err := e.reader.Open(ctx, history.Devices, f)
	if err != nil {
		return nil
	}
	defer snapshot.Close()

	times := &deletions.Collector{}
	for _, part := range snapshot.Parts {
		err := part.Scan(ctx, func(b *history.Batch) error {
			for i := range b.Len {
				times.Add(new(b.Row(i)))
			}
			return nil
		})
		if err != nil {
			return nil
		}
	}
	return times
}

// Import implements [editapi.Editor].
func (e editor) Import(ctx context.Context, rows *rowfile.Buffer, im history.Import, what string, by device.Audit) (int64, error) {
	if e.keeper == nil {
		return 0, fmt.Errorf("%w: there is no history to import into, because %s", device.ErrArgument, e.whyOff)
	}
	if err := e.p.Actors.CheckLevel(editLevel, editWhat); err != nil {
		return 0, err
	}
	if err := e.p.Actors.CheckLevel(actors.LevelSnapshots, "raw imports"); err != nil && im.Raw {
		return 0, err
	} else if err != nil { // an older node would drop the import's description from the manifest
		im = history.Import{}
	}
	return e.audited(ctx, "import", what, by, func() (int64, error) { return e.keeper.importRows(ctx, rows, im) })
}

// Undo implements [editapi.Editor].
func (e editor) Undo(ctx context.Context, id, what string, by device.Audit) (int64, error) {
	return e.audited(ctx, "delete", what, by, func() (int64, error) {
		removed, err := e.keeper.delegate(ctx, flushRequest{Undo: id})
		if err != nil {
			err = fmt.Errorf("%w: cannot undo the import: %w", device.ErrUnavailable, err)
		}
		return removed, err
	})
}

// CorrectionsOf implements [editapi.Editor].
func (e editor) CorrectionsOf(ctx context.Context, im *history.Import) (ids []string, err error) {
	set, err := e.corrections.Load(ctx)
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

func (e editor) audited(ctx context.Context, action, what string, by device.Audit, edit func() (int64, error)) (int64, error) {
	shared := e.p.Actors.SharedSettings()
	change := device.SettingChange{Setting: "history-import", Action: action, Object: what, Audit: by}
	if err := shared.Audit(ctx, change); err != nil {
		return 0, err
	}
	rows, err := edit()
	if err != nil {
		settings.AuditFailure(ctx, shared.Audit, change)
	}
	// An edit can fail after its commit, and an earlier attempt may have failed before this step.
	return rows, cmp.Or(err, shared.Put(ctx, deletions.Edited()))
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

// created implements [recorder.Origin.Created].
func (k *keeper) created(ctx context.Context, id string) (int64, error) {
	d, err := k.p.Actors.Registry.Twin(ctx, device.Ref{Device: id})
	if errors.Is(err, device.ErrNotFound) {
		return 0, nil
	}
	return d.Identity.Created().UnixMilli(), err
}

func (k *keeper) importRows(ctx context.Context, rows *rowfile.Buffer, im history.Import) (added int64, err error) {
	staged, release, err := k.recorder.Stage(ctx, rows)
	if errors.Is(err, recorder.ErrNotBegun) {
		if _, err = k.delegate(ctx, flushRequest{}); err == nil {
			staged, release, err = k.recorder.Stage(ctx, rows)
		}
	}
	if err == nil {
		defer release()
		added, err = k.delegate(ctx, flushRequest{Staged: &staged, Import: im})
	}
	switch {
	case err == nil:
		return added, nil
	case errors.Is(err, recorder.ErrNoRoom):
		return 0, fmt.Errorf("%w%.0w", err, rest.ErrConflict)
	}
	return 0, fmt.Errorf("%w: cannot import the readings: %w", device.ErrUnavailable, err)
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
