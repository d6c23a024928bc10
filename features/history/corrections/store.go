package corrections

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/deletions"
)

// The settings are described in docs/internals/formats/corrections.md.
const (
	pagePrefix   = device.SettingHistoryCorrected // + device ID + / + the number of the page
	changePrefix = "history-change/"              // + the change's ID
	version      = 1
	// editVersion is that of an erasure or an import, which an earlier release would take for a change of tags.
	editVersion = 2
)

// The limits. Every node holds the settings in memory.
const (
	MaxPerDevice   = 10_000
	MaxStoredBytes = 128 << 20
	// pageBytes is the size from which a device's next correction begins a new page. With one setting for each device,
	// every correction would write all earlier ones again. With one for each correction, there would be too many keys.
	pageBytes = 16 << 10
	// maxEntries limits the size of one transaction.
	maxEntries = 2000
)

// Store reads and changes the corrections of a hub. It is safe for concurrent use.
type Store struct {
	settings deletions.Settings
	pages    *settings.View[map[string]*pages]
	changes  *settings.View[decodedChanges]
}

type decodedChanges struct {
	list []Change
	err  error
}

type storedChange struct {
	Version int `json:"version"`
	Change
}

// NewStore returns a store. It does no I/O.
func NewStore(s deletions.Settings) *Store {
	return &Store{s, settings.NewView(s, pagePrefix, indexPages), settings.NewView(s, changePrefix, decodeChanges)}
}

func indexPages(values map[string][]byte, previous map[string]*pages) map[string]*pages {
	all := map[string]*pages{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		id, _, _ := strings.Cut(key[len(pagePrefix):], "/")
		if all[id] == nil {
			all[id] = &pages{}
		}
		all[id].keys, all[id].values = append(all[id].keys, key), append(all[id].values, values[key])
	}

	for id, p := range all {
		if old := previous[id]; old != nil && slices.EqualFunc(old.values, p.values, bytes.Equal) && slices.Equal(old.keys, p.keys) {
			all[id] = old // it may be decoded already
		}
	}
	return all
}

func decodeChanges(values map[string][]byte, _ decodedChanges) (d decodedChanges) {
	for key, value := range values {
		c := storedChange{Change: Change{ID: key[len(changePrefix):]}}
		if json.Unmarshal(value, &c) != nil || (c.Version != version && c.Version != editVersion) {
			return decodedChanges{err: errUnreadable(key)}
		}
		d.list = append(d.list, c.Change)
	}

	slices.SortFunc(d.list, func(a, b Change) int { return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.ID, b.ID)) })
	return d
}

// Known returns the corrections as far as this node knows them. It does not wait for the log.
func (s *Store) Known() (Set, error) {
	for { // a correction and its change must be of one version of the settings
		version := s.settings.Version()
		changes, devices := s.changes.Get(), s.pages.Get()
		if s.settings.Version() == version {
			return Set{devices: devices, changes: changes.list}, changes.err
		}
	}
}

// Load returns the corrections, including one that another node has just stored.
func (s *Store) Load(ctx context.Context) (Set, error) {
	if err := s.settings.CatchUpShared(ctx); err != nil {
		return Set{}, fmt.Errorf("cannot find out which readings were corrected: %w", err)
	}
	return s.Known()
}

// transact is [settings.Settings.Transact] with the decoded set.
func (s *Store) transact(ctx context.Context, change func(Set) ([]settings.Entry, error)) error {
	return s.settings.Transact(ctx, func(map[string][]byte) ([]settings.Entry, error) {
		set, err := s.Known()
		if err != nil {
			return nil, err
		}
		return change(set)
	})
}

// Add stores the correction of a change.
func (s *Store) Add(ctx context.Context, c Change, audit device.SettingChange) error {
	return s.transact(ctx, func(set Set) ([]settings.Entry, error) {
		if err := set.checkRoom(c.Device); err != nil {
			return nil, err
		}

		key, page := pageKey(c.Device, 0), List(nil)
		if p := set.devices[c.Device]; p != nil {
			last := len(p.keys) - 1
			number, _ := strconv.Atoi(p.keys[last][strings.LastIndexByte(p.keys[last], '/')+1:])

			key = pageKey(c.Device, number+1)
			if len(p.values[last]) < pageBytes {
				key = p.keys[last]
				page, _ = decodePage(key, p.values[last]) // checkRoom has decoded it
			}
		}

		audit.Setting = key
		return []settings.Entry{changeEntry(c), pageEntry(key, append(page, *c.Correction), &audit), deletions.Edited()}, nil
	})
}

