package backupstore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/gemello/gemello/persistence/destination"
)

// ownerFile says which hub writes to a location. A locked bucket gets further files with the same prefix, of which
// that of the hub that was restored last counts.
const (
	ownerPrefix = "gemello-backups"
	ownerFile   = ownerPrefix + ".json"
)

// Owner identifies a hub. A restored hub has the ID of the original, which may still be running.
type Owner struct {
	Hub   string `json:"hub"`
	HubID string `json:"hubId"`
	// Restored is when the hub was last restored, or zero.
	Restored time.Time `json:"restored,omitzero"`
}

// Claim makes a hub the owner of the location. A restored hub takes over from the hub that it replaces.
func (l Location) Claim(ctx context.Context, hub Owner) error {
	files, err := l.Files.List(ctx, ownerPrefix)
	if err != nil {
		return err
	}
	owner, file, err := l.owner(ctx, files)
	if err != nil {
		return err
	}

	switch where := l.Files.Locate(""); {
	case owner == nil:
	case owner.HubID != hub.HubID:
		return fmt.Errorf("%s has the backups of another hub (%.64s, with the ID %.64s); give each hub its own location, or if this hub is new by mistake, check its data directory, or restore the other hub", where, owner.Hub, owner.HubID)
	case owner.Restored.After(hub.Restored):
		return fmt.Errorf("%s now belongs to a copy of this hub that was restored at %s; stop one of the two, and if you keep this one, delete the file %s there",
			where, owner.Restored.UTC().Format(time.RFC3339), file)
	case file != "" && owner.Restored.Equal(hub.Restored): // the file already names this hub
		return nil
	}

	_, err = l.put(ctx, ownerFile, spareOwnerFile(files), "application/json", func(w io.Writer) error { return json.NewEncoder(w).Encode(hub) })
	return err
}

// spareOwnerFile returns a name that none of some files has.
func spareOwnerFile(files []destination.Info) string {
	for n := 1; ; n++ {
		name := fmt.Sprintf("%s-%d.json", ownerPrefix, n)
		if !slices.ContainsFunc(files, func(f destination.Info) bool { return f.Name == name }) {
			return name
		}
	}
}

// IsUnused reports whether no hub has claimed the location.
func (l Location) IsUnused(ctx context.Context) (bool, error) {
	files, err := l.Files.List(ctx, ownerPrefix)
	if err != nil || len(files) > 0 {
		return false, err
	}

	lists, err := l.lists(ctx)
	return len(lists) == 0, err
}

// owner returns nil if the location has none, and otherwise also the file that names the owner, if one does.
func (l Location) owner(ctx context.Context, files []destination.Info) (owner *Owner, file string, _ error) {
	for _, f := range files {
		text, err := l.readSmall(ctx, f.Name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, destination.ErrArchived) {
			return nil, "", err
		}

		var named Owner
		isValid := json.Unmarshal(text, &named) == nil && named.HubID != ""
		if isValid && (owner == nil || named.Restored.After(owner.Restored)) {
			owner, file = &named, f.Name
		}
	}
	if owner != nil {
		return owner, file, nil
	}

	// Without a file, the location belongs to any copy of the hub whose backups it has.
	lists, err := l.lists(ctx)
	if err != nil {
		return nil, "", err
	}
	newest, err := l.newest(ctx, lists)
	if newest == nil {
		return nil, "", err
	}
	return &Owner{Hub: newest.Hub, HubID: newest.HubID}, "", nil
}
