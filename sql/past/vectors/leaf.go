package vectors

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// Groups holds the aggregates of a leaf.
type Groups interface {
	// Find returns the group of a key tuple in the slice that begins after an instant. If full is true, the
	// group must get only one record before Flush is called.
	Find(after windows.Tick, key []byte) (group int32, full bool, err error)
	// Add adds the records of some runs.
	Add(runs []windows.Run, args []windows.Numbers)
	// Flush ends all groups.
	Flush() error
	// SawNumber follows Add if an argument has had a number since the previous single row.
	SawNumber(arg int)
}

// Leaf evaluates the [sql.ColumnPlan] of one query for one goroutine.
type Leaf struct {
	page    *Page
	where   *condition      // nil if all rows pass
	groups  Groups          // nil if the plan only filters
	window  *windows.Window // nil for a total
	tumbles bool            // all slices of the window have the same length
	keys    []key
	args    []argument

	// The current page.
	passing    history.RowSet // the rows that are left for Add
	next       int            // the first of those rows
	numbers    []windows.Numbers
	nextNumber []int // by argument, the first of those rows that has a number
	grouper
}

// NewLeaf returns a Leaf for a query that has a column plan.
func NewLeaf(q *sql.Query, page *Page, groups Groups) *Leaf {
	plan, probe := q.ColumnPlan(), q.NewProbe()
	l := &Leaf{page: page, where: newCondition(plan.Where, page, probe)}
	if !plan.Groups {
		return l
	}
	if l.groups = groups; !q.Total {
		l.window, l.tumbles = q.Window, q.Window.Regular() && q.Window.Size == q.Window.Hop
	}
	for _, k := range plan.Keys {
		l.keys = append(l.keys, key{term: page.termOf(k)})
	}
	for _, a := range plan.Args {
		l.args = append(l.args, argument{Argument: a, when: newCondition(a.When, page, probe), term: page.termOf(a.Term)})
	}
	l.numbers, l.nextNumber = make([]windows.Numbers, len(l.args)), make([]int, len(l.args))
	return l
}

// Select evaluates WHERE for some rows of the page. It adds to single the rows that the caller must evaluate,
// and may add other rows of the page too.
func (l *Leaf) Select(rows, single *history.RowSet) error {
	if l.passing = *rows; l.where != nil {
		passing, err := l.where.evaluate(single)
		if err != nil {
			return err
		}
		l.passing.And(&passing)
	}
	if l.groups == nil {
		single.Or(&l.passing)
	}
	if l.passing.AndNot(single); l.passing.IsEmpty() {
		return nil
	}
	var unfit history.RowSet
	if err := l.loadKeys(&unfit); err != nil {
		return err
	}
	for i := range l.args {
		if err := l.args[i].load(l.page, &l.numbers[i], &unfit); err != nil {
			return err
		}
	}
	unfit.And(&l.passing)
	single.Or(&unfit)
	return nil
}

// Begin follows Select, once the single rows of all leaves are known.
func (l *Leaf) Begin(single *history.RowSet) error {
	l.passing.AndNot(single)
	if l.next = l.passing.Next(0); l.next == history.MaxPageRows {
		return nil
	}
	for i := range l.args {
		a := &l.args[i]
		if l.nextNumber[i] = history.MaxPageRows; a.isNumber {
			a.numberRows = a.present
			a.numberRows.And(&l.passing)
			l.nextNumber[i] = a.numberRows.Next(0)
		}
	}
	return l.beginGroups()
}

// Add aggregates the rows before a row that it has not aggregated yet.
func (l *Leaf) Add(before int) error {
	if l.next >= before {
		return nil
	}
	for l.next < before {
		end := l.passing.NextAbsent(l.next)
		if err := l.addRows(l.next, end); err != nil {
			return err
		}
		l.next = l.passing.Next(end)
	}
	l.addRuns()
	for i, row := range l.nextNumber {
		if row < before {
			l.nextNumber[i] = l.args[i].numberRows.Next(before)
			l.groups.SawNumber(i)
		}
	}
	return nil
}

// ForgetGroups must be called when the groups have been flushed.
func (l *Leaf) ForgetGroups() { l.epoch++ }
