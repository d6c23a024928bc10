package schemastore

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/schemas"
	"github.com/gemello/gemello/sql/payload"
)

const (
	retryAfter = 2 * time.Second
	// lookAhead is how many records a round searches for further unknown schemas.
	lookAhead = 1000
)

// Source identifies the records that a [Reader] finds schemas for.
type Source struct {
	Registry  string // its URL
	Topic     string
	Partition int32
	Run       uint64 // of the pipelines
}

// A Reader finds the schemas of the records in one partition, for a core that may have to replay them.
// One goroutine uses a Reader.
//
// # Steps
//
//  1. [Reader.Find] looks in the settings for the schema, and for a verdict that covers the record.
//  2. If there is neither, the core waits, and [Reader.Await] starts a round in the background.
//  3. The round reads where the topic's partitions end, and only then asks the registry. A producer registers
//     its schema before it sends a record, so a "not found" holds for all records before those ends. But
//     a replica of the registry can lag, so the ends must be schemas.MaxLag old, unless the ID already has a
//     verdict. Rounds reuse the ends, so a backlog with many unknown IDs waits only once.
//  4. The round stores the schema, or else the verdict with the ends. Then the core tries again.
//
// # Invariant
//
// The answer for a record never changes. A verdict stays after its schema has appeared in the registry,
// and no verdict is stored for a schema that the hub has. The exception is a flood of unknown IDs: beyond
// maxVerdicts, the oldest verdict is dropped, and a replay asks the registry again.
//
// Why not the partition's journal: a backfill reads records far behind the journal's position, and its
// replay would not find the entries. Why a verdict belongs to one run: after the registry was repaired, a
// backfill must be able to read the records that became dead letters.
type Reader struct {
	registries *Registries
	source     Source
	topicID    string // "" before the first round
	known      map[uint32]answer
	last       answer // saves the lookup in known for most records

	waits   bool                   // the last Find had no answer
	round   *round                 // the newest, or nil
	problem atomic.Pointer[string] // why the newest round has failed

	// Only rounds use these fields: the ends for the next verdict, and when they were read.
	pending verdict
	seen    time.Time
}

// answer is what the settings say about one ID.
type answer struct {
	id           uint32
	schema       *payload.Schema // nil: it is not stored
	missingBelow int64
}

// round is an attempt to get an answer. topicID is set when done is closed.
type round struct {
	done    chan struct{}
	topicID string
}

// NewReader returns a reader, without any I/O.
func (r *Registries) NewReader(s Source) *Reader {
	return &Reader{registries: r, source: s, known: map[uint32]answer{}}
}

// Find returns the schema that the record at an offset names, or nil if the registry does not have the
// schema. If ok is false, the answer is not known yet, and the caller must call Await.
func (r *Reader) Find(id uint32, offset int64) (_ *payload.Schema, ok bool) {
	a := &r.last
	if a.id != id {
		*a = r.known[id]
	}
	if a.schema == nil && offset >= a.missingBelow {
		*a = r.consult(id)
	}
	r.waits = a.schema == nil && offset >= a.missingBelow
	if offset < a.missingBelow {
		return nil, true
	}
	return a.schema, !r.waits
}

// consult reads the answer for an ID from the settings.
func (r *Reader) consult(id uint32) answer {
	if r.round != nil {
		select {
		case <-r.round.done:
			r.topicID, r.round = r.round.topicID, nil
		default:
		}
	}
	a, stored := answer{id: id}, r.registries.view.Get().find(r.source.Registry)
	if stored == nil || r.topicID == "" {
		return a
	}
	a.missingBelow = stored.missingBelow(r.topicID, r.source.Run, r.source.Partition, id)
	if it := stored.schemas[id]; it != nil {
		a.schema = it.schema()
	}
	if len(r.known) == maxRemembered {
		clear(r.known)
	}
	r.known[id] = a
	return a
}

