package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gemello/gemello/persistence/backupstore"
)

// errOtherKey means that --key-file is not the key of the chosen backup.
var errOtherKey = errors.New("the backup has another hub key")

// explainRefusal adds to the reason why a backup was not restored what the owner can restore instead.
func (r *exactRestore) explainRefusal(ctx context.Context, all []backupstore.Summary, chosen backupstore.Summary, reason error) error {
	other, err := r.findRestorable(ctx, all, chosen)

	var advice string
	switch {
	case err != nil:
		advice = fmt.Sprintf("the other backups cannot be checked: %v", err)
	case other != nil:
		advice = fmt.Sprintf("backup %d from %s can be restored, so add --at %[1]d", other.Number, timeText(other.Created))
	case errors.Is(reason, errOtherKey):
		advice = "if that key is lost, use --without-key instead of --key-file"
	case r.isSalvageable(ctx):
		advice = fmt.Sprintf("no backup has an intact log; to try this one as it is, add --at %d, and then run %s", chosen.Number, r.repairCommand())
	default:
		advice = "no other backup at this location can be restored"
	}
	return fmt.Errorf("restore: %w; nothing was restored; %s", reason, advice)
}

// findRestorable returns the backup next to the chosen one that can be restored, or nil. It prefers an earlier backup,
// because --at may be meant to undo a mistake.
func (r *exactRestore) findRestorable(ctx context.Context, all []backupstore.Summary, chosen backupstore.Summary) (*backupstore.Backup, error) {
	at := slices.Index(all, chosen)
	others := slices.Clone(all[:at])
	slices.Reverse(others)
	r.reader.Salvages = false

	for _, s := range append(others, all[at+1:]...) {
		isListUnreadable := s.Problem != ""
		hasOtherKey := r.givenKey != nil && !s.HasKey(r.givenKey)
		if isListUnreadable || hasOtherKey {
			continue
		}

		if b, err := r.loadRestorable(ctx, s); !backupstore.IsUnreadable(err) {
			return b, err
		}
	}
	return nil, nil
}

// loadRestorable returns a backup, and an error if a restore of that backup would fail.
func (r *exactRestore) loadRestorable(ctx context.Context, s backupstore.Summary) (*backupstore.Backup, error) {
	b, err := r.reader.Load(ctx, s)
	if err != nil {
		return nil, err
	}

	key := r.keyFor(b)
	if key != nil {
		if err := b.CheckKey(key); err != nil {
			return nil, err
		}
	}

	_, err = r.reader.Rehearse(ctx, b, key)
	return b, err
}

// isSalvageable reports whether all that stops the chosen backup is damage that the hub's log already had.
func (r *exactRestore) isSalvageable(ctx context.Context) bool {
	if r.backup == nil { // its list cannot be read
		return false
	}
	hasBadSignature := r.key != nil && r.backup.CheckKey(r.key) != nil
	if r.backup.HasSoundLog() || hasBadSignature {
		return false
	}

	r.reader.Salvages = true
	_, err := r.reader.Rehearse(ctx, r.backup, r.key)
	return err == nil
}

// namesNumber reports whether --at names a backup by its number.
func (c *restoreCommand) namesNumber() bool {
	_, err := strconv.ParseInt(c.at, 10, 64)
	return err == nil
}
