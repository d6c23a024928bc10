package history

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct {
	keeper *keeper
	reader history.Reader

	corrections *corrections.Store
	unmarked    func() []marks.Dated
}

// Corrections returns the voids and corrections of a device, as far as this node knows them.
func (e *Exports) Corrections(deviceID string) (all []remark.Correction) {
	if e.corrections == nil {
		return nil
	}

	set, _ := e.corrections.Known() // queries report a correction that cannot be read
	list, _ := set.Of(deviceID)
	for i := range list {
		c := &list[i]
		all = append(all, remark.Correction{Made: windows.TickOf(time.UnixMilli(c.Time)), Measured: c.Measured.Span(), Readings: c.Readings})
	}
	return all
}

// Reader returns a reader that opens any source, without a user's rights or share.
func (e *Exports) Reader() history.Reader { return e.reader }

// AwaitLocation returns when the history is at its location, which takes a while after a restore.
func (e *Exports) AwaitLocation(ctx context.Context) error {
	if e.keeper == nil {
		return nil
	}

	select {
	case <-e.keeper.settled:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("the restored history has not been moved to history.location yet: %w", ctx.Err())
	}
}

// BackupFiles returns the files of the history, and keeps them until release is called, which is never nil. The
// caller must hold [Needs.Commits].
func (e *Exports) BackupFiles(ctx context.Context) (files []backupstore.Source, release func(), err error) {
	var pins []*manifest.Pin
	release = func() {
		for _, pin := range pins {
			pin.Release()
		}
	}

	k := e.keeper
	if k == nil {
		return nil, release, nil
	}

	for _, source := range k.sources() {
		pin := k.store.Pin(source.Name)
		pins = append(pins, pin)

		// A backup without a history that has lost its manifests would pass for whole, and push out those that have it.
		m, _, err := k.store.Load(ctx, source.Name)
		if m == nil && err == nil {
			err = k.store.CheckEmpty(ctx, source.Name, "")
		}
		if err != nil {
			return nil, release, err
		}
		if m == nil {
			continue
		}

		pin.Narrow(m.Files)
		if files, err = k.appendFiles(files, m); err != nil {
			return nil, release, err
		}
	}
	return append(files, backupstore.FromMemory(datadir.HistoryDir+"/"+datadir.RestoredCopyFile, nil)), release, nil
}

// appendFiles appends a manifest and its files.
func (k *keeper) appendFiles(files []backupstore.Source, m *manifest.Manifest) ([]backupstore.Source, error) {
	folder := manifest.Folder(m.Source)
	for i := range m.Files {
		// A name is never used twice, so any fixed time shows that the file has not changed.
		stored := destination.Info{Name: folder + m.Files[i].Name, Size: m.Files[i].Bytes, Modified: time.UnixMilli(m.Files[i].Day)}
		file := backupstore.FromStore(datadir.HistoryDir+"/"+stored.Name, k.location, stored)

		// The history reports a lost file by itself, also after a restore. That must not end all backups.
		file.MayVanish, file.IsNeeded = true, true
		file.Check = checkOf(&m.Files[i])
		files = append(files, file)
	}

	// The next commits remove the manifest's own file.
	encoded, err := manifest.Encode(m)
	return append(files, backupstore.FromMemory(datadir.HistoryDir+"/"+folder+m.Name(), encoded)), err
}

// checkOf returns [backupstore.Source.Check] for a file of a manifest.
func checkOf(f *manifest.File) func(io.ReaderAt, int64) error {
	return func(content io.ReaderAt, size int64) error {
		if size != f.Bytes {
			return fmt.Errorf("the file has %d bytes instead of %d", size, f.Bytes)
		}

		file, err := rowfile.Open(f.Name, content, f.Summary)
		if err != nil {
			return err
		}
		return file.Verify(context.Background()) // the caller ends the check by failing a read
	}
}
