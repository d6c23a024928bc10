package settings

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/pipeline"
)

// Keys of the settings topic. A value is JSON, a tombstone deletes.
const (
	Hub      = "hub"       // {"id": random}
	Pipeline = "pipeline/" // + name: pipeline.Definition
	// Configuration is followed by the configuration's id.
	Configuration = "configuration/"
)

// ErrForeignHub: the log belongs to another hub.
var ErrForeignHub = errors.New("the log belongs to another hub")

// Settings is this node's copy of the settings topic, applied in its order. Its methods are
// safe for concurrent use.
type Settings struct {
	// Set by Open.
	log      *eventlog.Log
	topic    string
	Changed  chan struct{} // holds one token after a change
	changing chan struct{} // holds one token while a transaction of this node is under way
	catchUp  *sharedCall
	// Audit appends audit records of changes and returns when they are durable. It is set
	// before the first change that has one.
	Audit func(context.Context, ...device.SettingChange) error
	// takeTurn waits after an attempt of Transact that failed, see pauseBetween.
	takeTurn func(ctx context.Context, attempt int) bool

	mu          sync.Mutex        // guards the following; nothing is called while it is held
	values      map[string][]byte // without the assignments
	assignments assignments
	// written has the version of the newest record of each key, see Written.
	written map[string]uint64
	// changedAt has the timestamp of the record that gave each key its value.
	changedAt map[string]time.Time
	// version is the offset of the newest record applied, plus one, and so the same on all
	// nodes that have applied it. What isPassing does not count.
	version  uint64
	changed  chan struct{} // closed and renewed when version grows
	position int64         // next to read; control records and gaps count
	moved    chan struct{} // closed and renewed when position grows
	parsed   parsedPipelines
	courses  parsedCourses
	own      string // id of the transaction of this node that is under way
	ownCame  bool   // it was read
}

// Open reads what is committed of the topic.
func Open(ctx context.Context, log *eventlog.Log, topic string) (*Settings, error) {
	s := &Settings{
		log: log, topic: topic, Changed: make(chan struct{}, 1), changing: make(chan struct{}, 1),
		values: map[string][]byte{}, written: map[string]uint64{}, changedAt: map[string]time.Time{},
		changed: make(chan struct{}), moved: make(chan struct{}),
		assignments: assignments{values: map[string][]byte{}},
		takeTurn:    pauseBetween,
	}
	s.catchUp = newSharedCall(s.CatchUp)
	o, err := log.Offsets(ctx, topic)
	if err != nil {
		return nil, err
	}
	// All that was committed lies below the last stable offset: writers take turns, see
	// Transact. Beyond it may be what a dead one has left open.
	s.position = o[0].Start
	if err := s.read(ctx, o[0].Stable); err != nil {
		return nil, err
	}
	return s, nil
}

// read applies what there is up to an offset.
func (s *Settings) read(ctx context.Context, to int64) error {
	s.mu.Lock()
	from := s.position
	s.mu.Unlock()
	var records []*eventlog.Record
	err := s.log.ReadRange(ctx, s.topic, 0, from, to, func(r *eventlog.Record) error {
		records = append(records, r)
		return nil
	})
	if err != nil {
		return fmt.Errorf("cannot read the hub settings: %w", err)
	}
	s.apply(records, to)
	return nil
}

// apply applies records, of which it may know some, and moves to the position after them.
// Whoever calls it has read all that lies before them.
func (s *Settings) apply(records []*eventlog.Record, next int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if next <= s.position {
		return
	}
	changed := false
	for _, r := range records {
		if r.Offset < s.position {
			continue
		}
		values := s.valuesOf(string(r.Key))
		if isAssignment(string(r.Key)) {
			s.assignments.noteChange(string(r.Key), uint64(r.Offset)+1)
		}
		if r.Value == nil {
			delete(values, string(r.Key))
			delete(s.written, string(r.Key))
			delete(s.changedAt, string(r.Key))
		} else {
			if !slices.Equal(values[string(r.Key)], r.Value) {
				s.changedAt[string(r.Key)] = r.Timestamp
			}
			values[string(r.Key)] = slices.Clone(r.Value)
			s.written[string(r.Key)] = uint64(r.Offset) + 1
		}
		s.ownCame = s.ownCame || s.own != "" && transactionOf(r) == s.own
		if !isPassing(string(r.Key)) {
			s.version, changed = uint64(r.Offset)+1, true
		}
	}
	s.position = next
	close(s.moved)
	s.moved = make(chan struct{})
	if !changed {
		return
	}
	close(s.changed)
	s.changed = make(chan struct{})
	select {
	case s.Changed <- struct{}{}:
	default:
	}
}

