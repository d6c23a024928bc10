package pipelines

import (
	"errors"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// applied holds back the effects of an event while APPLY makes rows of it.
//
// An event that goes beyond a limit (see yield) is a dead letter and gives no rows at all, which
// is only known after the last of them. Rows of a projection are written at once and taken back.
// Stages can't take anything back, so their keys and values wait here until all are known.
// However many of its rows fail, an event gives one dead letter and one late record, because
// each of those repeats the payload.
type applied struct {
	active         bool
	reason, detail string // of the first row that failed
	late           bool   // the event has been reported as late

	rows []appliedRow
	keys []byte
	args []windows.Value
}

// appliedRow is a row that waits for the windows.
type appliedRow struct {
	keyEnd int
	floats windows.KeyFloats
}

const (
	// valueBytes is the memory of a value beside its content.
	valueBytes = 48
	// keptRows is the number of rows beyond which their buffers are not kept for the next event.
	keptRows = 4096
)

// holds keeps the dead letter of a row for the end of the event, and reports whether it did.
func (a *applied) holds(reason, detail string) bool {
	if a.active && a.reason == "" {
		a.reason, a.detail = reason, detail
	}
	return a.active
}

// lateAlready reports whether another row of the event has been reported as late.
func (a *applied) lateAlready() bool {
	already := a.active && a.late
	a.late = true
	return already
}

// takeEach takes each row that the APPLYs of the query make of a record.
func (p *pipeline) takeEach(r *partition.Record, over []byte, event, ts windows.Tick, before *windows.Clocks) error {
	c, a := p.core, &p.core.applied
	if p.writes && c.suppressed {
		return nil
	}
	if !p.writes && p.query.JoinsOnce(p.env) { // one row has no others to wait for
		err := p.query.EachApplied(p.env, func() error { return p.take(r, over, event, ts, before) })
		if p.valid(r); errors.Is(err, sql.ErrTooMuch) {
			return nil
		}
		return err
	}
	a.active, a.reason, a.late = true, "", false
	outputs, tally, out, given := c.effects.Len(), p.tally, p.figures.Out, p.yield.of(r).given
	each := func() error { return p.take(r, over, event, ts, before) }
	if !p.writes {
		each = func() error { return p.gather(r) }
	}
	err := p.query.EachApplied(p.env, each)
	if errors.Is(err, sql.ErrTooMuch) {
		err = nil
		if len(p.env.Errors) > 0 {
			a.reason = "" // the limit matters more than an earlier row's error
		}
		a.rows, p.yield.given = a.rows[:0], given
		for p.writes && c.effects.Len() > outputs {
			c.effects.Drop()
		}
		if p.figures.Out = out; p.writes {
			p.tally = tally
		}
	}
	p.valid(r) // the array itself may be what failed
	from, n := 0, len(p.query.Args)
	if p.direct == nil {
		n = len(p.query.Columns)
	}
	for i, row := range a.rows {
		if key, args := a.keys[from:row.keyEnd], a.args[i*n:(i+1)*n]; p.direct != nil {
			p.put(r, over, event, ts, before, key, row.floats, args)
		} else if err == nil {
			err = p.feed(r, i, ts, key, args)
		}
		from = row.keyEnd
	}
	if a.end(); a.reason != "" {
		p.refuse(r, a.reason, a.detail)
	}
	return err
}

// gather is take for a row that must wait for the other rows of its event.
func (p *pipeline) gather(r *partition.Record) error {
	if accepted := p.query.Fits(p.env) && p.query.Accept(p.env); !p.valid(r) || !accepted {
		return nil
	}
	if p.direct != nil && !p.evaluate(r) || p.direct == nil && !p.carry(r) {
		return nil
	}
	c, a := p.core, &p.core.applied
	if limit := p.yield.of(r).add(p.query, inputSize(c.groupKey, c.args)); limit != "" {
		p.refuseExcess(r, limit)
		return sql.ErrTooMuch
	}
	a.keys, a.args = append(a.keys, c.groupKey...), append(a.args, c.args...)
	a.rows = append(a.rows, appliedRow{len(a.keys), p.env.KeyFloats})
	return nil
}

// inputSize is about the memory that a row for the windows takes.
func inputSize(key []byte, args []windows.Value) int {
	size := len(key)
	for i := range args {
		size += valueBytes + sql.SizeOf(&args[i])
	}
	return size
}

// end lets go of the event.
func (a *applied) end() {
	clear(a.args) // they refer to the record
	a.active, a.rows, a.keys, a.args = false, a.rows[:0], a.keys[:0], a.args[:0]
	if cap(a.rows) > keptRows || cap(a.keys) > keptRows*valueBytes {
		a.rows, a.keys, a.args = nil, nil, nil
	}
}
