package host

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
)

// gapEvery is after how many records without a number the host records a gap. A reader that looks
// for an event reads about this many records, and those of one commit, at each end of a gap.
const gapEvery = 2048

// Timeouts of the requests before and after a commit.
const (
	numberingTimeout = 10 * time.Second
	gapTimeout       = 500 * time.Millisecond // must not delay a heartbeat until other nodes take over
)

// eventNumbers gives sequence numbers to the records that a devices core writes to the events topic
// (see [eventlog.Numbering]).
//
// # Steps
//
//  1. A term takes the numbering from the newest checkpoint, which it reads after the fence.
//  2. Before the term first writes to the topic, prepareNumbers checks the numbering against the
//     partition, or begins one.
//  3. A commit numbers its rows in order, and stores the next number in its own checkpoint.
//  4. After a commit, noteGap records long ranges without numbers for the next checkpoint.
//
// A number is therefore used if and only if its commit took effect, so numbers neither repeat nor
// skip after an abort, a crash or a change of owner. The core could not count by itself: it does
// not route the input that it replays, and its store may be lost.
//
// Each commit has its own copy, which only the committing goroutine changes. The term takes the
// copy back if the commit succeeds.
type eventNumbers struct {
	numbering *eventlog.Numbering // nil: it has not begun
	prepared  bool                // in this term
}

// prepareNumbers makes the commit's numbering ready for its rows.
func (t *term) prepareNumbers(ctx context.Context, c *commit) error {
	n := &c.numbers
	if t.Kind != KindDevices || !c.effects.Writes(t.group.Topics.Events) {
		return nil
	}
	if !n.prepared {
		numbering, err := t.fittingNumbering(ctx, n.numbering)
		if err != nil {
			return fmt.Errorf("cannot determine the next Event Hubs sequence number of partition %d in topic %s: %w", t.Partition, t.group.Topics.Events, err)
		}
		n.numbering, n.prepared = numbering, true
	}
	own := *n.numbering // earlier checkpoints share the original
	n.numbering = &own
	return nil
}

// fittingNumbering returns the given numbering if it describes the partition, and otherwise a new
// numbering that continues after the partition's last record.
func (t *term) fittingNumbering(ctx context.Context, n *eventlog.Numbering) (*eventlog.Numbering, error) {
	ctx, cancel := context.WithTimeout(ctx, numberingTimeout)
	defer cancel()
	log, topic := t.group.Log, t.group.Topics.Events
	r, err := log.PartitionOffsets(ctx, topic, t.Partition)
	if err != nil {
		return nil, err
	}
	if n != nil {
		if n.Fits(r) {
			return n, nil
		}
		t.logger.Warn("the events topic has lost records or was created again; its sequence numbers restart with its offsets, "+
			"so delete the checkpoints of Event Hubs consumers", "topic", topic)
	}
	// The end of the partition is not the next number: a transaction marker follows the last record,
	// and a reader that has received that record asks for the number directly after it.
	last, err := log.LastMatch(ctx, topic, t.Partition, r.Start, r.High, func(*eventlog.Record) bool { return true })
	if err != nil {
		return nil, err
	}
	first := r.High
	if last != nil {
		first = last.Offset + 1
	}
	return &eventlog.Numbering{From: r.High, First: first, Next: first}, nil
}

// appendHeaders appends the headers of the i-th output, which goes to the events topic, with its
// sequence number if it gets one.
func (n *eventNumbers) appendHeaders(dst []byte, e *partition.Effects, i int, hidden bool) []byte {
	if hidden {
		n.numbering.Unnumbered++
		return e.AppendHeaders(dst, i)
	}
	var digits [20]byte
	number := strconv.AppendInt(digits[:0], n.numbering.Next, 10)
	n.numbering.Next++
	n.numbering.Unnumbered = 0
	return e.AppendHeadersWith(dst, i, partition.Header{Key: eventlog.HeaderSequenceNumber, Value: number})
}

// noteGap starts or extends a gap after a commit, if enough records without a number were written.
func (t *term) noteGap(ctx context.Context, c *commit) {
	n := c.numbers.numbering
	if n == nil || n.Unnumbered < gapEvery || !c.numbers.prepared {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, gapTimeout)
	defer cancel()
	// The commit has succeeded, and gaps only save time: after an error the next commit tries again.
	if r, err := t.group.Log.PartitionOffsets(ctx, t.group.Topics.Events, t.Partition); err == nil && n.Fits(r) {
		c.numbers.numbering = n.WithGap(r)
	}
}