// Await returns a channel that is closed when it is worth calling Find again.
func (r *Reader) Await(id uint32, offset int64) <-chan struct{} {
	if r.round != nil {
		return r.round.done
	}
	all, next := r.registries, &round{done: make(chan struct{}), topicID: r.topicID}
	r.round = next
	all.mu.Lock()
	defer all.mu.Unlock()
	if all.closed {
		return next.done // the core is about to stop
	}
	all.working.Go(func() {
		defer close(next.done)
		err := r.resolve(all.ctx, next, id, offset)
		if err != nil && !errors.Is(err, errMayLag) {
			r.problem.Store(new(err.Error()))
		} else {
			r.problem.Store(nil)
		}
		if err != nil {
			all.o.Pause(all.ctx, retryAfter)
		}
	})
	return next.done
}

// Problem returns why the reader cannot get the schema that it waits for, or "".
func (r *Reader) Problem() string {
	if p := r.problem.Load(); p != nil && r.waits { // another reader may have got the schema since the last round
		return *p
	}
	return ""
}

// resolve is the work of a round.
func (r *Reader) resolve(ctx context.Context, round *round, id uint32, offset int64) error {
	all, s := r.registries, r.source
	topic, err := all.o.Log.Topic(ctx, s.Topic)
	if err != nil {
		return err
	}
	round.topicID = hex.EncodeToString(topic.ID[:])
	open := func(id uint32, offset int64) bool {
		stored := all.view.Get().find(s.Registry)
		return stored == nil || stored.schemas[id] == nil && offset >= stored.missingBelow(round.topicID, s.Run, s.Partition, id)
	}
	if !open(id, offset) {
		return nil
	}
	p, err := all.takeTurn(ctx, paceKey{s.Registry, s.Topic})
	if err != nil {
		return err
	}
	defer p.leave()
	// Another partition or node may have got the answer, and the registry may be down by now.
	if err := all.o.Settings.CatchUp(ctx); err != nil || !open(id, offset) {
		return err
	}
	offsets, err := all.o.Log.Offsets(ctx, s.Topic)
	if err != nil {
		return err
	}
	v := &r.pending
	if v.TopicID != round.topicID || offset >= v.Ends[s.Partition] {
		*v, r.seen = verdict{Version: 1, TopicID: round.topicID, Run: s.Run}, all.o.Now()
		for number := range max(topic.Partitions, s.Partition+1) {
			v.Ends = append(v.Ends, offsets[number].High)
		}
	}
	mayLag := all.o.Now().Sub(r.seen).Abs() < schemas.MaxLag
	ids := r.unknownFrom(ctx, id, offset, min(offsets[s.Partition].Stable, v.Ends[s.Partition]), open)
	a, err := all.ask(ctx, p, s.Registry, ids)
	if err != nil {
		return err
	}
	a.missing = slices.DeleteFunc(a.missing, func(id uint32) bool { return mayLag && open(id, 0) })
	if len(a.missing) > 0 {
		p.asked = perRound // each verdict is a change of the settings, so a round has only one
	}
	if err := all.keep(ctx, s.Registry, a, v); err != nil || !open(id, offset) {
		return err
	}
	return errMayLag
}

var errMayLag = errors.New("the registry may still learn of the schema")

var errEnough = errors.New("the round has enough IDs")

// unknownFrom returns an ID, and the other IDs without an answer in the records that follow. Without them, a
// flood of unknown IDs would take one change of the settings for each record.
func (r *Reader) unknownFrom(ctx context.Context, first uint32, offset, end int64, open func(id uint32, offset int64) bool) []uint32 {
	ids := []uint32{first}
	// After an error, later rounds get the remaining IDs.
	_ = r.registries.o.Log.ScanRange(ctx, r.source.Topic, r.source.Partition, offset, min(end, offset+lookAhead), func(rec *eventlog.Record) error {
		if id, framed := payload.SchemaID(rec.Value); framed && !slices.Contains(ids, id) && open(id, rec.Offset) {
			ids = append(ids, id)
		}
		if len(ids) == perRound {
			return errEnough
		}
		return nil
	})
	return ids
}
