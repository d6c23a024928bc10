package vectors

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// argument evaluates a [sql.Argument].
type argument struct {
	sql.Argument
	when *condition
	term term

	// The current page.
	present    history.RowSet // the rows for which the argument is not NULL
	isNumber   bool
	numberRows history.RowSet // those of present that Leaf.Add takes, if isNumber
	floats     history.Vector
	constants  []int64
}

// load sets n to the argument's values, and adds to single the rows for which n does not count.
func (a *argument) load(p *Page, n *windows.Numbers, single *history.RowSet) (err error) {
	if a.present = p.All; a.when != nil {
		if a.present, err = a.when.evaluate(single); err != nil {
			return err
		}
	}
	*n = windows.Numbers{}
	if a.Then.IsNull() {
		err = a.loadTerm(p, n, single)
	} else {
		a.loadConstants(p, n)
	}
	if a.isNumber = n.Kind == windows.Float || n.Kind == windows.Bigint; a.present != p.All {
		n.Present = a.present[:]
	}
	return err
}

func (a *argument) loadConstants(p *Page, n *windows.Numbers) {
	a.constants = resized(a.constants, p.Rows())
	choices := [2]int64{a.Else.Bigint(), a.Then.Bigint()}
	for i := range a.constants {
		a.constants[i] = choices[a.present[i>>6]>>(i&63)&1]
	}
	if n.Kind, n.Ints = windows.Bigint, a.constants; !a.Else.IsNull() {
		a.present = p.All
	}
}

func (a *argument) loadTerm(p *Page, n *windows.Numbers, single *history.RowSet) error {
	if err := p.addUnknown(single, a.term); err != nil || a.present.IsEmpty() {
		return err
	}
	present, err := p.present(a.term)
	if err != nil {
		return err
	}
	if a.present.And(present); a.Counted && !a.AsFloat || a.present.IsEmpty() {
		return nil
	}
	v, err := p.vector(a.term)
	if err != nil {
		return err
	}
	if v.Type != history.Number && v.Type != history.Integer { // the aggregates have their own rules for text
		single.Or(&a.present)
		return nil
	}
	if a.AsFloat {
		v = asFloats(v, &a.floats)
	}
	switch {
	case a.term.isTime():
		n.Kind, n.Ints = windows.Datetime, v.Ints
	case v.Type == history.Integer:
		n.Kind, n.Ints = windows.Bigint, v.Ints
	default:
		if n.Kind, n.Floats = windows.Float, v.Floats; v.Integers != nil {
			n.Bigints = v.Integers[:]
		}
	}
	return nil
}
