package references

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
)

// origin is a topic, and the registry with the schemas of its records, if there is one.
type origin struct {
	topic, registry string
}

// ErrSchema is wrapped by the error of a topic that cannot be read further until its registry responds.
var ErrSchema = errors.New("a record needs a schema")

// snapshot has the newest row of each key of a topic, as far as the topic has been read.
type snapshot struct {
	origin
	id    [16]byte
	next  map[int32]int64 // by partition
	rows  map[string]pipeline.Rows
	bytes int
	newestWindows

	skipped     int    // records that are no row
	lastSkipped string // the place of the last one, and why
}

const (
	// maxSnapshotBytes bounds a snapshot while it is read. It is above the limit of a version, because
	// later records may delete rows.
	maxSnapshotBytes = 3 * pipeline.MaxReferenceBytes
	rowOverhead      = 48 // bytes of memory beside key and row
)

// ReadTopic returns the newest row of each key of a topic, in the order of the keys. The error wraps
// [eventlog.ErrNoTopic] if there is no such topic, and [pipeline.ErrReferenceSize] if it is too large.
func (s *Store) ReadTopic(ctx context.Context, topic, registry string) (pipeline.Rows, error) {
	t := &snapshot{origin: origin{topic, registry}}
	if _, err := t.read(ctx, s.o.Log, s.rowReader(ctx, t.origin, func() bool { return false })); err != nil {
		return "", err
	}
	return t.sorted()
}

// read reads the committed records that have come since the last call, and reports whether there were any.
func (t *snapshot) read(ctx context.Context, log *eventlog.Log, rowOf rowReader) (changed bool, err error) {
	changed, err = t.readOn(ctx, log, rowOf)

	// The snapshot does not keep earlier windows, so it must look for the one that takes a withdrawn row's place.
	for err == nil && t.lostRow {
		t.rewind()
		changed = true
		_, err = t.readOn(ctx, log, rowOf)
	}
	return changed, err
}

// readOn reads up to the present end of the topic. A topic that was made again is read from its start.
func (t *snapshot) readOn(ctx context.Context, log *eventlog.Log, rowOf rowReader) (changed bool, err error) {
	info, err := log.Topic(ctx, t.topic)
	if err != nil {
		return false, err
	}
	ends, err := log.Stable(ctx, t.topic)
	if err != nil {
		return false, err
	}
	again := t.rows == nil || info.ID != t.id
	for p, next := range t.next {
		again = again || next > ends[p]
	}
	if changed = again; again {
		*t = snapshot{origin: t.origin, id: info.ID, next: map[int32]int64{}, rows: map[string]pipeline.Rows{}}
	}
	var ranges map[int32]eventlog.Range
	for p := range info.Partitions {
		if t.next[p] >= ends[p] {
			continue
		}
		if ranges == nil {
			if ranges, err = log.Offsets(ctx, t.topic); err != nil {
				return changed, err
			}
		}
		err := log.ScanRange(ctx, t.topic, p, max(t.next[p], ranges[p].Start), ends[p], func(r *eventlog.Record) error {
			row, err := rowOf(r.Value)
			if errors.Is(err, ErrSchema) {
				return err
			}
			changed, t.next[p] = true, r.Offset+1
			return t.apply(p, r, row, err)
		})
		if err != nil {
			return changed, fmt.Errorf("cannot read the topic %s: %w", t.topic, err)
		}
		t.next[p] = ends[p]
	}
	return changed, nil
}

// rowReader returns the JSON of a record's value, which is valid until the next call.
type rowReader func(value []byte) ([]byte, error)

// rowReader returns the reader for a topic. Reference data has no format setting, so each record is read as
// its schema says. waits reports whether to ask again for a schema that the registry lacks.
func (s *Store) rowReader(ctx context.Context, from origin, waits func() bool) rowReader {
	if from.registry == "" {
		return func(value []byte) ([]byte, error) { return value, nil }
	}
	format := payload.AnyRegistered(s.o.Schemas(ctx, from.registry))
	var decoder payload.Decoder
	return func(value []byte) ([]byte, error) {
		if _, framed := payload.SchemaID(value); !framed {
			return value, nil
		}
		decoder.Reset(value)
		switch batch, fault := decoder.Decode(&format); {
		case fault != nil && (fault.Unavailable || (fault.NoSchema && waits())):
			return nil, fmt.Errorf("%w: %s", ErrSchema, fault.Detail)
		case fault != nil:
			return nil, fault
		case batch.Several:
			return nil, errors.New("the record is not one object")
		default:
			return batch.Events[0].JSON, nil
		}
	}
}

// apply takes one record, with its JSON or the reason why it has none. A record that is no row leaves its
// key as it was.
func (t *snapshot) apply(p int32, r *eventlog.Record, row []byte, err error) error {
	var b pipeline.RowsBuilder
	if len(r.Key) == 0 {
		err = errors.New("the record has no key, so it cannot be used as a row of reference data")
	} else if _, framed := payload.SchemaID(row); framed {
		err = errors.New("the record seems to name a schema; set the registry of the reference")
	} else if err == nil && len(r.Value) > 0 {
		err = b.Add(row)
	}
	if err != nil {
		t.skipped++
		t.lastSkipped = fmt.Sprintf("partition %d, offset %d: %v", p, r.Offset, err)
		return nil
	}
	key := string(r.Key)
	if _, framed := payload.SchemaID(r.Key); framed && t.registry != "" {
		key = key[payload.FrameBytes:] // the row stays the same when its key gets a new schema
	}

	if t.takes(key, r) {
		t.replace(key, b.Rows())
	}
	if t.bytes+t.labelBytes() > maxSnapshotBytes {
		t.rows = nil
		return fmt.Errorf("%w of %d MiB as JSON; delete keys from the topic", pipeline.ErrReferenceSize, pipeline.MaxReferenceBytes>>20)
	}
	return nil
}

// replace gives a key a row, or deletes the key if the row is empty.
func (t *snapshot) replace(key string, row pipeline.Rows) {
	if old, found := t.rows[key]; found {
		t.bytes -= len(key) + len(old) + rowOverhead
		delete(t.rows, key)
	}

	if row != "" {
		t.rows[key] = pipeline.Rows(strings.Clone(string(row))) // without the builder's spare room
		t.bytes += len(key) + len(row) + rowOverhead
	}
}

// rewind forgets what has been read, apart from the withdrawals.
func (t *snapshot) rewind() {
	*t = snapshot{
		origin: t.origin, id: t.id, next: map[int32]int64{}, rows: map[string]pipeline.Rows{},
		newestWindows: newestWindows{withdrawn: t.withdrawn},
	}
}

// sorted returns the rows in the order of their keys, which does not depend on compaction.
func (t *snapshot) sorted() (pipeline.Rows, error) {
	var b pipeline.RowsBuilder
	for _, key := range slices.Sorted(maps.Keys(t.rows)) {
		if err := b.Add([]byte(t.rows[key])); err != nil {
			return "", fmt.Errorf("cannot load reference data from the topic %s: %w", t.topic, err)
		}
	}
	return b.Rows(), nil
}

// problem describes the records that were skipped, or returns "".
func (t *snapshot) problem() string {
	if t.skipped == 0 {
		return ""
	}
	return fmt.Sprintf("the topic %s has records that are ignored (%d so far); the last one is in %s", t.topic, t.skipped, t.lastSkipped)
}
