package eventlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/internal/pause"
)

// stampDisorder is how far the timestamps of concurrent transactions can be out of order, in milliseconds.
const stampDisorder = 60_000

// Setback reports that a partition has lost records that a reader had seen.
type Setback struct {
	Topic     string
	Partition int32
	// Was is the reader's old position, and Next is where the reader continues.
	Was, Next int64
	// Time is the timestamp of the last record that the reader had seen, in Unix milliseconds, or 0.
	Time int64
}

// setbackState is shared by the cursors and terms of a log.
type setbackState struct {
	dials  atomic.Int64 // of the client that the cursors share
	halted atomic.Bool
}

// ReportSetback calls [Options.OnSetback]. [Log.Retrace] reports by itself, so only a reader
// without a trail needs ReportSetback.
func (l *Log) ReportSetback(s Setback) {
	if l.opts.OnSetback != nil {
		l.opts.OnSetback(s)
	}
}

// HaltCommits makes all further transactions fail, so that a node which stops after a setback cannot
// store the positions that it has in memory.
func (l *Log) HaltCommits() { l.opts.setbacks.halted.Store(true) }

// Retrace checks that a partition still has the records of a trail. If the log was set back, Retrace
// reports that, and returns true and a trail whose Next is the first offset that the reader may not
// have seen.
//
//  1. Retrace looks for the marked records, the newest first. Comparing the position with the end of
//     the partition would not do, because new records may have passed the position. A record that
//     retention or compaction has removed proves nothing.
//  2. The new records begin between the newest mark that is left and the oldest mark that is lost.
//     Timestamps narrow that down; see firstUnseen.
//
// In doubt, the reader repeats records and skips none.
func (l *Log) Retrace(ctx context.Context, topic TopicInfo, partition int32, t Trail) (_ Trail, setBack bool, err error) {
	if len(t.Marks) == 0 {
		return t, false, nil
	}
	kept, lost, err := l.sortMarks(ctx, topic, partition, t.Marks)
	if err != nil {
		return t, false, err
	}
	if len(lost) == 0 {
		// The log may have lost only the transaction markers after the last record.
		kept = t.Marks
		if empty, err := l.isEmpty(ctx, topic.Name, partition, kept[len(kept)-1].Offset+1, t.Next); empty || err != nil {
			return t, false, err
		}
	}
	if now, err := l.Topic(ctx, topic.Name); err != nil || now.ID != topic.ID {
		return t, false, cmp.Or(err, fmt.Errorf("topic %s was deleted and created again%.0w", topic.Name, ErrNoTopic))
	}
	left := Trail{Marks: kept, Setbacks: t.Setbacks + 1}
	if len(kept) > 0 {
		left.Next = kept[len(kept)-1].Offset + 1
	}
	if len(lost) > 0 {
		next, err := l.firstUnseen(ctx, topic.Name, partition, left, lost)
		if err == nil {
			left, err = l.ExtendTrail(ctx, topic.Name, partition, left, next)
		}
		if err != nil {
			return t, false, err
		}
	}
	l.ReportSetback(Setback{topic.Name, partition, t.Next, left.Next, t.Marks[len(t.Marks)-1].Time})
	return left, true, nil
}

// sortMarks returns the marks up to the newest one that the log has, and the lost marks, newest first.
func (l *Log) sortMarks(ctx context.Context, topic TopicInfo, partition int32, marks []Mark) (kept, lost []Mark, err error) {
	for i, m := range slices.Backward(marks) {
		found, ok, err := l.MarkAt(ctx, topic, partition, m.Offset)
		if errors.Is(err, ErrOffsetOutOfRange) {
			// Unlike a fetch, this request waits until a new leader knows the end of the partition.
			var r Range
			switch r, err = l.PartitionOffsets(ctx, topic.Name, partition); {
			case err != nil:
			case m.Offset < r.Start:
				return marks[:i+1], lost, nil
			case m.Offset >= r.High:
				lost = append(lost, m)
			default:
				found, ok, err = l.MarkAt(ctx, topic, partition, m.Offset)
			}
		}
		switch {
		case err != nil:
			return nil, nil, err
		case ok && found == m:
			return marks[:i+1], lost, nil
		case ok:
			lost = append(lost, m)
		}
	}
	return nil, lost, nil
}

