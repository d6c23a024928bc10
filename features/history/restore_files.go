package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/offsetgap"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
)

// Backups gives the history single files from the hub's exact backups; see package backups.
type Backups interface {
	// HasLocation reports whether OpenBackups works without a location. It does no I/O.
	HasLocation() bool
	OpenBackups(ctx context.Context, location string, s3 *config.BackupS3) (*backupstore.Finder, error)
}

// fileRestore is one run of gemello history restore.
type fileRestore struct {
	*keeper
	backups *backupstore.Finder // nil if the hub has none
	givesUp bool
	result  statusapi.Restored
}

// beginRestore audits a request, and lets no other run until end is called.
func (k *keeper) beginRestore(ctx context.Context, action string, by device.Audit) (end func(), err error) {
	if err := k.awaitSettled(ctx); err != nil {
		return nil, err
	}
	if !k.restoring.TryLock() {
		return nil, fmt.Errorf("the node is already restoring or deleting files of the history; try again when that has ended%.0w", rest.ErrConflict)
	}

	err = k.p.Actors.SharedSettings().Audit(ctx, device.SettingChange{Setting: "history", Action: action, Object: "history", Audit: by})
	if err != nil {
		k.restoring.Unlock()
		return nil, err
	}

	return func() {
		k.refresh(ctx) // the owner looks at the problems next
		k.restoring.Unlock()
	}, nil
}

// Restore implements [statusapi.Restorer].
func (k *keeper) Restore(ctx context.Context, request statusapi.RestoreRequest, by device.Audit) (statusapi.Restored, error) {
	r := &fileRestore{keeper: k, givesUp: request.GiveUp, result: statusapi.Restored{Files: []statusapi.LostFile{}}}

	action := "restore-files"
	if request.GiveUp {
		action = "give-up-files"

		// An earlier release would drop the record of the loss.
		if err := k.p.Actors.CheckLevel(actors.LevelChanges, "giving up files of the history"); err != nil {
			return r.result, err
		}
	}
	end, err := k.beginRestore(ctx, action, by)
	if err != nil {
		return r.result, err
	}
	defer end()

	if err := r.openBackups(ctx, request); err != nil {
		return r.result, err
	}
	if r.backups != nil {
		defer r.backups.Close()
	}

	for _, source := range k.sources() {
		if err := r.restoreSource(ctx, source.Name); err != nil {
			return r.result, fmt.Errorf("cannot restore the history of %s: %w%.0w", source.Name, err, device.ErrUnavailable)
		}
	}

	if err := k.retryRepairs(ctx, by); err != nil { // the rows stay in doubt, and their warning names the repair
		k.p.Logger.Debug("cannot retry the repairs that a lost file has stopped", "err", err)
	}
	return r.result, nil
}

// retryRepairs requests the repairs again that a lost file has stopped. They either compute their rows, or store what
// stops them now.
//
// A request computes all doubtful windows of a pipeline and its chain. So there is none if that could take a decision
// from the owner, such as whether an edit applies to the past.
func (k *keeper) retryRepairs(ctx context.Context, by device.Audit) error {
	pipelines, err := k.p.Actors.Catalog.Repairables()
	if err != nil {
		return err
	}

	isStopped := func(e doubts.Entry) bool {
		return e.Cause.Code == reasons.InputChanged && e.Obstacle.Code == reasons.LostFile
	}
	var stopped []string
	for i := range pipelines {
		p := &pipelines[i]
		open, err := k.ownDoubts(ctx, p)
		if err != nil {
			return err
		}

		isUndecided := len(open.Where(isStopped)) < len(open)
		isInChain := slices.ContainsFunc(p.Sources, func(source string) bool { return source != history.Devices })
		switch {
		case isUndecided && isInChain:
			return nil
		case !isUndecided && len(open) > 0:
			stopped = append(stopped, p.Name)
		}
	}

	for _, name := range stopped {
		err = errors.Join(err, k.repair(ctx, name, by))
	}
	return err
}

// ownDoubts returns the doubts of a pipeline that await its owner.
func (k *keeper) ownDoubts(ctx context.Context, p *catalog.Repairable) (open doubts.Set, _ error) {
	awaitsOwner := func(e doubts.Entry) bool { return e.Pipeline == p.Name && e.IsOpen() && e.State != doubts.Pending }

	for _, topic := range p.Results {
		table, err := k.doubtsOf(ctx, topic)
		if err != nil {
			return nil, err
		}
		for _, w := range table.Writers {
			open = append(open, w.Entries.Where(awaitsOwner)...)
		}
	}
	return open, nil
}

func (r *fileRestore) openBackups(ctx context.Context, request statusapi.RestoreRequest) (err error) {
	isGiven := request.Location != ""
	if !isGiven && !r.saved.HasLocation() {
		return nil
	}

	r.backups, err = r.saved.OpenBackups(ctx, request.Location, request.S3)
	switch {
	case err == nil:
		return nil
	case isGiven:
		return fmt.Errorf("%s%.0w", err.Error(), device.ErrArgument)
	case r.givesUp: // the backups may be gone for good
		r.result.Warning = "no backup was tried, because " + err.Error()
		return nil
	}
	return fmt.Errorf("cannot read the backups: %s; or run %s LOCATION, for a bucket with the --backup.s3 flags; only if the backups are gone for good, run '%s'%.0w",
		err.Error(), restoreCommand(), giveUpCommand(), rest.ErrConflict)
}

