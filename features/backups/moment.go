package backups

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
)

// momentTimeout bounds how long a backup waits for the history and the file sinks, and holds them back.
const momentTimeout = 2 * time.Minute

// moment has the files of the hub at one moment.
//
// # Steps
//
//  1. The history and the file sinks finish their commits, and begin no other.
//  2. The backup pins the files of the history, takes a checkpoint of the log, and lists the files of sinks.
//  3. The commits go on, and the backup lists the uploads and the node's own small files.
//
// The result is what a crash during step 2 would have left, and the hub recovers from that exactly. Each part stores
// its progress in the log, so files from another moment would have rows twice, or lack rows. Uploads can be newer,
// because a file is stored before the log refers to it.
//
// The state stores of the cores are left out. They change all the time, and a node rebuilds them from the log.
type moment struct {
	at    time.Time // all that was acknowledged before is included
	files []backupstore.Source
	// outside has the configuration keys of the included folders that are not at their default places.
	outside []string

	releases []func()
}

// release lets the log and the history delete the files of the moment.
func (m *moment) release() {
	for _, release := range m.releases {
		release()
	}
}

// capture fills a moment. The caller must release the moment, also after an error.
func (s *service) capture(ctx context.Context, m *moment) error {
	ctx, cancel := context.WithTimeout(ctx, momentTimeout)
	defer cancel()

	if err := s.History.AwaitLocation(ctx); err != nil {
		return err
	}
	err := s.Commits.Hold(ctx, func() error { return s.captureCommitted(ctx, m) })
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("the history or a file sink has not answered for %v; check their locations with gemello status: %w", momentTimeout, err)
	}
	if err != nil {
		return err
	}
	return errors.Join(s.captureUploads(m), s.captureNodeFiles(m))
}

// captureCommitted is step 2.
func (s *service) captureCommitted(ctx context.Context, m *moment) error {
	files, release, err := s.History.BackupFiles(ctx)
	m.files, m.releases = files, append(m.releases, release)
	if err != nil {
		return fmt.Errorf("cannot list the files of the history: %w", err)
	}

	m.at = s.p.Clock.Stamp()
	dir, remove, err := s.p.Log.Checkpoint()
	if err != nil {
		return err
	}
	m.releases = append(m.releases, func() {
		if err := remove(); err != nil {
			s.p.Logger.Warn("cannot remove the checkpoint of a backup, which takes disk space until the next backup or start", "err", err)
		}
	})
	if err := m.addFolder(folder{dir: dir, as: datadir.LogDir}); err != nil {
		return err
	}

	// A folder elsewhere is a sink's destination like any other.
	archive := s.p.Config.ArchiveDir(s.p.Data.Path)
	if !isWithin(archive, s.p.Data.Path) {
		return nil
	}
	m.noteOutside("archive.dir", archive, s.p.Data.Join("archive"))
	isTemporary := func(name string) bool { return strings.HasPrefix(path.Base(name), ".") }
	return m.addFolder(folder{dir: archive, as: "archive", skips: isTemporary, mayVanish: true})
}

// captureUploads adds uploads, update images and the checkpoints of Event Hubs consumers.
func (s *service) captureUploads(m *moment) error {
	dir := s.p.Config.FilesDir(s.p.Data.Path)
	m.noteOutside("files.dir", dir, s.p.Data.Join("files"))

	// The other hidden folders have unfinished uploads, leases and locks, whose owners are gone after a restore.
	isPassing := func(name string) bool { return path.Dir(name) == ".gemello" && path.Base(name) != "blobs" }
	return m.addFolder(folder{dir: dir, as: "files", skips: isPassing, mayVanish: true})
}

// captureNodeFiles adds the small files that say which hub and node this is.
func (s *service) captureNodeFiles(m *moment) error {
	wanted := []string{datadir.HubIDFile, datadir.NodeNameFile, datadir.TokenFile, datadir.AppliedFile, datadir.RetentionFile, datadir.PkiDir}
	isOther := func(name string) bool { return path.Dir(name) == "." && !slices.Contains(wanted, name) }

	// Renewing a certificate makes a temporary file for a moment.
	return m.addFolder(folder{dir: s.p.Data.Path, skips: isOther, secret: true, mayVanish: true})
}

func (m *moment) noteOutside(key, dir, usual string) {
	if absolute, _ := filepath.Abs(dir); absolute != usual {
		m.outside = append(m.outside, key)
	}
}

// folder describes files that go into a backup.
type folder struct {
	dir string
	as  string // the name in the restored data directory
	// skips reports whether to leave out a file or folder, by its name within dir. It may be nil.
	skips             func(name string) bool
	secret, mayVanish bool
}

func (m *moment) addFolder(f folder) error {
	store, tree := destination.NewFolder(destination.FolderOptions{Root: f.dir}), os.DirFS(f.dir)

	err := fs.WalkDir(tree, ".", func(name string, e fs.DirEntry, err error) error {
		var info fs.FileInfo
		if err == nil {
			info, err = e.Info()
		}

		isSkipped := name != "." && f.skips != nil && f.skips(name) || datadir.MadeByFileSystem(name)
		switch {
		case f.mayVanish && errors.Is(err, fs.ErrNotExist):
			return nil
		case isSkipped && e.IsDir():
			return fs.SkipDir
		case isSkipped:
			return nil
		case err != nil:
			return err
		case info.Mode()&fs.ModeSymlink != 0:
			return m.addLink(f, name)
		case !info.Mode().IsRegular():
			return nil
		}

		file := backupstore.FromStore(path.Join(f.as, name), store, destination.Info{Name: name, Size: info.Size(), Modified: info.ModTime()})
		file.Secret, file.MayVanish = f.secret, f.mayVanish
		m.files = append(m.files, file)
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot list the files in %s: %w", f.dir, err)
	}
	return nil
}

// addLink adds the target of a link among the node's own files, which may be mounted secrets. The hub follows no
// link out of its other folders.
func (m *moment) addLink(f folder, name string) error {
	if !f.secret {
		return nil
	}

	target, as := filepath.Join(f.dir, name), path.Join(f.as, name)
	if info, err := os.Stat(target); err == nil && info.IsDir() {
		if path.Dir(as) != "." { // a link further down could form a loop
			return nil
		}
		return m.addFolder(folder{dir: target, as: as, secret: true, mayVanish: true})
	}

	content, err := os.ReadFile(target)
	file := backupstore.FromMemory(as, content)
	file.Secret = true
	m.files = append(m.files, file)
	return err
}

// isWithin reports whether a path is a folder, or inside it. It sees through symbolic links.
func isWithin(name, dir string) bool {
	rel, err := filepath.Rel(resolved(dir), resolved(name))
	return err == nil && filepath.IsLocal(rel)
}

// resolved returns the absolute form of a path, without the links in the part that exists.
func resolved(name string) string {
	absolute, _ := filepath.Abs(name)
	if target, err := filepath.EvalSymlinks(absolute); err == nil {
		return target
	}
	if parent := filepath.Dir(absolute); parent != absolute {
		return filepath.Join(resolved(parent), filepath.Base(absolute))
	}
	return absolute
}
