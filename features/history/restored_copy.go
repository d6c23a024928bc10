package history

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/offsetgap"
)

// restoredCopyFile marks the history that an exact backup has put into the data directory.
//
// A restore does not know the configuration, so the node decides at its first start what becomes of that copy:
//
//   - If the copy is at history.location, the node uses it.
//   - If history.location has outlasted the hub, and has all that the copy has, the node continues it.
//   - Otherwise the node moves the copy there.
const restoredCopyFile = ".restored"

func hasRestoredCopy(p *hub.Parts) bool {
	_, err := os.Stat(p.Data.Join(datadir.HistoryDir, restoredCopyFile))
	return err == nil
}

func (k *keeper) isSettled() bool {
	select {
	case <-k.settled:
		return true
	default:
		return false
	}
}

// settleRestoredCopy returns when the recorder may use the location, or false if ctx has ended first.
func (k *keeper) settleRestoredCopy(ctx context.Context) bool {
	retry := pause.Backoff{First: time.Second, Max: time.Minute}
	for hasRestoredCopy(k.p) {
		err := k.moveRestoredCopy(ctx)
		if err == nil {
			break
		}

		if ctx.Err() == nil {
			k.p.Logger.Error("cannot move the restored history to history.location; the node records no history until it can", "err", err)
		}
		if !retry.Wait(ctx) {
			return false
		}
	}

	close(k.settled)
	return true
}

func (k *keeper) moveRestoredCopy(ctx context.Context) error {
	dir := k.p.Data.Join(datadir.HistoryDir)
	if isSameFolder(dir, k.location) {
		return os.Remove(k.p.Data.Join(datadir.HistoryDir, restoredCopyFile))
	}

	restored := manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: dir}), k.store.HubID())
	for _, source := range k.sources() {
		backedUp, _, err := restored.Load(ctx, source.Name)
		if err != nil {
			return err
		}
		survivor, _, err := k.store.Load(ctx, source.Name)

		switch {
		case err != nil:
		case backedUp == nil:
		case survivor == nil || k.lacksPartOfBackup(survivor, backedUp):
			err = k.copyHistory(ctx, restored, replacing(survivor, backedUp))
		case source.Name == history.Devices:
			err = k.announceNewer(ctx, survivor, backedUp)
		}
		if err != nil {
			return err
		}
	}

	// The marker goes last, or a crash would leave a folder that looks like a second history.
	for _, folder := range []string{"topics", history.Devices} {
		if err := os.RemoveAll(k.p.Data.Join(datadir.HistoryDir, folder)); err != nil {
			return err
		}
	}
	return os.RemoveAll(dir)
}

// lacksPartOfBackup reports whether a surviving history is older than that of the backup, or has been continued by a
// hub that was restored from an earlier backup. Such a history has passed the offsets of records that it never got.
func (k *keeper) lacksPartOfBackup(survivor, backedUp *manifest.Manifest) bool {
	restores := k.restores()
	isOfOtherBranch := func(g manifest.Gap) bool {
		isOwn := slices.ContainsFunc(restores, func(own offsetgap.Gap) bool { return own.Restored == g.To })
		return g.Cause == manifest.LogRestored && !isOwn && g.From < restores[len(restores)-1].BackedUp
	}
	return survivor.Number < backedUp.Number || (len(restores) > 0 && slices.ContainsFunc(survivor.Gaps, isOfOtherBranch))
}

// restores returns the restores of this log, the oldest first.
func (k *keeper) restores() offsetgap.List {
	return k.p.Log.Gaps(eventlog.NamesOf(k.p.Config.Hub).DeviceLog, 0)
}

// replacing returns the manifest of the backup as the successor of another, which may be nil.
func replacing(survivor, backedUp *manifest.Manifest) *manifest.Manifest {
	if survivor == nil {
		return backedUp
	}

	m := backedUp.Clone()
	m.Number = max(m.Number, survivor.Number) + 1
	for _, f := range survivor.Files {
		if !hasFile(backedUp, f.Name) {
			m.Retire(f)
		}
	}
	return m
}

func hasFile(m *manifest.Manifest, name string) bool {
	return slices.ContainsFunc(m.Files, func(f manifest.File) bool { return f.Name == name })
}

// copyHistory copies the files of a manifest to the location, and then the manifest.
func (k *keeper) copyHistory(ctx context.Context, from *manifest.Store, m *manifest.Manifest) error {
	for i := range m.Files {
		name := manifest.Folder(m.Source) + m.Files[i].Name
		f, err := from.Files().Open(ctx, name)
		if errors.Is(err, fs.ErrNotExist) { // it was lost before the backup
			continue
		}
		if err != nil {
			return err
		}

		err = k.location.Put(ctx, name, "application/vnd.apache.parquet", func(w io.Writer) error {
			_, err := io.Copy(w, io.NewSectionReader(f, 0, f.Size()))
			return err
		})
		if err := errors.Join(err, f.Close()); err != nil {
			return err
		}
	}
	return k.store.Publish(ctx, m)
}

// announceNewer starts the repairs for the readings that a surviving history has got after the backup. They may be
// late or imported, and the restored tables have never seen them.
func (k *keeper) announceNewer(ctx context.Context, survivor, backedUp *manifest.Manifest) error {
	gaps := k.restores()
	if len(gaps) == 0 {
		return nil
	}
	lost := gaps[len(gaps)-1]

	var spans []recorder.DeviceSpan
	for i := range survivor.Files {
		f := &survivor.Files[i]
		if !hasFile(backedUp, f.Name) && max(f.MaxTime, f.Imported) >= lost.BackedUp {
			spans = append(spans, recorder.DeviceSpan{Span: f.Measured.Span()})
		}
	}
	return appendMarks(ctx, k.p, lost.Restored, spans)
}
