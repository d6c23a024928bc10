package past

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// twinCache keeps the twin columns of senders for all workers of a query. When it is full, it keeps what it
// has: every file lists the devices in the same order, so evicting old entries would leave no hits at all.
type twinCache struct {
	o *Options

	mu      sync.Mutex
	senders map[senderKey][]*senderTwin // one for each device that has had the ID
	room    int64                       // in bytes
}

type senderKey struct {
	device.Ref
	frozenAt int64 // see [device.PastTags.FrozenAt]; 0 if the tags follow their dates
}

// senderTwin is what a query needs of one device or module.
type senderTwin struct {
	from, until int64 // see [device.PastTags]
	columns     []windows.Value

	// A replay has no values for $twin in columns. Instead, it has the periods of the tags that those paths read.
	periods            []device.TagPeriod
	created, exactFrom int64
}

func (s *senderTwin) has(recorded int64) bool { return s.from <= recorded && recorded < s.until }

// About the memory of an entry, and of one of its periods, without their texts.
const twinEntryBytes, tagPeriodBytes = 320, 256

// twinReader finds twin columns for one worker.
type twinReader struct {
	cache *twinCache
	paths [][]string

	key  senderKey // of the previous record, which is usually that of the next record too
	last *senderTwin
}

// find returns the twin of a sender, whose texts may be reused afterwards, for a reading that was recorded at a time.
func (t *twinReader) find(ctx context.Context, key senderKey, recorded int64) (*senderTwin, error) {
	if t.last != nil && key == t.key && t.last.has(recorded) {
		return t.last, nil
	}

	c := t.cache
	key.Ref = device.Ref{Device: strings.Clone(key.Device), Module: strings.Clone(key.Module)}
	t.key, t.last = key, nil

	c.mu.Lock()
	known := c.senders[key]
	c.mu.Unlock()

	if i := slices.IndexFunc(known, func(s *senderTwin) bool { return s.has(recorded) }); i >= 0 {
		t.last = known[i]
		return t.last, nil
	}

	found, err := t.load(ctx, key, recorded)
	if err != nil {
		return nil, fmt.Errorf("cannot read the twin of the device %s: %w", key.Device, err)
	}
	t.last = found

	c.mu.Lock()
	defer c.mu.Unlock()
	if size := found.size() + int64(len(key.Device)+len(key.Module)); size <= c.room {
		c.senders[key], c.room = append(c.senders[key], found), c.room-size
	}
	return found, nil
}

func (t *twinReader) load(ctx context.Context, key senderKey, recorded int64) (*senderTwin, error) {
	o := t.cache.o
	s := &senderTwin{from: math.MinInt64, until: math.MaxInt64, columns: make([]windows.Value, len(t.paths))}

	if slices.ContainsFunc(t.paths, isUndated) && o.replay == nil {
		present, err := loadTwin(ctx, o.Twin, key.Ref)
		if err != nil {
			return nil, err
		}
		setUndated(s.columns, present, t.paths)
	}

	names, readsTags := tagNames(t.paths)
	needsPeriods := readsTags && o.replay != nil
	if !needsPeriods && !slices.ContainsFunc(t.paths, twinpath.IsDated) {
		return s, nil
	}

	load := o.Tags
	if load == nil {
		load = o.Twin
	}
	twin, err := loadTwin(ctx, load, key.Ref)
	if twin == nil {
		return s, err
	}

	tags := twin.PastTags(recorded)
	if key.frozenAt != 0 {
		tags = tags.FrozenAt(key.frozenAt)
	}

	s.from, s.until, s.created, s.exactFrom = tags.From, tags.Until, tags.Created, tags.ExactFrom
	for i, path := range t.paths {
		if twinpath.IsDated(path) {
			s.columns[i] = twinpath.Timeline(tags, path)
		}
	}
	if needsPeriods {
		s.periods = tags.Periods(names)
	}
	return s, nil
}

// loadTwin returns nil if the sender has no twin. load may be nil.
func loadTwin(ctx context.Context, load func(context.Context, device.Ref) ([]byte, error), sender device.Ref) (*device.Twin, error) {
	if load == nil {
		return nil, nil
	}

	encoded, err := load(ctx, sender)
	if err != nil {
		return nil, err
	}
	return decodeTwin(encoded)
}

func decodeTwin(encoded []byte) (*device.Twin, error) {
	if len(encoded) == 0 {
		return nil, nil
	}

	twin := new(device.Twin)
	if err := twin.UnmarshalBinary(encoded); err != nil {
		return nil, err
	}
	return twin, nil
}

func isUndated(path []string) bool { return !twinpath.IsDated(path) }

// setUndated sets the columns of $twin, and leaves those of $tags.
func setUndated(columns []windows.Value, twin *device.Twin, paths [][]string) {
	for i, path := range paths {
		if isUndated(path) {
			values, _ := twinpath.Values(twin, paths[i:i+1])
			columns[i] = values[0]
		}
	}
}

// tagNames returns the tags that the paths of $twin read, or nil for all tags, and whether they read any.
func tagNames(paths [][]string) (names []string, readsTags bool) {
	for _, path := range paths {
		switch {
		case len(path) == 0, len(path) == 1 && path[0] == "tags":
			return nil, true
		case path[0] == "tags":
			names = append(names, path[1])
		}
	}
	return names, names != nil
}

func (s *senderTwin) size() int64 {
	size := int64(twinEntryBytes + tagPeriodBytes*len(s.periods))
	for i := range s.columns {
		if v := &s.columns[i]; v.Kind() < windows.Record {
			size += int64(32 + sql.SizeOf(v))
		} else {
			size += int64(32 * sql.SizeOf(v)) // a member takes far more than its text
		}
	}
	return size
}

// twinInPart implements vectors.Page.TwinOf.
func (w *worker) twinInPart(id string, path []string) (_ windows.Value, isUniform bool, _ error) {
	twins := w.source.twins
	if twins == nil {
		return windows.Value{}, true, nil
	}

	first, last := w.firstRecorded, w.lastRecorded
	sender, err := twins.find(w.run.ctx, senderKey{Ref: device.Ref{Device: id}}, last)
	if err != nil {
		return windows.Value{}, false, err
	}

	// Otherwise, some rows may be those of an earlier device with this ID.
	isUniform = sender.has(first)
	at := slices.IndexFunc(twins.paths, func(other []string) bool { return slices.Equal(other, path) })
	if at < 0 {
		return windows.Value{}, false, nil
	}
	return sender.columns[at], isUniform, nil
}
