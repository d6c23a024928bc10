package backups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"time"

	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
	"github.com/gemello/gemello/persistence/disk"
)

// take makes one backup, after those that are running or waiting.
func (s *service) take(ctx context.Context, r backupapi.Request, scheduled bool) (backupapi.Result, error) {
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
	case <-ctx.Done():
		return backupapi.Result{}, ctx.Err()
	}

	began := time.Now()
	t := &taking{service: s, request: r, scheduled: scheduled}
	err := t.run(ctx)
	t.result.Seconds, t.result.Warning = time.Since(began).Seconds(), strings.Join(t.warnings, "; ")

	if ctx.Err() == nil || err == nil {
		s.noteAttempt(r.Location, &t.result, err)
	}
	return t.result, err
}

// taking is the state of one backup.
type taking struct {
	*service
	request   backupapi.Request
	scheduled bool

	location backupstore.Location
	keepFree int64 // at the location
	ownFloor int64 // the free space that must stay on the node's own disk
	written  backupstore.Written
	result   backupapi.Result
	warnings []string
}

func (t *taking) run(ctx context.Context) error {
	if err := t.open(); err != nil {
		return err
	}
	defer t.location.Files.Close()

	owner, err := t.owner()
	if err != nil {
		return err
	}
	if err := t.checkEarlierBackups(ctx); err != nil {
		return err
	}
	if err := t.location.Claim(ctx, owner); err != nil {
		return err
	}

	err = t.write(ctx, owner)
	if err != nil && !disk.IsFull(err) {
		return err
	}

	// On a full disk, this frees the parts of the failed backup, and applies a shorter backup.keep for the next.
	if err := t.tidy(ctx); err != nil && ctx.Err() == nil {
		t.warnings = append(t.warnings, "cannot remove old backups: "+err.Error())
	}
	if err != nil {
		return fmt.Errorf("%w; free some space, or lower backup.keep", err)
	}
	return nil
}

// open checks the location, and decides how much disk space the backup may take.
func (t *taking) open() (err error) {
	where, cfg := t.request.Location, t.p.Config

	// While the backup runs, the log cannot free the files of its checkpoint. A node that is short of space needs
	// its backups most, so it still gives half of the rest.
	t.ownFloor = int64(cfg.Files.KeepFree)
	if free, known := t.p.DiskFree(); known {
		t.ownFloor = min(t.ownFloor, free/2)
	}

	if config.IsBucket(where) {
		t.location.Files, err = t.bucket(where, t.request.S3, destination.Disk{KeepFree: t.ownFloor, For: "a backup"})
		return err
	}

	if err := t.checkFolder(where); err != nil {
		return err
	}
	if disk.Same(where, t.p.Data.Path) {
		t.keepFree = int64(cfg.Files.KeepFree)
	}
	t.location.Files = destination.NewFolder(destination.FolderOptions{
		Root: where, Private: true, Disk: destination.Disk{KeepFree: t.keepFree, For: "a backup"},
		CheckShared: func(context.Context) error { return checkExists(where) },
	})
	return nil
}

// bucket returns the bucket at a location. If s3 is nil, the node's backup.s3 keys say how to reach it.
func (s *service) bucket(location string, s3 *config.BackupS3, limits destination.Disk) (*destination.Bucket, error) {
	return cmp.Or(s3, &s.p.Config.Backup.S3).Bucket(location, s.p.Data.Join(scratchDir), limits, s.p.Network)
}

// checkFolder refuses a folder that is missing, or whose backups would contain themselves.
func (t *taking) checkFolder(dir string) error {
	data, cfg := t.p.Data.Path, t.p.Config
	for _, own := range []string{data, cfg.FilesDir(data)} {
		if isWithin(dir, own) {
			return fmt.Errorf("the folder %s is inside %s, which the backup copies; choose a folder on another disk", dir, own)
		}
	}
	return checkExists(dir)
}