// Follow applies what this and other nodes write, until ctx ends.
func (s *Settings) Follow(ctx context.Context, reader *eventlog.Reader) error {
	s.mu.Lock()
	from := s.position
	s.mu.Unlock()
	reader.Assign(s.topic, 0, from)
	for {
		batches, err := reader.Poll(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			// The log can't be reached for now.
			if !pause.For(ctx, 200*time.Millisecond) {
				return nil
			}
		}
		for _, b := range batches {
			if b.Err != nil {
				return fmt.Errorf("cannot watch the hub settings for changes: %w", b.Err)
			}
			s.apply(b.Records, b.Next)
		}
	}
}

// Get returns the value of a setting, nil when there is none. It must not be changed.
func (s *Settings) Get(key string) []byte {
	v, _ := s.Versioned(key)
	return v
}

// Has reports whether a setting exists.
func (s *Settings) Has(key string) bool { return s.Get(key) != nil }

// Version returns the version of this node's copy of the settings.
func (s *Settings) Version() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.version
}

// Versioned returns the value of a setting and the version of the settings that has it.
func (s *Settings) Versioned(key string) (value []byte, version uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.valuesOf(key)[key], s.version
}

// Written returns the version in which a setting was written last, if only with the value
// that it had; 0 when there is none.
func (s *Settings) Written(key string) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.written[key]
}

// ChangedAt returns when a setting got its value, by the log's clock, or the zero time if there is
// no such setting.
func (s *Settings) ChangedAt(key string) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changedAt[key]
}

// Snapshot copies the settings as they are at one version, without the members of the
// moment, what is true of this log alone, and the assignments of sensors.
func (s *Settings) Snapshot() map[string][]byte { return withoutTheLog(s.all()) }

// Backup is [Settings.Snapshot] with the assignments of sensors.
func (s *Settings) Backup() map[string][]byte {
	s.mu.Lock()
	all := maps.Clone(s.values)
	maps.Copy(all, s.assignments.values)
	s.mu.Unlock()
	return withoutTheLog(all)
}

func withoutTheLog(values map[string][]byte) map[string][]byte {
	maps.DeleteFunc(values, func(key string, _ []byte) bool { return OfTheLog(key) })
	return values
}

func (s *Settings) all() map[string][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return maps.Clone(s.values)
}

// parsedPipelines are the definitions of a version. Nodes look at them every few seconds, and
// there can be thousands.
type parsedPipelines struct {
	list    []pipeline.Definition
	version uint64 // plus one; 0: there is none
}

// Pipelines returns the definitions by name and the version they are of.
func (s *Settings) Pipelines() ([]pipeline.Definition, uint64, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.parsed.version == s.version+1 {
		return slices.Clone(s.parsed.list), s.version, nil
	}
	var list []pipeline.Definition
	for _, k := range slices.Sorted(maps.Keys(s.values)) {
		if !strings.HasPrefix(k, Pipeline) {
			continue
		}
		var d pipeline.Definition
		if err := json.Unmarshal(s.values[k], &d); err != nil {
			return nil, 0, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", k, err)
		}
		s.fillStandIn(&d)
		list = append(list, d)
	}
	s.parsed = parsedPipelines{list, s.version + 1}
	return slices.Clone(list), s.version, nil
}

// Configurations returns those of the settings by id.
func (s *Settings) Configurations() (map[string]device.Configuration, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[string]device.Configuration{}
	for k, v := range s.values {
		id, ok := strings.CutPrefix(k, Configuration)
		if !ok {
			continue
		}
		var c device.Configuration
		if err := json.Unmarshal(v, &c); err != nil {
			return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", k, err)
		}
		all[id] = c
	}
	return all, nil
}
