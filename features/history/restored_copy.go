package history

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/offsetgap"
	"github.com/gemello/gemello/windows"
)

const (
	// placedText in [datadir.RestoredCopyFile] says that the location has all that it needs of the copy.
	placedText = "placed\n"
	// settleWait is how long a request waits for the restored history to reach the location.
	settleWait = 15 * time.Second
)

// restoredCopy is the history that an exact backup has put into the data directory.
//
// A restore does not know the configuration, so the node decides at its first start what becomes of that copy:
//
//   - If the copy is at history.location, the node uses it.
//   - If history.location has outlasted the hub, and has all that the copy has, the node continues it. It replaces the
//     damaged files there, and starts the repairs for the readings that differ from those of the backup.
//   - Otherwise, or if the owner has chosen the backup with --at, the copy takes the place of what the location has.
//
// Newer files are no superset of older files, because voids, erasures and rereads rewrite them. So nothing reads the
// past until the node has decided, and no repair sees the files of a history that is about to be set aside.
type restoredCopy struct {
	*keeper
	files *manifest.Store
	lost  offsetgap.Gap // what this restore has taken from the log
}

func markerOf(p *hub.Parts) string { return p.Data.Join(datadir.HistoryDir, datadir.RestoredCopyFile) }

func hasRestoredCopy(p *hub.Parts) bool {
	_, err := os.Stat(markerOf(p))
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

// awaitSettled returns an error unless the location has the hub's history now, or in a moment.
func (k *keeper) awaitSettled(ctx context.Context) error {
	if k.isSettled() || !hasRestoredCopy(k.p) {
		return nil
	}

	select {
	case <-k.settled:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(settleWait):
		return fmt.Errorf("the node is still moving the restored history to history.location; try again later%.0w", device.ErrUnavailable)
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
			k.settleErr.Store(&err)
		}
		if !retry.Wait(ctx) {
			return false
		}
	}

	close(k.settled)
	return true
}

