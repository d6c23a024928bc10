package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Reads returns the queries whose rows the query reads. A leaf reads records and has none.
func (q *Query) Reads() []Input {
	if q.Input != nil {
		return []Input{{Query: q.Input}}
	}
	return q.Inputs
}

// Parts returns the queries that aggregate into the groups of q: the parts of a union with windows,
// or q alone.
func (q *Query) Parts() []*Query {
	if len(q.Union) > 0 {
		return q.Union
	}
	return []*Query{q}
}

// Nodes returns the tree that gives the rows of a query, with each node after the nodes that it
// reads, and the query itself last.
//
// The leaves read records. Every other node reads typed rows: it is a window or a projection over
// one Input, or an operator over Inputs. A step that is read twice is in the tree twice.
func (q *Query) Nodes() []*Query { return q.appendNodes(nil) }

func (q *Query) appendNodes(nodes []*Query) []*Query {
	for _, in := range q.Reads() {
		for _, part := range in.Query.Parts() {
			nodes = part.appendNodes(nodes)
		}
	}
	return append(nodes, q)
}

// IsLeaf reports whether the query reads the records of a source.
func (q *Query) IsLeaf() bool { return q.Input == nil && q.Inputs == nil }

// Leaves returns the nodes of the query's tree that read records.
func (q *Query) Leaves() []*Query {
	return slices.DeleteFunc(q.Nodes(), func(n *Query) bool { return !n.IsLeaf() })
}

// Leaves returns the nodes of all queries that read records.
func Leaves(queries []*Query) (leaves []*Query) {
	for _, q := range queries {
		leaves = append(leaves, q.Leaves()...)
	}
	return leaves
}

// First returns the first leaf of the query's tree.
func (q *Query) First() *Query {
	for !q.IsLeaf() {
		q = q.Reads()[0].Query
	}
	return q
}

// Shuffles reports whether any node of the query's tree gets rows or partial results from other
// partitions.
func (q *Query) Shuffles() bool {
	return slices.ContainsFunc(q.Nodes(), func(n *Query) bool { return n.TwoStages || n.Exchange })
}

// HasOperator reports whether any node of the query's tree has an [Operator].
func (q *Query) HasOperator() bool {
	return slices.ContainsFunc(q.Nodes(), func(n *Query) bool { return n.Operator != nil })
}

// KeepsState reports whether any node of the query's tree has a window, an operator or DEDUPLICATE BY.
func (q *Query) KeepsState() bool {
	return slices.ContainsFunc(q.Nodes(), func(n *Query) bool { return n.Operator != nil || n.Window != nil || n.Dedup != nil })
}

// Reach returns how far back the node itself looks: see [Operator].
func (q *Query) Reach() windows.Tick {
	switch {
	case q.Operator != nil:
		return q.Operator.Reach()
	case q.Window != nil:
		return q.Window.Longest() + q.Grace
	}
	return 0
}

// Lookback returns how much older than an output row the records can be that the row depends on.
func (q *Query) Lookback() (longest windows.Tick) {
	for _, in := range q.Reads() {
		for _, part := range in.Query.Parts() {
			longest = max(longest, part.Lookback())
		}
	}
	return longest + q.Reach()
}