func (r *fileRestore) restoreSource(ctx context.Context, source string) error {
	if err := r.restoreManifest(ctx, source); err != nil {
		return err
	}

	pin := r.store.Pin(source)
	defer pin.Release()
	m, _, err := r.store.Load(ctx, source)
	if manifest.IsLost(err) || (m == nil && err == nil) { // the result has that already
		return nil
	}
	if err != nil {
		return err
	}
	pin.Narrow(m.Files)

	for i := range m.Files {
		err := r.store.Verify(ctx, source, &m.Files[i])
		if manifest.IsFileLost(err) {
			err = r.restoreFile(ctx, source, &m.Files[i])
		}
		if err != nil {
			return err
		}
		r.result.Checked++
	}
	return nil
}

// restoreFile deals with a file that is missing or damaged.
func (r *fileRestore) restoreFile(ctx context.Context, source string, f *manifest.File) error {
	where := r.store.Locate(source, f.Name)
	isBack, err := r.fetch(ctx, source, f)
	if err != nil {
		return err
	}

	outcome := statusapi.StillLost
	switch {
	case isBack:
		outcome, err = statusapi.TakenFromBackup, r.takeBack(ctx, source, where)
	case r.givesUp:
		outcome, err = statusapi.GivenUp, r.doWithout(ctx, source, f)
	}

	if outcome == statusapi.StillLost || err != nil {
		r.damage.put(where, finding{source: source, isInNoBackup: !isBack})
	} else {
		r.damage.forget(where)
	}
	r.note(source, where, outcome)
	return err
}

// doWithout gives a file up. Its gap is known by arrival, which a query for the windows of a result topic does not
// look at. So those windows are computed again, or come into doubt.
//
// The first marks survive a crash, after which no request would find the file. But their repair may still meet that
// file and stop, so the windows are marked again.
func (r *fileRestore) doWithout(ctx context.Context, source string, f *manifest.File) error {
	if err := r.markRowsOf(ctx, source, f); err != nil {
		return err
	}
	if _, err := r.delegate(ctx, flushRequest{GiveUp: &lostFile{Source: source, Name: f.Name}}); err != nil {
		return err
	}
	return r.markRowsOf(ctx, source, f)
}

// markRowsOf marks the windows of which a file has rows.
func (r *fileRestore) markRowsOf(ctx context.Context, source string, f *manifest.File) error {
	if f.Labels.Labeled == 0 {
		return nil
	}

	ends := recorder.DeviceSpan{Span: windows.BetweenMillis(f.Labels.FirstEnd, f.Labels.LastEnd)}
	return r.markWindows(ctx, source, r.p.Past.Now().UnixMilli(), []recorder.DeviceSpan{ends}, reasons.LostFile)
}

func (r *fileRestore) note(source, where, outcome string) {
	r.result.Files = append(r.result.Files, statusapi.LostFile{Source: source, File: where, Outcome: outcome})
}

// fetch stores an intact copy of a file at the location, and reports whether a backup has one.
func (r *fileRestore) fetch(ctx context.Context, source string, f *manifest.File) (bool, error) {
	if r.backups == nil {
		return false, nil
	}

	folder := manifest.Folder(source)
	for _, name := range f.Names() {
		err := r.location.Put(ctx, folder+f.Name, parquetType, func(w io.Writer) error {
			_, err := r.backups.Copy(ctx, datadir.HistoryDir+"/"+folder+name, checkOf(f), w)
			return err
		})
		if !errors.Is(err, backupstore.ErrNoCopy) {
			return err == nil, err
		}
	}
	return false, nil
}

// restoreManifest deals with a source that has lost its manifests, or its whole folder.
func (r *fileRestore) restoreManifest(ctx context.Context, source string) error {
	present, isUnreadable, err := r.loadOrLost(ctx, source)
	if err != nil {
		return err
	}

	hasVanished := present != nil && present.Restarted > 0
	if present == nil && !isUnreadable {
		hasVanished, err = r.recorder.Vanished(ctx, source)
	}
	if err != nil || (!isUnreadable && !hasVanished) {
		return err
	}

	where, isBack := r.store.Locate(source, ""), false
	if r.recording() {
		if isBack, err = r.bringManifestBack(ctx, source, present); err != nil {
			return err
		}
	}

	switch {
	case isBack:
		r.note(source, where, statusapi.TakenFromBackup)
	case !isUnreadable: // the recorder begins a new history by itself, and queries warn of the loss
	case r.givesUp:
		r.note(source, where, statusapi.GivenUp)
		_, err = r.delegate(ctx, flushRequest{GiveUp: &lostFile{Source: source}})
	default:
		r.note(source, where, statusapi.StillLost)
	}
	return err
}

