package vectors

import (
	"slices"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// condition evaluates a [sql.Test].
type condition struct {
	*sql.Test
	left, right *condition

	page      *Page
	probe     *sql.Probe
	term      term
	intervals []interval
	outcomes  []outcome // by code
}

// outcome is what a simple test makes of one value.
type outcome uint8

const (
	passed outcome = 1 << iota
	remarked
	probed
)

func newCondition(t *sql.Test, page *Page, probe *sql.Probe) *condition {
	if t == nil {
		return nil
	}
	c := &condition{Test: t, page: page, probe: probe, term: page.termOf(t.Term)}
	c.left, c.right = newCondition(t.Left, page, probe), newCondition(t.Right, page, probe)
	for _, r := range t.Ranges {
		c.intervals = append(c.intervals, intervalOf(r))
	}
	return c
}

// evaluate returns the rows that pass, and adds to single the rows for which that result does not count.
func (c *condition) evaluate(single *history.RowSet) (rows history.RowSet, err error) {
	if c.left == nil {
		if err := c.page.addUnknown(single, c.term); err != nil {
			return rows, err
		}
		return c.simple(single)
	}
	if rows, err = c.left.evaluate(single); err != nil {
		return rows, err
	}
	if c.Either && rows == c.page.All || !c.Either && rows.IsEmpty() {
		return rows, c.right.addSingle(single)
	}
	right, err := c.right.evaluate(single)
	if c.Either {
		rows.Or(&right)
	} else {
		rows.And(&right)
	}
	return rows, err
}

// addSingle is evaluate for a condition whose result is not needed. The compiled query may still evaluate
// the condition, as in NULL AND …, and report what it finds there.
func (c *condition) addSingle(single *history.RowSet) (err error) {
	if c.left != nil {
		if err := c.left.addSingle(single); err != nil {
			return err
		}
		return c.right.addSingle(single)
	}
	if b := c.page.bounds(c.term); !c.Null && !c.comparesNumbers(&b) && !c.comparesWords(&b) {
		if _, err := c.simple(single); err != nil {
			return err
		}
	}
	return c.page.addUnknown(single, c.term)
}

func (c *condition) comparesNumbers(b *history.Bounds) bool {
	return len(c.intervals) > 0 && !b.Empty && (b.Type == history.Number || b.Type == history.Integer)
}

func (c *condition) comparesWords(b *history.Bounds) bool {
	return len(c.Words) > 0 && !b.Empty && b.Type == history.Text
}

// simple evaluates a simple test.
func (c *condition) simple(single *history.RowSet) (rows history.RowSet, err error) {
	p := c.page
	b := p.bounds(c.term)
	mayHave := func(word string) bool { return string(b.MinText) <= word && word <= string(b.MaxText) }
	switch {
	case c.term.origin == sql.FromSender:
		return c.probed(single)
	case c.Null:
		present, err := p.present(c.term)
		if err != nil {
			return rows, err
		}
		if rows = *present; !c.Not {
			rows = p.All
			rows.AndNot(present)
		}
		return rows, nil
	case c.comparesNumbers(&b):
		if rows, err = p.within(c.term, c.intervals); err != nil {
			return rows, err
		}
	case c.comparesWords(&b) && !slices.ContainsFunc(c.Words, mayHave):
	default:
		return c.probed(single)
	}
	if c.Not {
		matching := rows
		rows = p.All
		rows.AndNot(&matching)
	}
	if rows.IsEmpty() {
		return rows, nil
	}
	present, err := p.present(c.term)
	if err == nil {
		rows.And(present)
	}
	return rows, err
}

// probed evaluates a simple test with its compiled code, once for each different text.
func (c *condition) probed(single *history.RowSet) (rows history.RowSet, err error) {
	v, err := c.page.vector(c.term)
	if err != nil {
		return rows, err
	}
	mark := func(row int, o outcome) {
		rows[row>>6] |= uint64(o&passed) << (row & 63)
		if o&remarked != 0 {
			single.Add(row)
		}
	}
	switch v.Type {
	case 0:
		o := c.outcomeOf(windows.Value{})
		if o&passed != 0 {
			rows = c.page.All
		}
		if o&remarked != 0 {
			single.Or(&c.page.All)
		}
	case history.Text, history.Boolean:
		c.outcomes = resized(c.outcomes, int(v.NullCode)+1)
		clear(c.outcomes)
		for row, code := range v.Codes {
			if c.outcomes[code] == 0 {
				c.outcomes[code] = c.outcomeOf(valueOfCode(v, code, c.term.origin))
			}
			mark(row, c.outcomes[code])
		}
	default:
		for row := range c.page.Rows() {
			value := Value(v, row)
			if c.term.isTime() {
				value = windows.DatetimeOf(windows.Tick(v.Ints[row]))
			}
			mark(row, c.outcomeOf(value))
		}
	}
	return rows, nil
}

func (c *condition) outcomeOf(v windows.Value) outcome {
	switch passes, quiet := c.probe.Passes(c.Test, v); {
	case !quiet:
		return probed | remarked
	case passes:
		return probed | passed
	}
	return probed
}
