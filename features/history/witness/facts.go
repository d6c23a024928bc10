package witness

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/history"
)

const (
	// prefix begins the key of a setting, and is followed by the source's name.
	prefix  = "source-facts/"
	version = 1
)

// Facts is what the hub has noted about a source. Times are Unix milliseconds.
type Facts struct {
	Version int    `json:"version"`
	TopicID string `json:"topicId,omitempty"`
	// Replaced is when the hub noticed that the topic had replaced an earlier topic, or 0.
	Replaced int64  `json:"replaced,omitempty"`
	Rests    []Rest `json:"rests,omitempty"` // oldest first within a partition
	// Imported has the times of all readings that were ever imported.
	Imported history.Period `json:"imported,omitzero"`
	// Forgotten is the time up to which the histories of devices were deleted whose IDs are no longer known.
	Forgotten int64 `json:"forgotten,omitempty"`
	// Rewritten has the old and new times of all readings that were ever replaced, and Unannounced has those
	// whose repairs may not have been started.
	Rewritten   history.Period `json:"rewritten,omitzero"`
	Unannounced history.Period `json:"unannounced,omitzero"`
	// Kept is only in the facts of a result topic.
	Kept Kept `json:"kept,omitzero"`
}

// Rest says that all records of a partition before the offset End had arrived by the time Since.
type Rest struct {
	Partition int32 `json:"partition"`
	End       int64 `json:"end"`
	Since     int64 `json:"since"`
}

// ArrivedBy returns a time by which all records before an offset had arrived, and false if none is known.
func (f *Facts) ArrivedBy(topicID string, partition int32, offset int64) (int64, bool) {
	i := slices.IndexFunc(f.Rests, func(r Rest) bool { return r.Partition == partition && r.End >= offset })
	if i < 0 || topicID != f.TopicID {
		return 0, false
	}
	return f.Rests[i].Since, true
}

// ReplacedBy returns a time by which the topic with an ID had replaced an earlier topic, or 0 if no earlier
// topic is known.
func (f *Facts) ReplacedBy(topicID string, now int64) int64 {
	if f.TopicID != "" && f.TopicID != topicID {
		return now
	}
	return f.Replaced
}

// Store reads and changes the facts of a hub's sources. It is safe for concurrent use.
type Store struct{ Settings *settings.Settings }

func decode(source string, value []byte) (Facts, error) {
	f := Facts{Version: version}
	if value != nil && (json.Unmarshal(value, &f) != nil || f.Version != version) {
		return Facts{}, fmt.Errorf("cannot decode the setting %s; if a newer version of gemello wrote it, upgrade this node", prefix+source)
	}
	return f, nil
}

// Load returns the facts of a source, including those that another node has just stored.
func (s Store) Load(ctx context.Context, source string) (Facts, error) {
	if err := s.Settings.CatchUpShared(ctx); err != nil {
		return Facts{}, err
	}
	return s.Known(source)
}

// Known returns the facts of a source without waiting for the log.
func (s Store) Known(source string) (Facts, error) {
	return decode(source, s.Settings.Get(prefix+source))
}

// Change edits the facts of a source. It may call edit several times, and writes nothing if nothing changes.
func (s Store) Change(ctx context.Context, source string, edit func(*Facts)) error {
	key := prefix + source
	change := func(old []byte) ([]settings.Entry, error) {
		f, err := decode(source, old)
		if err != nil {
			return nil, err
		}
		before, _ := json.Marshal(f) // numbers and strings always encode
		edit(&f)
		after, _ := json.Marshal(f)
		if bytes.Equal(before, after) {
			return nil, nil
		}
		return []settings.Entry{{Key: key, Value: after}}, nil
	}
	if entries, err := change(s.Settings.Get(key)); entries == nil {
		return err
	}
	return s.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) { return change(values[key]) })
}

// keepOnly removes the facts of all topics that are not among some sources.
func (s Store) keepOnly(ctx context.Context, sources []string) error {
	stored, _ := s.Settings.WithPrefix(prefix)
	var unused []settings.Entry
	for key := range stored {
		if source := strings.TrimPrefix(key, prefix); source != history.Devices && !slices.Contains(sources, source) {
			unused = append(unused, settings.Entry{Key: key})
		}
	}
	if unused == nil {
		return nil
	}
	return s.Settings.Put(ctx, unused...)
}

// ChangedAt returns when the facts of a source were last written.
func (s Store) ChangedAt(source string) time.Time { return s.Settings.ChangedAt(prefix + source) }
