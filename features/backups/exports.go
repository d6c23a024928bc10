package backups

import (
	"cmp"
	"context"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
)

// Exports is what the feature offers to other features. The feature fills it in each time it opens.
type Exports struct{ service *service }

// HasLocation reports whether the node knows where its backups are. It does no I/O.
func (e *Exports) HasLocation() bool {
	return e.service != nil && cmp.Or(e.service.configured(), e.service.lastLocation()) != ""
}

// OpenBackups returns a finder for single files in the hub's backups, which the caller must close. An empty location
// is backup.location, or else that of the last backup. If s3 is nil, a bucket is reached by the node's backup.s3 keys.
// The error wraps [device.ErrArgument] if the location is unusable.
func (e *Exports) OpenBackups(ctx context.Context, location string, s3 *config.BackupS3) (*backupstore.Finder, error) {
	s := e.service
	location = cmp.Or(location, s.configured(), s.lastLocation())
	if problem := locationRefusal(location); problem != "" {
		return nil, fmt.Errorf("%s%.0w", problem, device.ErrArgument)
	}

	var (
		files destination.Store
		err   error
	)
	if config.IsBucket(location) {
		files, err = s.bucket(location, s3, destination.Disk{})
	} else {
		files, err = destination.NewFolder(destination.FolderOptions{Root: location}), checkExists(location)
	}
	if err != nil {
		return nil, fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	return backupstore.NewFinder(ctx, backupstore.Location{Files: files}, s.isTrusted)
}

// isTrusted reports whether a backup is the hub's own. A hub that was restored without its key cannot check the
// earlier backups, and trusts them as it has trusted the one that it has come from.
func (s *service) isTrusted(b *backupstore.Backup) bool {
	if summary := b.Summary(); summary.HasKey(s.p.HubKey) || !s.p.Sealer.HasReplacedKey() {
		return b.CheckKey(s.p.HubKey) == nil
	}

	id, err := s.p.Actors.HubID()
	return err == nil && b.HubID == id
}
