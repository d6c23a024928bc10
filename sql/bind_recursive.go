package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows/errkind"
)

// recursion is a step of WITH RECURSIVE. Its last SELECT reads the rows of the previous round under the step's name.
// That name means the separate step self, so that the tree of the script has no cycle.
type recursion struct {
	step, self *syntax.Step
	// node is set while the last SELECT is bound, until that SELECT has named the step.
	node *recursiveNode
}

// recursiveNode is a recursive step or, without inputs, the previous round of such a step.
type recursiveNode struct {
	valuesNode
	given  *Given
	header []Column
	inputs []*Stage
}

func (n *recursiveNode) stage(b *binder, _ []syntax.Expr) *Stage {
	stage := n.valuesNode.stage(b, nil)
	stage.Given, stage.Inputs = n.given, n.inputs
	return stage
}

// withSelf returns the steps that the queries of a step can name.
func (b *binder) withSelf(step *syntax.Step, steps []*syntax.Step) []*syntax.Step {
	if !step.Recursive {
		return steps
	}
	if b.given.recursions == nil {
		b.given.recursions = map[*syntax.Step]*recursion{}
	}
	r := &recursion{step: step, self: &syntax.Step{Pos: step.Pos, Name: step.Name}}
	b.given.recursions[r.step], b.given.recursions[r.self] = r, r
	return append(slices.Clip(steps), r.self)
}

// recursiveSource binds a name that means a recursive step. It returns nil if the step turns out to be ordinary.
func (b *binder) recursiveSource(item *syntax.SourceItem, r *recursion) *relation {
	at, last := item.Pos, len(r.step.Queries)-1
	repeated := r.step.Queries[last]
	if item.Step == r.self {
		if r.node == nil || !slices.Contains(repeated.Sources(), item) {
			b.fail(syntax.ErrorOf(errkind.NotSupported, at, "UNION ALL, and the name once in the FROM of the last SELECT, without ORDER BY or LIMIT",
				"this recursive use of %s is not supported", syntax.Clip(item.Name)))
			return &relation{block: b.oneRow(at)}
		}
		round := &recursiveNode{given: &Given{RoundOf: r.node.given}, header: r.node.header}
		r.node = nil
		return b.relationOf(at, round, &round.valuesNode, round.header)
	}
	if last == 0 || repeated.IsOrdered() || !slices.ContainsFunc(repeated.Sources(), func(s *syntax.SourceItem) bool { return s.Step == r.self }) {
		return nil
	}
	n := &recursiveNode{given: &Given{}}
	first := b.query(r.step.Queries[:last], &scope{merged: &relation{}})
	b.rename(first, at, r.step.Columns)
	for _, c := range first.visible() {
		n.header = append(n.header, Column{Name: c.name, Type: b.types[c.x]})
	}
	r.node = n
	next := b.query(r.step.Queries[last:], &scope{merged: &relation{}})
	if !slices.EqualFunc(n.header, next.visible(), func(want Column, c column) bool {
		t := b.types[c.x]
		return t == want.Type || b.isUntyped(c.x) || (t.IsInteger() && want.Type.IsNumber())
	}) {
		b.fail(syntax.ErrorAt(repeated.Pos, "as many columns as before UNION ALL, cast to the same types", "the recursive SELECT has different columns"))
	}
	for _, part := range []*relation{first, next} {
		var values []syntax.Expr
		for _, c := range part.visible() {
			values = append(values, c.x)
		}
		n.inputs = append(n.inputs, b.project(part.block, numbered(values)))
	}
	return b.relationOf(at, n, &n.valuesNode, n.header)
}