// isEmpty reports whether the log has decided all offsets in [from, to), and none is a committed record.
func (l *Log) isEmpty(ctx context.Context, topic string, partition int32, from, to int64) (bool, error) {
	if from >= to {
		return true, nil
	}
	r, err := l.PartitionOffsets(ctx, topic, partition)
	if err != nil || r.Stable < to {
		return false, err
	}
	first, err := l.FirstMatch(ctx, topic, partition, max(from, r.Start), to, anyRecord)
	return first == nil, err
}

func anyRecord(*Record) bool { return true }

// firstUnseen returns the first offset after a trail whose record is not known to be older than the loss.
//
// A record was seen if it was written before a lost record. Its timestamp tells that only if the log has
// set the timestamp, or the hub, which writes in transactions. Other producers choose any time. They may
// use transactions too, so the timestamps also have to fit the marks.
func (l *Log) firstUnseen(ctx context.Context, topic string, partition int32, left Trail, lost []Mark) (int64, error) {
	r, err := l.PartitionOffsets(ctx, topic, partition)
	if err != nil {
		return 0, err
	}
	newest, oldest := lost[0], lost[len(lost)-1]
	from, earliest := max(left.Next, r.Start), int64(0)
	if len(left.Marks) > 0 {
		earliest = left.Marks[len(left.Marks)-1].Time - stampDisorder
	}
	unseen := func(r *Record) bool {
		at := r.Timestamp.UnixMilli()
		if StampedByLog(r) {
			return at > newest.Time
		}
		return !r.Attrs.IsTransactional() || at < earliest || at >= newest.Time
	}
	if known, err := l.FirstMatch(ctx, topic, partition, oldest.Offset, r.Stable, anyRecord); err != nil || known != nil && !unseen(known) {
		return from, err // a record that is certainly new looks old
	}
	end := max(from, min(oldest.Offset, r.Stable))
	if len(left.Marks) == 0 { // the log's index saves reading the whole partition
		if first, err := l.FirstMatch(ctx, topic, partition, from, end, anyRecord); err != nil || first == nil || unseen(first) {
			return from, err
		}
		since, err := l.OffsetsSince(ctx, topic, time.UnixMilli(max(oldest.Time, 0)))
		if err != nil {
			return 0, err
		}
		from = max(from, min(since[partition], end))
	}
	first, err := l.FirstMatch(ctx, topic, partition, from, end, unseen)
	if first != nil {
		end = first.Offset
	}
	return end, err
}

// ExtendTrail returns the trail of a reader that has moved to an offset without reading. No
// transaction may be open before that offset.
func (l *Log) ExtendTrail(ctx context.Context, topic string, partition int32, t Trail, to int64) (Trail, error) {
	last, err := l.LastMatch(ctx, topic, partition, t.Next, to, anyRecord)
	if errors.Is(err, ErrCorrupt) { // the reader does not need these records
		return t, nil
	}
	if last != nil {
		t = t.With(MarkOf(last))
	}
	t.Next = max(t.Next, to)
	return t, err
}

// MarkAt returns the mark of what a partition has at an offset, even of a transaction marker or an
// uncommitted record. It returns false if the record is damaged, or compaction has removed the record.
func (l *Log) MarkAt(ctx context.Context, topic TopicInfo, partition int32, offset int64) (m Mark, found bool, err error) {
	c := l.NewCursor(topic.Name, partition, offset)
	c.topicID, c.uncommitted = topic.ID, true
	b, err := c.fetch(ctx, 1)
	for try := 0; err != nil && passingFetchError(err) && try < unknownTopicRetries && pause.For(ctx, metadataMinAge); try++ {
		b, err = c.fetch(ctx, 1)
	}
	if err == nil && offset >= b.High {
		err = ErrOffsetOutOfRange
	}
	var records []*Record
	if err == nil {
		b.packed.control, b.packed.aborted = true, nil
		records, err = b.Take(new(Piece), 1)
	}
	switch {
	case err != nil && !errors.Is(err, ErrCorrupt) && !errors.Is(err, kerr.CorruptMessage):
		return m, false, fmt.Errorf("cannot read topic %s partition %d at offset %d: %w", topic.Name, partition, offset, readError(err))
	case len(records) == 0 || records[0].Offset != offset:
		return m, false, nil
	}
	return MarkOf(records[0]), true, nil
}
