package host

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/recovery"
)

// partRows is how many rows of a transaction exist at a time beside their text: few enough for
// the processor's cache, since windows can close with a million.
const partRows = 1 << 9

// oldInput is the age from which the input of a row is noted in a header: see
// [GroupOptions.BeforeActions]. The rows of a pipeline that keeps up have no such header, even
// while the pipeline is changed.
const oldInput = 2 * time.Second

// CommitGuard is [Hooks] that can forbid a commit. CheckCommit runs on the committing goroutine, and
// its error ends the term.
type CommitGuard interface {
	CheckCommit(context.Context) error
}

// produce runs on the committing goroutine: outputs, journal and checkpoint in
// one transaction.
func (t *term) produce(ctx context.Context, c *commit) error {
	if guard, ok := t.Hooks.(CommitGuard); ok {
		if err := guard.CheckCommit(ctx); err != nil {
			return err
		}
	}
	if err := t.prepareNumbers(t.writing, c); err != nil {
		return err
	}
	snapshotRows, err := t.snapshotRows(t.writing, c)
	if err != nil {
		return err
	}
	p := parts{term: t, commit: c, snapshotRows: snapshotRows, slab: t.group.buffers.slab()}
	defer t.group.buffers.giveSlab(p.slab)
	if t.group.BeforeActions != nil && c.effects.HasInputTimes() {
		p.beforeActions = t.group.BeforeActions()
	}
	if err := t.producer.CommitParts(ctx, p.next); err != nil {
		if refusal, ok := errors.AsType[*eventlog.SinkError](err); ok {
			refusal.Stamp, refusal.StampedAt = c.started.Stamp, c.started.At
			t.noteRefusal(refusal)
		}
		return err
	}
	t.snapshots.notePieces(p.last[:p.books])
	if len(c.effects.Journal) > 0 {
		c.journaled, c.journalAt = true, p.last[len(p.last)-2].Offset+1
	}
	t.noteGap(t.writing, c)
	return nil
}

// appendBooks appends the rows that end a commit: its journal entries, if it has any, and its
// checkpoint. The events of the commit must have been numbered.
func (t *term) appendBooks(rows []eventlog.Row, c *commit) []eventlog.Row {
	book, key := t.Book(), []byte(t.Name)
	if len(c.effects.Journal) > 0 {
		rows = append(rows, eventlog.Row{Topic: t.group.Topics.Journal, Partition: book, Key: key, Value: appendJournal(c)})
	}
	checkpoint := c.checkpoint // the host's goroutine may be reading the original
	checkpoint.Events, checkpoint.UnusedSnapshots = c.numbers.numbering, c.unused
	row := eventlog.Row{Topic: t.group.Topics.Checkpoints, Partition: book, Key: key, Value: recovery.AppendCheckpoint(nil, &checkpoint)}
	if headers := headersOf(&checkpoint); len(headers) > 0 {
		row.SetHeaders(headers)
	}
	return append(rows, row)
}

// headersOf returns the parts of a checkpoint that are not in the value of its record.
func headersOf(c *recovery.Checkpoint) (headers []eventlog.Header) {
	if len(c.Remarks) > 0 {
		headers = append(headers, eventlog.Header{Key: recovery.RemarksHeader, Value: c.Remarks})
	}
	if c.Zones != "" {
		headers = append(headers, eventlog.Header{Key: recovery.ZonesHeader, Value: []byte(c.Zones)})
	}
	return headers
}

// appendJournal encodes the journal entries of a commit.
func appendJournal(c *commit) []byte {
	entries := make([]recovery.JournalEntry, len(c.effects.Journal))
	seq := c.checkpoint.JournalSeq - uint64(len(entries))
	for i, j := range c.effects.Journal {
		seq++
		entries[i] = recovery.JournalEntry{Seq: seq, Position: j.Position, Kind: recovery.JournalKind(j.Kind), Time: int64(j.Time), Payload: j.Payload}
	}
	return recovery.AppendJournal(nil, entries)
}

// parts turns a commit into rows for the log, no more than partRows outputs at a time.
type parts struct {
	term   *term
	commit *commit
	slab   *slab
	row    int            // next one
	last   []eventlog.Row // the newest part
	ended  bool

	snapshotRows []eventlog.Row // go into the last part, which alone gets its offsets
	books        int            // where the journal and the checkpoint begin in that part

	beforeActions map[string]time.Time // see GroupOptions.BeforeActions
}

// next returns the rows that come next, nil after the last. They are valid until
// the next call.
func (p *parts) next() []eventlog.Row {
	if p.ended {
		return nil
	}
	e, t, numbers := p.commit.effects, p.term, &p.commit.numbers
	n := min(e.Len()-p.row, partRows)
	part, headers := slices.Grow(p.slab.rows[:0], n)[:n], p.slab.headers[:0]
	var o partition.Output
	for i := range part {
		// Rows and outputs are filled in place, because copying them costs more than the rest.
		r := &part[i]
		e.ReadOutput(p.row, &o)
		r.Topic, r.Partition, r.Key, r.Value, r.Headers, r.Timestamp = o.Topic, -1, o.Key, o.Value, nil, p.commit.started.Stamp
		if o.Alongside || o.Topic == t.group.Topics.State {
			r.Partition = t.Partition // also what has more in its key than the device id
		}
		if o.Placed {
			r.Partition = o.Partition
		}
		from := len(headers)
		if numbers.prepared && o.Topic == t.group.Topics.Events {
			// The key selects the same partition, unless someone has added partitions to the topic.
			r.Partition = t.Partition
			headers = numbers.appendHeaders(headers, e, p.row, o.Hidden)
		} else if since, ok := p.beforeActions[o.Topic]; ok {
			headers = e.AppendHeadersWithInput(headers, p.row, r.Timestamp.Add(-oldInput), since.Add(-oldInput))
		} else if shared := e.SharedHeaders(p.row); shared != nil {
			r.Headers = shared
		} else {
			headers = e.AppendHeaders(headers, p.row)
		}
		if len(headers) > from {
			r.Headers = headers[from:len(headers):len(headers)]
		}
		p.row++
	}
	if p.row == e.Len() {
		part = append(part, p.snapshotRows...)
		p.books = len(part)
		part, p.ended = t.appendBooks(part, p.commit), true
	}
	p.slab.rows, p.slab.headers, p.last = part, headers, part
	return part
}
