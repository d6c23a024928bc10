package backupstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// ownerFile says which hub writes to a location.
const ownerFile = "gemello-backups.json"

// Owner identifies a hub. A restored hub has the ID of the original, which may still be running.
type Owner struct {
	Hub   string `json:"hub"`
	HubID string `json:"hubId"`
	// Restored is when the hub was last restored, or zero.
	Restored time.Time `json:"restored,omitzero"`
}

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
	// Problem says why the list cannot be read. Only Number is set then.
	Problem string `json:"problem,omitempty"`

	name string
}

// Summary returns the summary of a backup.
func (b *Backup) Summary() Summary {
	return Summary{
		Number: b.Number, Created: b.Created, Hub: b.Hub, Files: len(b.Files), Bytes: b.Bytes(),
		Scheduled: b.Scheduled, WithKey: b.HubKey != nil, name: b.name(),
	}
}

// List returns the backups, the oldest first.
func (l Location) List(ctx context.Context) (all []Summary, err error) {
	names, err := l.listNames(ctx)
	if err != nil {
		return nil, err
	}

	for _, name := range names {
		switch b, err := l.load(ctx, name); {
		case errors.Is(err, fs.ErrNotExist): // the hub has just removed it
		case errors.Is(err, ErrDamaged):
			all = append(all, Summary{Number: numberOf(name), Problem: err.Error(), name: name})
		case err != nil:
			return nil, err
		default:
			all = append(all, b.Summary())
		}
	}
	return all, nil
}

// Load returns the list of a backup that [Location.List] has returned.
func (l Location) Load(ctx context.Context, s Summary) (*Backup, error) { return l.load(ctx, s.name) }

func (l Location) listNames(ctx context.Context) (names []string, err error) {
	listed, err := l.Files.List(ctx, listsFolder)
	for _, f := range listed {
		if numberOf(f.Name) > 0 {
			names = append(names, f.Name)
		}
	}
	return names, err
}

func (l Location) load(ctx context.Context, name string) (*Backup, error) {
	packed, err := l.readSmall(ctx, name)
	if err != nil {
		return nil, err
	}
	return decode(name, packed)
}

func (l Location) readSmall(ctx context.Context, name string) ([]byte, error) {
	f, err := l.Files.Open(ctx, name)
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

// objects returns the stored objects by name.
func (l Location) objects(ctx context.Context) (map[string]destination.Info, error) {
	listed, err := l.Files.List(ctx, objectsFolder)
	all := make(map[string]destination.Info, len(listed))
	for _, f := range listed {
		if objectName.MatchString(f.Name) {
			all[f.Name] = f
		}
	}
	return all, err
}

// Claim makes a hub the owner of the location, and shows that it can write there. A restored hub takes over from
// the hub that it replaces.
func (l Location) Claim(ctx context.Context, hub Owner) error {
	owner, err := l.owner(ctx)
	if err != nil {
		return err
	}

	switch where := l.Files.Locate(""); {
	case owner == nil:
	case owner.HubID != hub.HubID:
		return fmt.Errorf("%s has the backups of another hub (%.64s, with the ID %.64s); give each hub its own location, or if this hub is new by mistake, check its data directory, or restore the other hub", where, owner.Hub, owner.HubID)
	case owner.Restored.After(hub.Restored):
		return fmt.Errorf("%s now belongs to a copy of this hub that was restored at %s; stop one of the two, and if you keep this one, delete the file %s there",
			where, owner.Restored.UTC().Format(time.RFC3339), ownerFile)
	}

	return l.Files.Put(ctx, ownerFile, "application/json", func(w io.Writer) error { return json.NewEncoder(w).Encode(hub) })
}

// IsUnused reports whether no hub has claimed the location.
func (l Location) IsUnused(ctx context.Context) (bool, error) {
	owner, err := l.owner(ctx)
	return owner == nil, err
}

// owner returns nil if the location has none.
func (l Location) owner(ctx context.Context) (*Owner, error) {
	text, err := l.readSmall(ctx, ownerFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	var owner Owner
	if json.Unmarshal(text, &owner) == nil && owner.HubID != "" {
		return &owner, nil
	}

	// Without the file, the location belongs to any copy of the hub whose backups it has.
	newest, _, err := l.newest(ctx)
	if newest == nil {
		return nil, err
	}
	return &Owner{Hub: newest.Hub, HubID: newest.HubID}, nil
}

// newest returns the newest backup that can be read, or nil, and the highest number of any backup.
func (l Location) newest(ctx context.Context) (b *Backup, highest int64, err error) {
	names, err := l.listNames(ctx)
	if err != nil || len(names) == 0 {
		return nil, 0, err
	}

	highest = numberOf(names[len(names)-1])
	for i := len(names) - 1; i >= 0; i-- {
		if b, err = l.load(ctx, names[i]); !errors.Is(err, ErrDamaged) {
			return b, highest, err
		}
	}
	return nil, highest, nil
}
