package deletions

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
)

const (
	// prefix begins the key of a deletion's setting, and is followed by the device's ID.
	prefix  = device.SettingHistoryDeleted
	version = 1
	// maxDeletions bounds the memory that the deletions take on each node.
	maxDeletions = 100_000
	// maxDropped limits the size of one transaction.
	maxDropped = 5000
)

// ErrTooMany refuses the deletion of a further device.
var ErrTooMany = fmt.Errorf("the hub already hides the past of %d devices, which is the limit; try again when the log's retention has deleted their messages%.0w", maxDeletions, device.ErrBusy)

type stored struct {
	Version int `json:"version"`
	Deletion
}

// Settings is the part of [settings.Settings] that a store uses.
type Settings interface {
	settings.Source
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Store reads and changes the deletions of a hub. It is safe for concurrent use.
type Store struct {
	settings Settings
	view     *settings.View[decoded]
}

type decoded struct {
	set Set
	err error
}

// NewStore returns a store. It does no I/O.
func NewStore(s Settings) *Store {
	return &Store{s, settings.NewView(s, prefix, func(values map[string][]byte, _ decoded) decoded { return decode(values) })}
}

// decode returns an empty set with its error, because a part of the deletions would have a stamp that
// claims to cover the others.
func decode(values map[string][]byte) decoded {
	var all []Deletion
	for key, value := range values {
		id, ok := strings.CutPrefix(key, prefix)
		if !ok {
			continue
		}
		s := stored{Deletion: Deletion{Device: id}}
		if json.Unmarshal(value, &s) != nil || s.Version != version {
			return decoded{err: fmt.Errorf("cannot decode the setting %s; if a newer version of gemello wrote it, upgrade this node", key)}
		}
		all = append(all, s.Deletion)
	}
	return decoded{set: NewSet(all...)}
}

// Known returns the deletions as far as this node knows them. It does not wait for the log.
func (s *Store) Known() (Set, error) {
	d := s.view.Get()
	return d.set, d.err
}

// Load returns the deletions, including one that another node has just stored.
func (s *Store) Load(ctx context.Context) (Set, error) {
	if err := s.settings.CatchUpShared(ctx); err != nil {
		return Set{}, fmt.Errorf("cannot find out whose history was deleted: %w", err)
	}
	return s.Known()
}

// Hide returns the entries that hide the rows of a device up to a time in Unix milliseconds, and all of its imported
// rows. values are the settings. rows has the times of those rows, or is nil if they are not known.
func Hide(values map[string][]byte, id string, through int64, rows *Collector) ([]settings.Entry, error) {
	d := decode(values)
	if d.err != nil {
		return nil, d.err
	}
	if len(d.set.list) >= maxDeletions && !d.set.Has(id) {
		return nil, ErrTooMany
	}

	old := d.set.byDevice[id]
	next := Deletion{Through: max(through, old.Through), Stamp: max(through, d.set.Stamp()+1)}
	if rows != nil {
		limit := maxSpans
		if len(d.set.list) > manyDeletions {
			limit = fewSpans
		}
		if d.set.Has(id) {
			rows.addEarlier(old)
		}
		next.Times = rows.encode(limit)
	}

	value, err := json.Marshal(stored{version, next})
	return []settings.Entry{{Key: prefix + id, Value: value}, Edited()}, err
}

// NoteHidden stores [Deletion.Hidden] for the deletion up to a time, which was stored before now.
func (s *Store) NoteHidden(ctx context.Context, id string, through, now int64) error {
	return s.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		var d stored
		if json.Unmarshal(values[prefix+id], &d) != nil || d.Through != through {
			return nil, nil // another deletion has replaced it
		}

		d.Hidden = now
		value, err := json.Marshal(d)
		return []settings.Entry{{Key: prefix + id, Value: value}}, err
	})
}

// Crowded reports whether the deletions have reached half of their limit.
func (s *Store) Crowded() bool { return len(s.view.Get().set.list) >= maxDeletions/2 }

// Drop removes deletions that no longer hide anything. It keeps the hub's newest deletion, from which
// the next stamp follows, and a deletion that was repeated in the meantime.
func (s *Store) Drop(ctx context.Context, done []Deletion) error {
	return s.settings.Transact(ctx, func(values map[string][]byte) (entries []settings.Entry, _ error) {
		d := decode(values)
		for _, old := range done {
			if d.set.byDevice[old.Device] == old && old.Stamp < d.set.Stamp() && len(entries) < maxDropped {
				entries = append(entries, settings.Entry{Key: prefix + old.Device})
			}
		}
		return entries, d.err
	})
}

// Edited returns the entry that makes all nodes drop their cached query results.
func Edited() settings.Entry {
	return settings.Entry{Key: settings.HistoryEdited, Value: fmt.Appendf(nil, `{"id":%q}`, rand.Text()[:16])}
}