// checkExists refuses a missing folder. Creating the folder would hide a disk that is not mounted.
func checkExists(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("the folder %s does not exist on the node's machine; create it, or mount its disk", dir)
	case err != nil:
		return fmt.Errorf("cannot use the folder %s: %w; let the node's user write to it", dir, err)
	case !info.IsDir():
		return fmt.Errorf("%s is not a folder; choose a folder, or s3://BUCKET/PREFIX", dir)
	}
	return nil
}

// checkEarlierBackups keeps the schedule from beginning anew at a location that has lost its backups. A folder looks
// like that while its disk is not mounted.
func (t *taking) checkEarlierBackups(ctx context.Context) error {
	where := t.request.Location
	if !t.isConfigured(where) || t.lastAtLocation().IsZero() {
		return nil
	}

	switch isUnused, err := t.location.IsUnused(ctx); {
	case err != nil || !isUnused:
		return err
	case t.scheduled:
		return fmt.Errorf("the earlier backups have disappeared from %s; mount its disk, or to begin anew there, run %s", where, shellword.Gemello("backup", "--to", where))
	}
	t.warnings = append(t.warnings, "the earlier backups had disappeared from "+where+"; check that its disk is mounted")
	return nil
}

func (t *taking) owner() (backupstore.Owner, error) {
	id, err := t.p.Actors.HubID()
	return backupstore.Owner{Hub: t.p.Config.Hub, HubID: id, Restored: t.p.Actors.SharedSettings().RestoredTime()}, err
}

func (t *taking) write(ctx context.Context, owner backupstore.Owner) error {
	var m moment
	defer m.release()
	if err := t.capture(ctx, &m); err != nil {
		return err
	}

	if len(m.leftOut) > 0 {
		t.warnings = append(t.warnings, fmt.Sprintf("the backup lacks %s whose names are not UTF-8, such as %q; rename or remove them", plural.Count(len(m.leftOut), "file"), m.leftOut[0]))
	}

	b := &backupstore.Backup{Owner: owner, Partitions: t.p.Actors.Partitions(), Created: m.at.UTC(), Scheduled: t.scheduled}
	if t.request.WithKey || t.p.Config.Backup.WithKey {
		b.HubKey = t.p.HubKey
	}

	var err error
	t.written, err = t.location.Write(ctx, backupstore.WriteOptions{
		Backup: b, Sources: m.files, HubKey: t.p.HubKey, CheckRoom: t.checkRoom, Proceed: t.proceed,
	})
	t.result = backupapi.Result{Summary: b.Summary(), Location: t.location.Files.Locate(""), AddedBytes: t.written.Bytes, ReplacedFiles: t.written.Replaced}

	for _, fault := range b.Faults() {
		if t.result.DamagedFile == "" || !backupstore.IsDispensable(fault.File) {
			t.result.DamagedFile = fault.File
		}
	}
	return err
}

func (t *taking) checkRoom(bytes int64) error {
	where := t.request.Location
	if config.IsBucket(where) {
		return nil
	}

	if free, known := disk.Free(nil, where); known && free-bytes < t.keepFree {
		return &disk.FullError{Dir: where, Free: free, Need: t.keepFree + bytes, For: "a backup"}
	}
	return nil
}

// proceed ends a backup before the node's own disk is full.
func (t *taking) proceed() error {
	if t.Pace != nil {
		t.Pace()
	}

	if free, known := t.p.DiskFree(); known && free < t.ownFloor {
		return &disk.FullError{Dir: t.p.Data.Path, Free: free, Need: t.ownFloor, For: "a backup"}
	}
	return nil
}

// tidy removes the scheduled backups that are no longer wanted, and the objects that no backup needs. It also finds the
// backups that have lost an object.
func (t *taking) tidy(ctx context.Context) error {
	if err := t.catalog.Update(ctx, t.location, t.written); err != nil {
		return err
	}

	var thinning, sweeping error
	if t.isConfigured(t.request.Location) {
		thinning = t.catalog.Thin(ctx, time.Duration(t.p.Config.Backup.Keep), t.p.HubKey)
	}
	t.result.DamagedBackups, sweeping = t.catalog.Sweep(ctx)
	return cmp.Or(thinning, sweeping)
}