func (s Set) checkRoom(deviceID string) error {
	const remedy = "undo some corrections, or wait until their readings expire"

	list, err := s.Of(deviceID)
	if err != nil {
		return err
	}
	if len(list) >= MaxPerDevice {
		return fmt.Errorf("%w: the device %s has %d corrections, which is the limit; %s", rest.ErrConflict, deviceID, MaxPerDevice, remedy)
	}

	size := 0
	for _, p := range s.devices {
		for _, value := range p.values {
			size += len(value)
		}
	}
	if size >= MaxStoredBytes {
		return fmt.Errorf("%w: the hub's corrections take %d MiB, which is the limit; %s", rest.ErrConflict, MaxStoredBytes>>20, remedy)
	}
	return nil
}

// Find returns a correction with its device. The error wraps [device.ErrNoObject] if no correction has the ID.
func (s Set) Find(id string) (deviceID string, _ *Correction, _ error) {
	for deviceID, p := range s.devices {
		if !slices.ContainsFunc(p.values, func(value []byte) bool { return bytes.Contains(value, []byte(id)) }) {
			continue
		}

		list, err := s.Of(deviceID)
		if err != nil {
			return "", nil, err
		}
		if i := slices.IndexFunc(list, func(c Correction) bool { return c.ID == id }); i >= 0 {
			return deviceID, &list[i], nil
		}
	}
	return "", nil, fmt.Errorf("%w: no correction has the ID %.40q; list the corrections with gemello history corrections", device.ErrNoObject, id)
}

// Undo removes the correction of a change.
func (s *Store) Undo(ctx context.Context, c Change, audit device.SettingChange) error {
	return s.transact(ctx, func(set Set) ([]settings.Entry, error) {
		if _, _, err := set.Find(c.Correction.ID); err != nil {
			return nil, err
		}

		entries, err := set.devices[c.Device].without(func(other Correction) bool { return other.ID == c.Correction.ID })
		if err != nil {
			return nil, err
		}

		audit.Setting = entries[0].Key
		entries[0].Audit = &audit
		return []settings.Entry{changeEntry(c), entries[0], deletions.Edited()}, nil
	})
}

// without returns the entries that remove some corrections.
func (p *pages) without(drops func(Correction) bool) (entries []settings.Entry, _ error) {
	for i, key := range p.keys {
		page, err := decodePage(key, p.values[i])
		if err != nil {
			return nil, err
		}

		if slices.ContainsFunc(page, drops) {
			entries = append(entries, pageEntry(key, slices.DeleteFunc(page, drops), nil))
		}
	}
	return entries, nil
}

// Expire removes the corrections that were made before a time, when the hub has no reading that is as old.
func (s *Store) Expire(ctx context.Context, before int64) error {
	expired := func(set Set) (entries []settings.Entry, _ error) {
		for _, p := range set.devices {
			more, err := p.without(func(c Correction) bool { return c.Time < before })
			if entries = append(entries, more...); err != nil || len(entries) >= maxEntries {
				return entries, err
			}
		}
		return entries, nil
	}

	for {
		set, _ := s.Known() // the transaction reports the error
		if entries, err := expired(set); len(entries) == 0 {
			return err
		}
		if err := s.transact(ctx, expired); err != nil {
			return err
		}
	}
}

func pageKey(deviceID string, number int) string {
	return fmt.Sprintf("%s%s/%08d", pagePrefix, deviceID, number)
}

func pageEntry(key string, list List, audit *device.SettingChange) settings.Entry {
	if len(list) == 0 {
		return settings.Entry{Key: key, Audit: audit}
	}
	return settings.Entry{Key: key, Value: rest.Marshal(storedPage{version, list}), Audit: audit}
}
