package host

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
	"github.com/gemello/gemello/persistence/store"
)

// dropOutdatedStore replaces the store of a devices core if retention has deleted input that the store
// lacks. A node has such a store when it gets a partition back long after it has crashed, or has handed the
// partition over. A replay from that store would fail forever, although the state topic has the state as
// of the checkpoint.
func (t *term) dropOutdatedStore(ctx context.Context, r *Restoring) error {
	if !r.Usable || r.Applied.Offset >= r.Checkpoint.Offset {
		return nil
	}
	offsets, err := t.group.Log.PartitionOffsets(ctx, t.Source, t.Partition)
	if err != nil {
		return err
	}
	start := offsets.Start
	if start <= r.Applied.Offset {
		return nil
	}
	t.logger.Info("the local state store is older than the oldest record in the log; moving it aside and rebuilding it from the log",
		"topic", t.Source, "partition", t.Partition, "store_at", r.Applied.Offset, "log_starts_at", start)
	r.Usable = false
	return t.replaceStore(r)
}

// findInput looks at what the log still holds of the input of a pipelines core. Each pipeline deals with
// deleted records that it has read before. Three cases concern the whole core:
//
//   - The topic was deleted and made again. It is another one with the same name, and none of its
//     records was read: the core begins anew with the first.
//   - Records were deleted that the core has not read. Nothing is skipped without a word: the core stops
//     with that cause until all of its pipelines are applied again (see skipDeleted).
//   - The log was set back. The core stops likewise, and then begins anew.
//
// To take the position for a sign instead of the topic's id would skip the first records of a new
// topic that is already longer than the old one was.
func (t *term) findInput(ctx context.Context, r *Restoring, journalStart int64) error {
	topic, err := t.group.Log.Topic(ctx, t.Source)
	if err != nil {
		return err
	}
	t.sourceID, r.SourceID = topic.ID, topic.ID
	c := r.Checkpoint
	if c == nil {
		return nil
	}
	if !anotherTopic(topic.ID, sourceOf(c)) {
		if err := t.checkStore(r); err != nil {
			return err
		}
		offsets, err := t.group.Log.PartitionOffsets(ctx, t.Source, t.Partition)
		if err != nil {
			return err
		}
		if (c.Offset < offsets.Start || c.Offset > offsets.High) && !t.Hooks.Reapplied(c) {
			return inputMissing(t.Source, t.Partition, c.Offset, offsets)
		}
		if c.Offset <= offsets.High {
			return t.describeInput(ctx, r, offsets, journalStart)
		}
	}
	t.logger.Warn("unread input was deleted from the topic; processing restarts with the records that remain", "topic", t.Source, "partition", t.Partition, "was_at", c.Offset)
	// The journal so far is about offsets that mean nothing now.
	t.marks = []journalMark{{-1, t.journalNext}}
	t.rewind.Store(-1)
	r.Checkpoint, r.Usable, t.latest = nil, false, nil
	if _, has := t.store.Applied(); has {
		return t.replaceStore(r)
	}
	return nil
}

// sourceOf is the id of the topic that a checkpoint is about, zeros if it does not say.
func sourceOf(c *recovery.Checkpoint) [16]byte { return [16]byte(c.PlanHash[:]) }

// anotherTopic reports whether two ids of topics with the same name say that one was made after
// the other was deleted. Zeros say nothing.
func anotherTopic(a, b [16]byte) bool {
	none := [16]byte{}
	return a != b && a != none && b != none
}

// checkStore replaces a store that holds what became of the earlier topic. This process had the
// core then, and another one when the topic was made again.
func (t *term) checkStore(r *Restoring) error {
	if !r.Usable {
		return nil
	}
	saved, err := recovery.DecodeCheckpoint(r.Applied.Extra)
	if err != nil {
		return err
	}
	if !anotherTopic(sourceOf(saved), sourceOf(r.Checkpoint)) {
		return nil
	}
	r.Usable = false
	return t.replaceStore(r)
}

// inputMissing explains why a partition lacks the offset next. Retention
// never moves the end of a partition back.
func inputMissing(topic string, partition int32, next int64, there eventlog.Range) error {
	if next <= there.High {
		return inputDeleted(topic, partition, next, there)
	}
	return fmt.Errorf("cannot continue processing at offset %d because the log was set back, and %s/%d ends at offset %d; "+
		`apply all pipelines that read the topic with --restart --from and a time before the loss, as "The log was set back" in the manual explains: %w`,
		next, topic, partition, there.High, eventlog.ErrOffsetOutOfRange)
}

func inputReplaced(topic string) error {
	return fmt.Errorf("cannot continue reading topic %s because the topic was deleted and created again: %w", topic, eventlog.ErrNoTopic)
}

func inputDeleted(topic string, partition int32, from int64, there eventlog.Range) error {
	return fmt.Errorf("cannot continue processing at offset %d because the input record was deleted, and %s/%d now has only offsets %d to %d; "+
		`raise the topic's retention, then apply all pipelines that read it again with "gemello pipeline apply" to continue with the remaining records: %w`,
		from, topic, partition, there.Start, there.High, eventlog.ErrOffsetOutOfRange)
}

// replaceStore sets the store aside and goes on with an empty one.
func (t *term) replaceStore(r *Restoring) error {
	if err := t.store.Quarantine(); err != nil {
		return err
	}
	var err error
	if t.store, err = t.openStore(); err != nil {
		return err
	}
	r.Store, r.Applied = t.store, store.Applied{}
	return nil
}
