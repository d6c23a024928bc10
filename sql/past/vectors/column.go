package vectors

import (
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// column evaluates sql.LoopColumn. The vector shares the memory of the page.
func (n *node) column(rows *rowSet) *vector {
	if n.term.origin == sql.FromTwin {
		return n.twin(rows)
	}

	n.leaveUnknown(rows)
	if n.term.origin == sql.FromState {
		v := n.begin(coded)
		v.store([]windows.Run{{To: int32(n.page.Rows())}}, []windows.Value{windows.StringOf(n.page.State)}, nil)
		return v
	}

	stored, err := n.page.vector(n.term)
	if n.fails(err) {
		return &n.nothing
	}
	v := n.begin(windows.Null)
	v.kind, v.present = n.term.kindOf(stored.Type), stored.Present
	v.floats, v.ints, v.codes, v.texts = stored.Floats, stored.Ints, stored.Codes, stored.Texts
	switch {
	case stored.Integers != nil:
		v.marked = *stored.Integers
	case v.kind == windows.Bit:
		history.AddBetween(&v.marked, v.codes, 1, 1)
	case n.term.origin == sql.FromSender:
		for row := 0; row < len(v.codes) && len(v.texts[v.codes[row]]) == 0; row++ { // the keys ascend
			v.present.Remove(row)
		}
	}
	return v
}

// leaveUnknown makes single rows of those rows whose values the node's column does not have.
func (n *node) leaveUnknown(rows *rowSet) {
	var unknown rowSet
	n.fails(n.page.addUnknown(&unknown, n.term))
	n.leave(&unknown, rows)
}

// stored returns the column whose values the node passes on in the current page, with its statistics. It returns
// nil if the node computes anything. A bigint may become the equal float.
func (n *node) stored() (*node, history.Bounds) {
	if n.Loop == sql.LoopColumn && n.term.isStored() {
		return n, n.page.bounds(n.term)
	}
	if n.Loop != sql.LoopConvert || n.Confirms {
		return nil, history.Bounds{}
	}
	column, b := n.operands[0].stored()
	if column == nil || b.Empty {
		return column, b
	}
	kind := column.term.kindOf(b.Type)
	if kind == n.To || (kind == windows.Bigint && n.To == windows.Float && isExact(b.MinInt) && isExact(b.MaxInt)) {
		return column, b
	}
	return nil, history.Bounds{}
}

// operand returns the node that gives the values of an operand. A stored number that is converted to text and back,
// as in (payload->>'level')::float8, skips the text.
func (n *node) operand(i int) *node {
	o := n.operands[i]
	if n.Loop != sql.LoopConvert || n.To != windows.Float || o.Loop != sql.LoopConvert || o.To != windows.String {
		return o
	}
	column, b := o.operands[0].stored()
	if column != nil && b.Type == history.Number && max(-b.MinFloat, b.MaxFloat) < sql.MaxExact {
		return column
	}
	return o
}

// presentIn returns those of some rows that are not NULL. It reads a column only if the statistics do not tell.
func (n *node) presentIn(rows *rowSet) rowSet {
	if column, b := n.stored(); column != nil && b.Full {
		column.leaveUnknown(rows)
		return *rows
	}
	return both(&n.eval(rows).present, rows)
}

// check finds the single rows of an expression whose values are not needed.
func (n *node) check(rows *rowSet) {
	// A twin can fail to tell a tag, which rejects the row.
	if isPlain := n.Loop == sql.LoopColumn && n.term.origin != sql.FromTwin; isPlain || n.isConstant() {
		return
	}
	if column, _ := n.stored(); column != nil {
		column.leaveUnknown(rows)
		return
	}
	n.eval(rows)
}
