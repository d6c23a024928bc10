package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
)

// yield is what one record has made a pipeline give so far.
//
// The host cannot commit between the events of a record, and one record can hold
// 10,000 events, of which APPLY can make thousands of rows each. So the rows of a record are
// bounded in number and in bytes, and its dead letters in number. An event whose rows would go
// beyond the bound is a dead letter. The bounds depend on the record and the query alone, so a
// replay refuses the same events. Package sql bounds the work in the same way.
type yield struct {
	next int64 // the offset after the record; another record starts at zero
	given
	letters letters
}

// given counts rows, for the output or for windows.
type given struct{ rows, bytes int }

// of returns the yield of a record.
func (y *yield) of(r *partition.Record) *yield {
	if y.next != r.Offset+1 {
		*y = yield{next: r.Offset + 1}
	}
	return y
}

// add counts a row of a query. It returns the limit that the row goes beyond, or "".
func (g *given) add(q *sql.Query, bytes int) (limit string) {
	switch {
	case g.rows == sql.MaxApplied:
		return fmt.Sprintf("%d rows", sql.MaxApplied)
	case g.bytes+bytes > q.MaxOutput():
		return fmt.Sprintf("%d KiB of rows", q.MaxOutput()>>10)
	}
	g.rows, g.bytes = g.rows+1, g.bytes+bytes
	return ""
}

// refuseExcess refuses an event whose rows go beyond a limit.
func (p *pipeline) refuseExcess(r *partition.Record, limit string) {
	p.core.applied.reason = "" // the limit matters more than an earlier row's error
	p.refuse(r, partition.ReasonRowLarge, "the record produces more than the limit of "+limit+"; select fewer or shorter columns, or send smaller messages")
}

// MaxLetters is how many events of a record become dead letters of their own, for each pipeline.
// One more dead letter stands for all others, and has the whole record.
const MaxLetters = 10

// letters counts the refused events of a record.
type letters struct {
	written, omitted int
	first            *partition.Refusal // of the omitted ones
	tally            *tally             // that counts their dead letter
}

// deadLetter writes a dead letter for a record or event, or counts the event in l if its record
// has had enough of them.
func (c *Core) deadLetter(t *tally, l *letters, r *partition.Record, f partition.Refusal) {
	if c.suppressed {
		return
	}
	f.Source, f.Partition, f.Offset, f.Event = c.o.Source, c.o.Partition, r.Offset, r.Event
	f.Key, f.Payload, f.Arrival = r.Key, r.Value, r.Arrival
	if r.Event > 0 {
		if l.written == MaxLetters {
			if l.omitted++; l.omitted == 1 {
				first := f
				l.first, l.tally, c.omitted = &first, t, append(c.omitted, l)
			}
			return
		}
		l.written++
	}
	c.writeLetter(t, c.o.DeadLetter, f)
}

// summarize writes the dead letters that stand for the omitted ones of a record.
func (c *Core) summarize(r *partition.Record) {
	for _, l := range c.omitted {
		f := *l.first
		if l.omitted > 1 {
			f.Detail = fmt.Sprintf("%d more events of this record were rejected, starting with event %d: %s", l.omitted, f.Event, f.Detail)
			f.Event, f.Events, f.Payload = 0, l.omitted, r.Value
		}
		c.writeLetter(l.tally, c.o.DeadLetter, f)
		*l = letters{}
	}
	c.omitted = c.omitted[:0]
}