// loadOrLost returns the manifest of a source, or reports that the source has files without a readable manifest.
func (k *keeper) loadOrLost(ctx context.Context, source string) (m *manifest.Manifest, isLost bool, err error) {
	m, _, err = k.store.Load(ctx, source)
	if m == nil && err == nil {
		err = k.store.CheckEmpty(ctx, source, "")
	}
	if manifest.IsLost(err) {
		return nil, true, nil
	}
	return m, false, err
}

// bringManifestBack reports whether it has found a manifest. restarted is the history that has begun since the loss,
// or nil.
func (r *fileRestore) bringManifestBack(ctx context.Context, source string, restarted *manifest.Manifest) (isBack bool, err error) {
	if restarted == nil {
		err = r.recorder.Pause(ctx, source, func() (err error) {
			isBack, err = r.store.Republish(ctx, source)
			return err
		})
	}
	if isBack || err != nil {
		return isBack, err
	}

	backedUp, err := r.newestManifest(ctx, source, restarted)
	if backedUp == nil {
		return false, err
	}

	replacing := replacement{keeper: r.keeper, source: source, at: r.p.Clock.Now(), backedUp: backedUp}
	replacing.fetch = func(ctx context.Context, f *manifest.File) (bool, error) { return r.fetch(ctx, source, f) }
	if err := r.recorder.Pause(ctx, source, func() error { return replacing.run(ctx) }); err != nil {
		return false, err
	}

	if source == history.Devices {
		r.result.Warning = "the history is that of " + time.UnixMilli(backedUp.Time).UTC().Format(time.RFC3339) +
			" and the later messages in the log; repeat the imports, their undoing and the rereads since then"
		err = r.followEarlierFiles(ctx)
	}
	return true, err
}

// newestManifest returns the newest manifest of a source in the backups that can take the place of the lost one, or nil.
func (r *fileRestore) newestManifest(ctx context.Context, source string, restarted *manifest.Manifest) (*manifest.Manifest, error) {
	if r.backups == nil {
		return nil, nil
	}

	anyContent := func(io.ReaderAt, int64) error { return nil }
	for _, name := range r.backups.Names(datadir.HistoryDir + "/" + manifest.ManifestsOf(source)) {
		var data bytes.Buffer
		if _, err := r.backups.Copy(ctx, name, anyContent, &data); errors.Is(err, backupstore.ErrNoCopy) {
			continue
		} else if err != nil {
			return nil, err
		}
		m, err := manifest.Decode(data.Bytes())
		if err != nil {
			return nil, err
		}

		isUndone := slices.ContainsFunc(r.restores(), func(g offsetgap.Gap) bool { return g.BackedUp < m.Time && m.Time < g.Restored })
		switch {
		case isUndone, m.Deleted, m.Mirror:
		case restarted == nil:
			return m, nil
		case m.Restarted != restarted.Restarted:
			return r.ifLogContinues(ctx, m)
		}
	}
	return nil, nil
}

// ifLogContinues returns a manifest if the log has all records that follow it, and otherwise nil. A history that has
// begun again would otherwise lose the records that only its own files have.
func (r *fileRestore) ifLogContinues(ctx context.Context, m *manifest.Manifest) (*manifest.Manifest, error) {
	view, err := logsource.Look(ctx, r.p.Log, r.p.Config.Hub, m.Source, r.p.Clock.Now().UnixMilli())
	if err != nil {
		return nil, err
	}

	resumed, err := view.Resume(ctx, m, false)
	if _, isSameTopic := m.PositionIn(view.TopicID()); err != nil || !isSameTopic || resumed.Lost > 0 {
		return nil, err
	}
	return m, nil
}

// followEarlierFiles gives the files of an earlier manifest the present corrections. It also starts the repairs for all
// readings that were ever imported or replaced, because nothing tells which of those changes the files have.
func (k *keeper) followEarlierFiles(ctx context.Context) error {
	facts, err := witness.Store{Settings: k.p.Actors.SharedSettings()}.Load(ctx, history.Devices)
	if err != nil {
		return err
	}
	if err := k.rewriting.recorrect(ctx, windows.AllTime()); err != nil {
		return err
	}

	spans := []recorder.DeviceSpan{{Span: facts.Imported.Span()}, {Span: facts.Rewritten.Span()}}
	return k.rewriting.announce(ctx, slices.DeleteFunc(spans, func(s recorder.DeviceSpan) bool { return s.IsEmpty() }))
}

// lostFile is a file that the owner gives up. An empty name stands for the source's manifests.
type lostFile struct {
	Source string `json:"source"`
	Name   string `json:"name,omitempty"`
}

// giveUp runs on the node that records.
func (k *keeper) giveUp(ctx context.Context, f *lostFile) error {
	if f.Name != "" {
		if err := k.recorder.GiveUp(ctx, f.Source, f.Name); err != nil {
			return err
		}
		return k.rewriting.announce(ctx, nil) // ends the cached results
	}

	return k.recorder.Pause(ctx, f.Source, func() error {
		if _, isLost, err := k.loadOrLost(ctx, f.Source); !isLost { // the request has been repeated
			return err
		}
		return (&replacement{keeper: k, source: f.Source, at: k.p.Clock.Now()}).run(ctx)
	})
}
