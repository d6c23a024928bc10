package host

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// laneReader merges the input and the journal of a core for one lane. It belongs to the goroutine
// of [lanes] during a read, and to the host's goroutine otherwise.
type laneReader struct {
	host           *Host
	lane           Lane
	from           int64 // earlier journal entries do not concern the lane
	input, journal *eventlog.Cursor
	journalAt      int64 // position of the journal's cursor

	target   laneTarget
	records  []*eventlog.Record // all that lie below end and are not applied yet
	end      int64
	lostUpTo int64             // where the log starts if it has passed the lane, else 0
	entries  []partition.Entry // read, and not applied yet
	seq      uint64            // of the newest entry that was read
	complete bool              // no entry of the target is missing in entries
	wait     <-chan struct{}   // closed when the next record is worth another try; nil: it is
}

// laneTarget is how far a core had come at one moment.
type laneTarget struct {
	position    int64
	journal     int64             // offset in the journal topic after the committed entries
	seq         uint64            // of the newest of those
	uncommitted []partition.Entry // the entries after that one
}

// Limits of what is read at a time.
const (
	laneRecords = 2048
	laneBytes   = 512 << 10
	laneEntries = 1024
)

func (t *term) newLaneReader(lane Lane) *laneReader {
	g, from := t.group, lane.Position()
	journal := t.journalAt(from - 1)
	return &laneReader{
		host: t.Host, lane: lane, from: from, end: from, journalAt: journal,
		input:   g.Log.NewCursor(t.Source, t.Partition, from),
		journal: g.Log.NewCursor(g.Topics.Journal, t.Book(), journal),
	}
}

func (r *laneReader) close() {
	r.input.Close()
	r.journal.Close()
}

// laneTarget returns how far the core has come. A lane may apply uncommitted entries, because what
// they cause is committed with them or later.
func (t *term) laneTarget() laneTarget {
	var inflight []partition.Entry
	if t.inflight != nil {
		inflight = t.inflight.effects.Journal
	}
	return laneTarget{t.core.Position(), t.journalNext, t.journalSeq, slices.Concat(inflight, t.core.Effects().Journal)}
}

// newestSeq returns the sequence number that the core's newest journal entry has or will get.
func (t *term) newestSeq() uint64 {
	target := t.laneTarget()
	return target.seq + uint64(len(target.uncommitted))
}

// read fills the reader's buffers, up to a target.
func (r *laneReader) read(ctx context.Context, target laneTarget) error {
	if r.target = target; r.wait != nil {
		select {
		case <-r.wait:
		case <-ctx.Done():
		case <-time.After(laneHold): // other lanes want their turns
		}
		r.wait = nil
	}
	if err := r.readRecords(ctx); err != nil {
		return err
	}
	return r.readEntries(ctx)
}

func (r *laneReader) readRecords(ctx context.Context) error {
	if len(r.records) > 0 {
		return nil
	}
	r.records = make([]*eventlog.Record, 0, min(laneRecords, max(0, r.target.position-r.end)))
	for bytes := 0; len(r.records) < laneRecords && bytes < laneBytes; {
		rec, err := r.input.Peek(ctx, r.target.position)
		switch {
		case errors.Is(err, eventlog.ErrOffsetOutOfRange) && len(r.records) == 0:
			start, e := r.logStart(ctx, r.host.Source, r.host.Partition)
			if start = min(start, r.target.position); e != nil || start <= r.end {
				return errors.Join(err, e)
			}
			r.lostUpTo, r.end = start, start
		case errors.Is(err, eventlog.ErrOffsetOutOfRange):
			return nil // the next read reports it, after these records were applied
		case err != nil:
			return err
		case rec == nil:
			r.end = r.target.position
			return nil
		default:
			r.records, r.end, bytes = append(r.records, rec), rec.Offset+1, bytes+eventlog.RecordBytes(rec)
		}
		r.input.MoveTo(r.end)
	}
	return nil
}

func (r *laneReader) readEntries(ctx context.Context) error {
	g := r.host.group
	for r.complete = false; len(r.entries) < laneEntries; r.journal.MoveTo(r.journalAt) {
		rec, err := r.journal.Peek(ctx, r.target.journal)
		if errors.Is(err, eventlog.ErrOffsetOutOfRange) {
			// Cores share the partition, so retention routinely passes where one would begin.
			start, e := r.logStart(ctx, g.Topics.Journal, r.host.Book())
			if e != nil || start <= r.journalAt {
				return errors.Join(err, e)
			}
			r.journalAt = start
			continue
		}
		if err != nil {
			return err
		}
		if rec == nil {
			r.seq, r.complete = max(r.seq, r.target.seq), true
			for i, e := range r.target.uncommitted {
				r.note(r.target.seq+uint64(i)+1, e)
			}
			return nil
		}
		if r.journalAt = rec.Offset + 1; string(rec.Key) != r.host.Name {
			continue
		}
		err = recovery.DecodeJournal(rec.Value, func(e recovery.JournalEntry) error {
			r.note(e.Seq, entryOf(&e))
			return nil
		})
		if err != nil {
			return fmt.Errorf("cannot decode the recovery journal entry of partition %s at offset %d: %w", r.host.Name, rec.Offset, err)
		}
	}
	return nil
}

// note takes a journal entry, unless the reader had it before it was committed.
func (r *laneReader) note(seq uint64, e partition.Entry) {
	if seq > r.seq && e.Position >= r.from {
		r.entries = append(r.entries, e)
	}
	r.seq = max(r.seq, seq)
}

func (r *laneReader) logStart(ctx context.Context, topic string, p int32) (int64, error) {
	offsets, err := r.host.group.Log.PartitionOffsets(ctx, topic, p)
	return offsets.Start, err
}

// applyNext gives the lane its next journal entry or record. It returns false if that has not been
// read yet, or has to wait.
func (r *laneReader) applyNext(ctx context.Context, t *term) (more bool, err error) {
	next := r.end
	if len(r.records) > 0 {
		next = r.records[0].Offset
	}
	switch {
	case len(r.entries) > 0 && r.entries[0].Position <= next:
		e := r.entries[0]
		r.entries = r.entries[1:]
		return true, r.lane.Replay(e)
	case len(r.entries) == 0 && !r.complete:
		return false, nil
	case len(r.records) == 0:
		return false, r.lane.Skip(r.end)
	}
	rec := r.records[0]
	if err = r.lane.Apply(t.convert(rec)); errors.Is(err, partition.ErrWait) {
		r.wait, err = r.lane.Await(ctx, rec.Offset)
		return r.wait == nil, err
	}
	r.records = r.records[1:]
	return true, err
}

// atTarget reports whether the lane has had all records and entries of the newest read's target.
func (r *laneReader) atTarget() bool {
	return r.complete && len(r.entries) == 0 && len(r.records) == 0 && r.end == r.target.position && r.lane.Position() >= 0
}
