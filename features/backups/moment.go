package backups

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/persistence/backupstore"
)

const (
	// momentTimeout bounds how long a backup waits for the history and the file sinks, and holds them back.
	momentTimeout = 2 * time.Minute
	// commitTimeout bounds how long it waits for the devices' cores.
	commitTimeout = 5 * time.Second
)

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
	at      time.Time // all that was acknowledged before is included
	files   []backupstore.Source
	leftOut []string // files that the hub cannot have made, because their names are not valid text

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
	s.awaitDevices(ctx)

	err := s.Commits.Hold(ctx, func() error { return s.captureCommitted(ctx, m) })
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("the history or a file sink has not answered for %v; check their locations with gemello status: %w", momentTimeout, err)
	}
	if err != nil {
		return err
	}
	return errors.Join(s.captureUploads(m), s.captureNodeFiles(m))
}

// awaitDevices gives the devices' cores time to commit their state, from which a restore lists and holds campaigns,
// jobs and commands. A core that is late stops no backup, because the log has its input.
func (s *service) awaitDevices(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_ = s.p.Actors.Registry.AwaitCommits(ctx)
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
	if err := m.addFolder(folder{dir: dir, as: datadir.LogDir, checkOf: checkOfLogFile}); err != nil {
		return err
	}

	// A folder elsewhere is a sink's destination like any other.
	archive := s.p.Config.ArchiveDir(s.p.Data.Path)
	if !isWithin(archive, s.p.Data.Path) {
		return nil
	}
	isTemporary := func(name string) bool { return strings.HasPrefix(path.Base(name), ".") }
	return m.addFolder(folder{dir: archive, as: datadir.ArchiveDir, skips: isTemporary, mayVanish: true, checkOf: checkOfSinkFile})
}

// captureUploads adds uploads, update images and the checkpoints of Event Hubs consumers.
func (s *service) captureUploads(m *moment) error {
	dir := s.p.Config.FilesDir(s.p.Data.Path)

	// The other hidden folders have unfinished uploads, leases and locks, whose owners are gone after a restore.
	isPassing := func(name string) bool { return path.Dir(name) == ".gemello" && path.Base(name) != "blobs" }
	checkOf := checksOfUploads(s.p.Actors.SharedSettings())
	return m.addFolder(folder{dir: dir, as: datadir.FilesDir, skips: isPassing, withTopFolders: true, mayVanish: true, checkOf: checkOf})
}

// captureNodeFiles adds the small files that say which hub and node this is.
func (s *service) captureNodeFiles(m *moment) error {
	wanted := []string{datadir.HubIDFile, datadir.NodeNameFile, datadir.TokenFile, datadir.AppliedFile, datadir.RetentionFile, datadir.PkiDir}
	isOther := func(name string) bool { return path.Dir(name) == "." && !slices.Contains(wanted, name) }

	m.files = append(m.files, backupstore.FromMemory(datadir.UnplacedFile, nil))

	// Renewing a certificate makes a temporary file for a moment.
	return m.addFolder(folder{dir: s.p.Data.Path, skips: isOther, secret: true, mayVanish: true})
}
