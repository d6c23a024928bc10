package backupstore

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// Location is a folder or a bucket with the backups of one hub. Only one goroutine may write to it at a time.
type Location struct{ Files destination.Store }

// Summary describes a backup without its files.
type Summary struct {
	Number    int64     `json:"number"`
	Created   time.Time `json:"created,omitzero"`
	Hub       string    `json:"hub,omitempty"`
	Files     int       `json:"files"`
	Bytes     int64     `json:"bytes"`
	Scheduled bool      `json:"scheduled"`
	WithKey   bool      `json:"withKey"`
	// DamagedFiles counts the files that were damaged or missing on the hub.
	DamagedFiles int `json:"damagedFiles,omitempty"`

	// Problem says why the list cannot be read. Only Number is set then, and Archived if that is the reason.
	Problem  string `json:"problem,omitempty"`
	Archived bool   `json:"archived,omitempty"`

	keyID  string
	stored destination.Info // the list
}

// Summary returns the summary of a backup.
func (b *Backup) Summary() Summary {
	return Summary{
		Number: b.Number, Created: b.Created, Hub: b.Hub, Files: len(b.Files), Bytes: b.Bytes(),
		Scheduled: b.Scheduled, WithKey: b.HubKey != nil, DamagedFiles: len(b.Faults()),
		keyID: b.KeyID, stored: destination.Info{Name: b.name()},
	}
}

// HasKey reports whether the backup says that it was made with a hub key. [Backup.CheckKey] proves that.
func (s *Summary) HasKey(hubKey []byte) bool { return s.keyID == sign(hubKey, nil) }

// List returns the backups, the oldest first.
func (l Location) List(ctx context.Context) (all []Summary, err error) {
	lists, err := l.lists(ctx)
	if err != nil {
		return nil, err
	}

	for _, f := range lists {
		switch s, _, err := l.summarize(ctx, f); {
		case errors.Is(err, fs.ErrNotExist): // the hub has just removed it
		case err != nil:
			return nil, err
		default:
			all = append(all, s)
		}
	}
	return all, nil
}

// summarize reads a list. If that is damaged or archived, the summary has a problem, and the backup is nil.
func (l Location) summarize(ctx context.Context, list destination.Info) (Summary, *Backup, error) {
	b, err := l.load(ctx, list.Name)
	if IsUnreadable(err) {
		return Summary{Number: numberOf(list.Name), Problem: err.Error(), Archived: !errors.Is(err, ErrDamaged), stored: list}, nil, nil
	}
	if err != nil {
		return Summary{}, nil, err
	}

	s := b.Summary()
	s.stored = list
	return s, b, nil
}

// IsUnreadable reports whether an error is about one list or object that is damaged or archived, and not about the
// whole location.
func IsUnreadable(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, destination.ErrArchived)
}

// Load returns the list of a backup that [Location.List] has returned.
func (l Location) Load(ctx context.Context, s Summary) (*Backup, error) {
	return l.load(ctx, s.stored.Name)
}

// lists returns the files that have lists, the oldest first.
func (l Location) lists(ctx context.Context) ([]destination.Info, error) {
	listed, err := l.Files.List(ctx, listsFolder)
	return slices.DeleteFunc(listed, func(f destination.Info) bool { return numberOf(f.Name) == 0 }), err
}

func (l Location) load(ctx context.Context, name string) (*Backup, error) {
	packed, err := l.readSmall(ctx, name)
	if err != nil {
		return nil, err
	}
	return decode(name, packed)
}

func (l Location) readSmall(ctx context.Context, name string) ([]byte, error) {
	f, err := watch(ctx, func(ctx context.Context) (destination.File, error) { return l.Files.Open(ctx, name) })
	if err != nil {
		return nil, err
	}
	defer f.Close()

	content := make([]byte, min(f.Size(), maxListBytes))
	if n, err := f.ReadAt(content, 0); n < len(content) {
		return nil, err
	}
	return content, nil
}

// newest returns the newest of some lists that can be read, or nil.
func (l Location) newest(ctx context.Context, lists []destination.Info) (*Backup, error) {
	for _, f := range slices.Backward(lists) {
		if b, err := l.load(ctx, f.Name); !IsUnreadable(err) {
			return b, err
		}
	}
	return nil, nil
}
