package pipelines

import (
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// project emits the row of a query without windows. Within APPLY it returns sql.ErrTooMuch for a
// row that is one too many.
func (p *pipeline) project(r *partition.Record) error {
	if p.core.suppressed || p.duty != nil && p.mutesRecord(r) {
		return nil
	}
	e := p.core.effects
	topic := e.Topic(p.query.Into)
	b := e.Room()
	from := len(b)
	b = p.query.AppendRowKey(b, p.env)
	mid := len(b)
	b = p.query.AppendRow(b, p.env)
	size := len(b) - from
	switch {
	case len(p.env.Errors) > 0:
		e.Abandon(b, from)
		p.rowErrors(r)
		return nil
	case size > p.core.o.MaxRow:
		e.Abandon(b, from)
		p.refuse(r, partition.ReasonRowLarge, p.core.tooLarge(size))
		return nil
	}
	if applies := p.query.Applies(); applies || r.Event > 0 {
		if limit := p.yield.of(r).add(p.query, size); limit != "" {
			e.Abandon(b, from)
			if p.refuseExcess(r, limit); applies {
				return sql.ErrTooMuch
			}
			return nil
		}
	}
	p.noteRecordInput(r)
	before := e.Bytes()
	e.Done(topic, b, from, mid)
	p.markRow(p.env.Timestamp)
	if p.core.keepOutput(&p.tally, before) {
		p.figures.Out++
		p.wrote()
	}
	return nil
}

// tooLarge describes a row beyond MaxRow. Writing stops at some point, so it may be larger still.
func (c *Core) tooLarge(size int) string {
	return fmt.Sprintf("the result row has %d bytes, and the limit is %d; select fewer or shorter columns", size, c.o.MaxRow)
}

// emitOf writes a row of the windows of one of the pipeline's queries.
func (p *pipeline) emitOf(q *sql.Query, env *sql.Env, res *windows.Result) error {
	if p.core.suppressed || p.mutes(res.End) {
		return nil
	}
	if err := env.Show(res); err != nil {
		return fmt.Errorf("cannot decode the stored GROUP BY key %x: %w", res.Key, err)
	}
	if keep := q.Keep(env); len(env.Errors) == 0 && !keep {
		return nil
	}
	if q.Overlap() > harmlessOverlap {
		return p.writeOverlapping(q, env, res)
	}
	return p.write(q, env, res)
}

// write writes the row that an environment shows.
func (p *pipeline) write(q *sql.Query, env *sql.Env, res *windows.Result) error {
	if p.core.suppressed || p.mutes(res.End) {
		return nil
	}
	e := p.core.effects
	if p.intoOf != e {
		p.into, p.intoOf = e.Topic(q.Into), e
	}
	b := e.Room()
	from := len(b)
	b = q.AppendRowKey(b, env)
	mid := len(b)
	b = q.AppendRow(b, env)
	if len(env.Errors) > 0 {
		text := env.ErrorText()
		e.Abandon(b, from)
		p.windowError(q, env, res, text)
		return nil
	}
	p.noteWindowInput(res)
	before := e.Bytes()
	e.Done(p.into, b, from, mid)
	if len(b)-from > p.core.o.MaxRow {
		e.Drop()
		p.windowError(q, env, res, p.core.tooLarge(len(b)-from))
		return nil
	}
	if res.Kind != windows.Final || res.Revision > 0 {
		e.WithHeaders(
			partition.Header{Key: "kind", Value: []byte(res.Kind.String())},
			partition.Header{Key: "rev", Value: fmt.Append(nil, res.Revision)})
	}
	marked := p.markRow(res.End)
	if p.core.keepOutput(&p.tally, before) {
		if p.labels != nil {
			p.labelRow(q, env, res, b[from:mid], marked)
		}
		p.figures.Out++
		p.wrote()
	}
	if len(res.Errors) > 0 {
		p.aggregateErrors(q, env, res)
	}
	return nil
}

// aggregateErrors reports the aggregates of a row that have no value, or not all of it.
func (p *pipeline) aggregateErrors(q *sql.Query, env *sql.Env, res *windows.Result) {
	for _, a := range res.Errors {
		p.windowError(q, env, res, fmt.Sprintf("%s: %v", q.AggregateText(a.Aggregate), a.Err))
	}
}

// windowError sends the failure of a result row to the dead letters. A result without a start
// stands for the row of an operator.
func (p *pipeline) windowError(q *sql.Query, env *sql.Env, res *windows.Result, text string) {
	key := q.AppendRowKey(nil, env)
	env.Errors = env.Errors[:0]
	p.rowError(remark.Failed, res.End, res.Start == windows.Unset, key, text)
}

// rowError sends the failure of a row with the time t to the dead letters.
func (p *pipeline) rowError(kind remark.Kind, t windows.Tick, ofOperator bool, key []byte, text string) {
	p.figures.RowErrors++
	p.figures.DeadLetters++
	if p.core.suppressed || p.mutes(t) {
		return
	}
	p.noteRow(remark.Event{Kind: kind, Text: text}, partition.Text(key))
	where := "in the window that ends at"
	if ofOperator {
		where = "in the row with the time"
	}
	p.core.writeLetter(&p.tally, p.core.o.DeadLetter, partition.Refusal{
		Reason: partition.ReasonRowError, Detail: fmt.Sprintf("%s %s: %s", where, t, text), Pipeline: p.def.Name,
		Source: p.core.o.Source, Partition: p.core.o.Partition, Offset: p.core.position - 1, Key: key,
		Arrival: p.timeline.Arrival(),
	})
}

// refuse sends a record or event that this pipeline can't take to the dead letters.
func (p *pipeline) refuse(r *partition.Record, reason, text string) {
	if p.core.applied.holds(reason, text) || p.mutesLetter(r, reason) {
		return
	}
	if reason != partition.ReasonRowError && reason != partition.ReasonTsInvalid { // those are noted with their values
		p.noteRecord(remark.Event{Kind: remark.Failed, Text: text})
	}
	p.figures.DeadLetters++
	p.core.deadLetter(&p.tally, &p.yield.of(r).letters, r, partition.Refusal{Reason: reason, Detail: text, Pipeline: p.def.Name})
}

// aside writes a row of the late topic.
func (p *pipeline) aside(r *partition.Record, reason string, event, ts windows.Tick) {
	if p.core.suppressed || p.mutesLetter(r, reason) {
		return
	}
	p.core.writeLetter(&p.tally, p.core.o.Late, partition.Refusal{
		Reason: reason, Pipeline: p.def.Name, Source: p.core.o.Source, Partition: p.core.o.Partition, Offset: r.Offset,
		Event: r.Event, Key: r.Key, Payload: r.Value, Arrival: r.Arrival,
		EventTime: event, Timestamp: ts, Watermark: p.timeline.Watermark(p.over), Timed: true,
	})
}

var asideReasons = map[windows.Reason]string{
	windows.Late: partition.ReasonLate, windows.OutOfOrder: partition.ReasonOutOfOrder, windows.Early: partition.ReasonEarly, windows.PastGrace: partition.ReasonPastGrace,
}
