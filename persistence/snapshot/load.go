package snapshot

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

// Source is the partition that has the pieces of a snapshot.
type Source struct {
	Log       *eventlog.Log
	Topic     string
	Partition int32
}

// Target is the part of a store that a snapshot replaces.
type Target struct {
	Store  *store.Store
	Ranges []Range
	// Mark is a key within the ranges that no snapshot has. Load writes the mark together with its
	// first change. The store's owner deletes the mark when it saves the ranges again.
	Mark []byte
}

// Limits of what Load collects in memory.
const (
	batchBytes = 8 << 20
	batchKeys  = 64 << 10
)

// Load replaces the target's keys with those of a snapshot, unless the target has that snapshot already.
// After an error, the target may hold a part of the snapshot.
func Load(ctx context.Context, from Source, s recovery.Snapshot, to Target) error {
	finished := Key(s.ID, s.Pieces)
	if mark, err := to.Store.Get(to.Mark); err != nil || bytes.Equal(mark, finished) {
		return err
	}
	l := loader{target: to}
	for _, r := range to.Ranges {
		l.batch.DeleteRange(r.Lo, r.Hi)
	}
	l.batch.Set(to.Mark, Key(s.ID, 0))
	if err := from.read(ctx, s, l.addPiece); err != nil {
		return err
	}
	if len(l.pending) > 0 {
		return fmt.Errorf("%w: its last entry is cut off", ErrDamaged)
	}
	l.batch.Set(to.Mark, finished)
	return to.Store.Import(&l.batch)
}

// Check reads a snapshot without keeping it.
func Check(ctx context.Context, from Source, s recovery.Snapshot) error {
	return from.read(ctx, s, func([]byte) error { return nil })
}

// read calls visit with the content of each piece.
func (from Source) read(ctx context.Context, s recovery.Snapshot, visit func(content []byte) error) error {
	var next int64
	topic, err := from.Log.Topic(ctx, from.Topic)
	if err == nil {
		err = from.Log.SkimRange(ctx, topic, from.Partition, s.First, s.End, func(r *eventlog.Record) error {
			if !bytes.Equal(r.Key, Key(s.ID, next)) {
				return nil // cores share the partition
			}
			content, err := decodePiece(r.Key, r.Value)
			if err != nil {
				return err
			}
			next++
			return visit(content)
		})
	}
	switch {
	case eventlog.Unreadable(err):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	case err == nil && next != s.Pieces:
		return fmt.Errorf("%w: topic %s lacks the piece %s", ErrDamaged, from.Topic, Key(s.ID, next))
	}
	return err
}

type loader struct {
	target  Target
	pending []byte // the beginning of an entry that the next piece continues
	batch   store.Batch
}

func (l *loader) addPiece(content []byte) error {
	if err := l.addContent(content); err != nil {
		return err
	}
	if l.batch.Bytes() < batchBytes && l.batch.Len() < batchKeys {
		return nil
	}
	defer l.batch.Reset()
	return l.target.Store.Import(&l.batch)
}

func (l *loader) addContent(content []byte) error {
	l.pending = append(l.pending, content...)
	for rest := l.pending; ; {
		key, after, _ := cutField(rest)
		value, after, whole := cutField(after)
		if !whole {
			l.pending = append(l.pending[:0], rest...)
			return nil
		}
		holdsKey := func(r Range) bool { return bytes.Compare(r.Lo, key) <= 0 && bytes.Compare(key, r.Hi) < 0 }
		if !slices.ContainsFunc(l.target.Ranges, holdsKey) {
			return fmt.Errorf("%w: it holds the state of another pipeline", ErrDamaged)
		}
		l.batch.Set(key, value)
		rest = after
	}
}
