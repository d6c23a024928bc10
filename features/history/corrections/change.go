package corrections

import (
	"context"
	"slices"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/persistence/history"
)

// HubActor is the actor in the audit trail of what the hub does by itself.
const HubActor = "hub"

// Change says that the past has changed or is about to, and that some step has yet to be taken. It is stored together
// with a correction or its undo, and before anything else has an effect, so a crash cannot lose that work.
type Change struct {
	ID     string `json:"-"`
	Device string `json:"device,omitempty"` // empty for an import
	Time   int64  `json:"time"`             // in Unix milliseconds

	// Correction is the correction that was made or undone, or nil.
	Correction *Correction `json:"correction,omitempty"`
	// Tags were backdated for the event times in Period.
	Tags   []string       `json:"tags,omitempty"`
	Period history.Period `json:"period,omitzero"`
	// Announced says that repairs and latest values have followed a correction, so only the files are left.
	Announced bool `json:"announced,omitempty"`

	// Through, unless it is 0, makes the change an erasure of the rows that have arrived up to that time.
	Through int64 `json:"through,omitempty"`
	// Import is one request of an import, or the undoing of an import, or nil.
	Import *Import `json:"import,omitempty"`
	// By has asked for the erasure or the import, and Started says that the audit trail has it.
	By      string `json:"by,omitempty"`
	Started bool   `json:"started,omitempty"`
}

// Import describes the rows that a change adds to the history's files, or removes from them.
type Import struct {
	ID   string `json:"id"`
	What string `json:"what"` // for the audit trail
	Undo bool   `json:"undo,omitempty"`
	// Overdue says that the hub undoes the import, because its last request has never come.
	Overdue bool `json:"overdue,omitempty"`
	// Readings has the times of the readings by device. The empty ID stands for all devices.
	Readings map[string]history.Period `json:"readings"`
}

// MayHave reports whether the rows can include some of a device.
func (im *Import) MayHave(deviceID string) bool {
	return !im.Readings[deviceID].IsZero() || !im.Readings[""].IsZero()
}

// IsErasure reports whether the change deletes the history of its device.
func (c *Change) IsErasure() bool { return c.Through != 0 }

// Audit returns the entry of an erasure or an import in the audit trail.
func (c *Change) Audit(by device.Audit) device.SettingChange {
	switch {
	case c.IsErasure():
		return device.SettingChange{Setting: device.SettingHistoryDeleted + c.Device, Action: "delete", Object: "devices/" + c.Device + "/history", Audit: by}
	case c.Import.Undo:
		return device.SettingChange{Setting: "history-import", Action: "delete", Object: c.Import.What, Audit: by}
	}
	return device.SettingChange{Setting: "history-import", Action: "import", Object: c.Import.What, Audit: by}
}

// Change returns the change with an ID, or false if it has ended.
func (s Set) Change(id string) (Change, bool) {
	if i := slices.IndexFunc(s.changes, func(c Change) bool { return c.ID == id }); i >= 0 {
		return s.changes[i], true
	}
	return Change{}, false
}

// Begin stores a change that has had no effect yet.
func (s *Store) Begin(ctx context.Context, c Change) error {
	return s.transact(ctx, func(Set) ([]settings.Entry, error) { return []settings.Entry{changeEntry(c), deletions.Edited()}, nil })
}

// Start puts a stored erasure or import into the audit trail. An erasure hides its rows, and takes the corrections of
// its device along, in the same transaction. rows has the times of those rows, or is nil if they are not known.
// Start does nothing if the change has started or ended before.
func (s *Store) Start(ctx context.Context, c Change, rows *deletions.Collector, by device.Audit) error {
	return s.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		set, err := s.Known()
		if stored, found := set.Change(c.ID); !found || stored.Started {
			return nil, err
		}

		c.Started = true
		started := changeEntry(c)
		started.Audit = new(c.Audit(by))
		if !c.IsErasure() {
			return []settings.Entry{started}, nil
		}

		hiding, err := deletions.Hide(values, c.Device, c.Through, rows)
		return slices.Concat([]settings.Entry{started}, hiding, set.forget(c.Device)), err
	})
}

// forget returns the entries that remove the corrections of a device, because they have some of its values.
func (s Set) forget(deviceID string) (entries []settings.Entry) {
	if p := s.devices[deviceID]; p != nil {
		for _, key := range p.keys {
			entries = append(entries, settings.Entry{Key: key})
		}
	}

	// Rows may still have counted the readings that such a change is about, so it stays until it is announced.
	for _, c := range s.changes {
		if c.Device == deviceID && c.Announced {
			entries = append(entries, settings.Entry{Key: changePrefix + c.ID})
		}
	}
	return entries
}

// Announced notes that only the files have yet to follow a correction.
func (s *Store) Announced(ctx context.Context, c Change) error {
	return s.transact(ctx, func(set Set) ([]settings.Entry, error) {
		if _, found := set.Change(c.ID); !found {
			return nil, nil // the leader was faster
		}

		c.Announced, c.Correction = true, &Correction{Extent: c.Correction.Extent}
		return []settings.Entry{changeEntry(c)}, nil
	})
}

// End removes changes that everything has followed.
func (s *Store) End(ctx context.Context, done ...Change) error {
	for some := range slices.Chunk(done, maxEntries) {
		entries := []settings.Entry{deletions.Edited()}
		for _, c := range some {
			entries = append(entries, settings.Entry{Key: changePrefix + c.ID})
		}

		if err := s.transact(ctx, func(Set) ([]settings.Entry, error) { return entries, nil }); err != nil {
			return err
		}
	}
	return nil
}

// Drop removes an erasure or an import that has had no effect and will have none. The audit trail gets the action cancel.
func (s *Store) Drop(ctx context.Context, id string) error {
	return s.transact(ctx, func(set Set) ([]settings.Entry, error) {
		c, found := set.Change(id)
		if !found {
			return nil, nil
		}

		// Even a change that has not started may be in the trail, which is written before the transaction.
		canceled := c.Audit(device.Audit{Actor: HubActor})
		canceled.Action = "cancel"
		return []settings.Entry{{Key: changePrefix + id, Audit: &canceled}, deletions.Edited()}, nil
	})
}

func changeEntry(c Change) settings.Entry {
	stored := storedChange{version, c}
	if c.IsErasure() || c.Import != nil {
		stored.Version = editVersion
	}
	return settings.Entry{Key: changePrefix + c.ID, Value: rest.Marshal(stored)}
}