func (k *keeper) moveRestoredCopy(ctx context.Context) error {
	dir, marker := k.p.Data.Join(datadir.HistoryDir), markerOf(k.p)
	if isSameFolder(dir, k.location) {
		return os.Remove(marker)
	}

	text, err := os.ReadFile(marker)
	if err != nil {
		return err
	}
	if string(text) != placedText {
		c := restoredCopy{keeper: k, files: manifest.NewStore(destination.NewFolder(destination.FolderOptions{Root: dir}), k.store.HubID())}
		if all := k.restores(); len(all) > 0 {
			c.lost = all[len(all)-1]
		}
		if err := c.place(ctx, string(text) == datadir.RestoredExactly); err != nil {
			return err
		}

		// After a crash, the rest of a half removed copy must not pass for the backup.
		if err := wholefile.Write(marker, []byte(placedText), 0o600); err != nil {
			return err
		}
	}

	// The marker goes last, or a crash would leave a folder that looks like a second history.
	for _, name := range []string{"topics", history.Devices, datadir.RestoredCopyFile} {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	_ = os.Remove(dir) // history.location may be inside
	return nil
}

// restores returns the restores of this log, the oldest first.
func (k *keeper) restores() offsetgap.List {
	return k.p.Log.Gaps(eventlog.NamesOf(k.p.Config.Hub).DeviceLog, 0)
}

// place decides for each source, the devices first. With exact, the location gets only what the backup has.
func (c *restoredCopy) place(ctx context.Context, exact bool) error {
	var placed []string
	for _, source := range c.sources() {
		backedUp, _, err := c.files.Load(ctx, source.Name)
		isLost := manifest.IsLost(err)
		if err != nil && !isLost {
			return err
		}
		if backedUp == nil && !isLost {
			continue
		}
		placed = append(placed, source.Name)

		var isContinued bool
		if isLost {
			isContinued, err = c.placeWithoutManifest(ctx, source.Name, exact)
		} else {
			isContinued, err = c.placeSource(ctx, backedUp, exact)
		}
		if err != nil {
			return err
		}
		if !isContinued && source.Name == history.Devices { // newer results would contradict the backup's readings
			exact = true
		}
	}

	if !exact {
		return nil
	}
	return c.setOthersAside(ctx, placed)
}

// placeSource reports whether the history at the location is continued.
func (c *restoredCopy) placeSource(ctx context.Context, backedUp *manifest.Manifest, exact bool) (isContinued bool, err error) {
	if !exact {
		isContinued, err = c.continueSurvivor(ctx, backedUp)
	}
	if isContinued || err != nil {
		return isContinued, err
	}
	return false, c.replace(ctx, backedUp.Source, backedUp)
}

// placeWithoutManifest is like placeSource, for a source of whose manifest the backup has only the name. Nothing tells
// in which readings a surviving history differs, so all count as changed. If no history is continued, the location gets
// the damaged manifest, and the owner decides with gemello history restore.
func (c *restoredCopy) placeWithoutManifest(ctx context.Context, source string, exact bool) (isContinued bool, _ error) {
	folder := manifest.Folder(source)
	copies, err := c.files.Files().List(ctx, folder)
	if err != nil {
		return false, err
	}
	var backedUp manifest.Manifest
	for _, f := range copies {
		backedUp.Number = max(backedUp.Number, manifest.NumberOf(strings.TrimPrefix(f.Name, folder)))
	}

	survivor, _, _ := c.store.Load(ctx, source) // the replacement reports the error
	isContinued = !exact && survivor != nil && !c.lacksPartOfBackup(survivor, &backedUp)
	switch {
	case isContinued && source == history.Devices:
		return true, appendMarks(ctx, c.p, c.lost.Restored, []recorder.DeviceSpan{{Span: windows.BetweenMillis(0, c.lost.Restored)}})
	case isContinued:
		return true, c.announceNewerRows(ctx, source)
	}

	if err := c.replace(ctx, source, nil); err != nil {
		return false, err
	}
	c.store.Forget(source)
	for _, f := range copies {
		if err := copyFile(ctx, c.files.Files(), f.Name, c.location, f.Name); err != nil {
			return false, err
		}
	}
	return false, nil
}

func (c *restoredCopy) replace(ctx context.Context, source string, backedUp *manifest.Manifest) error {
	r := replacement{keeper: c.keeper, source: source, at: time.UnixMilli(c.lost.Restored), backedUp: backedUp}
	r.fetch = func(ctx context.Context, f *manifest.File) (bool, error) { return c.fetch(ctx, source, f, f.Name) }
	return r.run(ctx)
}

// fetch stores a file of the copy at the location, under a name. It reports false if the copy is damaged too.
func (c *restoredCopy) fetch(ctx context.Context, source string, f *manifest.File, as string) (bool, error) {
	switch err := c.files.Verify(ctx, source, f); {
	case manifest.IsFileLost(err):
		return false, nil
	case err != nil:
		return false, err
	}

	folder := manifest.Folder(source)
	return true, copyFile(ctx, c.files.Files(), folder+f.Name, c.location, folder+as)
}

// setOthersAside clears the location of all sources but some.
func (c *restoredCopy) setOthersAside(ctx context.Context, placed []string) error {
	listed, err := c.location.List(ctx, "topics/")
	if err != nil {
		return err
	}

	sources := []string{history.Devices}
	for _, f := range listed {
		sources = append(sources, strings.Split(f.Name, "/")[1])
	}

	for _, source := range slices.Compact(sources) {
		if slices.Contains(placed, source) {
			continue
		}

		// The recorder writes a mirror again by itself, so its files alone are no reason for a problem.
		m, _, _ := c.store.Load(ctx, source) // the replacement reports the error
		if m != nil && m.Mirror && !c.hasAside.Load() {
			continue
		}
		if err := c.replace(ctx, source, nil); err != nil {
			return err
		}
	}
	return nil
}

// continueSurvivor makes the history at the location fit to be continued. It reports false if that history lacks a
// part of the backup.
func (c *restoredCopy) continueSurvivor(ctx context.Context, backedUp *manifest.Manifest) (bool, error) {
	survivor, _, err := c.store.Load(ctx, backedUp.Source)
	if err != nil && !manifest.IsLost(err) {
		return false, err
	}
	if survivor == nil || c.lacksPartOfBackup(survivor, backedUp) {
		return false, nil
	}

	if isWhole, err := c.mend(ctx, survivor, backedUp); !isWhole || err != nil {
		return false, err
	}
	if backedUp.Source == history.Devices {
		return true, c.announceChangedReadings(ctx, survivor, backedUp)
	}
	return true, c.announceNewerRows(ctx, backedUp.Source)
}

// lacksPartOfBackup reports whether a surviving history is older than that of the backup, has ended or begun again
// since, or has been continued by a hub that was restored from an earlier backup. Such a history has passed the offsets
// of records that it never got.
func (c *restoredCopy) lacksPartOfBackup(survivor, backedUp *manifest.Manifest) bool {
	restores := c.restores()
	isOfOtherBranch := func(g manifest.Gap) bool {
		isOwn := slices.ContainsFunc(restores, func(own offsetgap.Gap) bool { return own.Restored == g.To })

		// A log that a backup file has begun does not know the restores before it, but its history does.
		isInBackup := slices.ContainsFunc(backedUp.Gaps, func(known manifest.Gap) bool { return known.Cause == g.Cause && known.To == g.To })

		isOfOtherRestore := g.Cause == manifest.LogRestored && !isOwn && !isInBackup
		return isOfOtherRestore && g.From < c.lost.BackedUp
	}

	hasEnded := survivor.Deleted != backedUp.Deleted || (survivor.Mirror && !backedUp.Mirror)
	hasRestarted := survivor.Restarted != backedUp.Restarted
	return survivor.Number < backedUp.Number || hasEnded || hasRestarted || slices.ContainsFunc(survivor.Gaps, isOfOtherBranch)
}

// mend replaces the damaged files of a surviving history. It reports false if the backup has the rows of such a file in
// another form: in the files from before a merge, or in its log.
func (c *restoredCopy) mend(ctx context.Context, survivor, backedUp *manifest.Manifest) (isWhole bool, _ error) {
	inBackup, inSurvivor := backedUp.FilesByBaseName(), survivor.FilesByBaseName()

	for i := range survivor.Files {
		f := &survivor.Files[i]
		err := c.store.Verify(ctx, survivor.Source, f)
		if err == nil {
			continue
		}
		if !manifest.IsFileLost(err) {
			return false, err
		}

		if same := inBackup[path.Base(f.Name)]; same != nil {
			if _, err := c.fetch(ctx, survivor.Source, same, f.Name); err != nil {
				return false, err
			}
			continue
		}

		wasInLog := f.Imported == 0 && f.MinTime <= c.lost.BackedUp
		wasMerged := slices.ContainsFunc(backedUp.Files, func(old manifest.File) bool {
			return old.Day == f.Day && inSurvivor[path.Base(old.Name)] == nil
		})
		if wasInLog || wasMerged {
			return false, nil
		}
	}
	return true, nil
}
