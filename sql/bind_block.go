package sql

import (
	"slices"
	"strings"
)

// planNode is a stage before it is known which of its columns are used.
type planNode interface {
	// provides reports whether the node's rows can have a column.
	provides(name string) bool
	// stage compiles the node. Its rows have at least the columns that needed refers to.
	stage(b *binder, needed []expr) *Stage
	// size is a guess of the number of rows, good only for comparing.
	size() int
}

// The guesses of planNode.size.
const (
	fewRows = iota
	rowsOfGroups
	rowsOfRecords
)

// block is an ordinary finite query without its columns. It reads either a source or the rows of a node.
type block struct {
	pos   Pos
	from  *sourceItem
	input planNode
	scans bool // from is a source, and no step

	where, having expr
	group         []groupItem
	grouped       bool
	ordering      ordering
	// streams says that the block has constructs of pipelines, and written is then its SELECT.
	streams bool
	written *selectStmt

	// exports are the expressions that later blocks use. A column of the input passes through under its own name.
	exports  []selectItem
	exported map[any]expr // by the expression, or by the text of a column
}

// blockWork is what a block counts for, since each becomes a stage with buffers.
const blockWork = 200

func (b *binder) newBlock(at Pos, input planNode) *block {
	b.charge(at, blockWork)
	return &block{pos: at, input: input, exported: map[any]expr{}}
}

// newColumn returns a reference to a new column, whose name is the text for error messages, if that is free.
func (b *binder) newColumn(at Pos, text string, t Type) expr {
	name := clip(text)
	if _, taken := b.columnTypes[strings.ToLower(name)]; taken || name == "" {
		name += " #" + decimal(len(b.columnTypes))
	}
	b.columnTypes[strings.ToLower(name)] = t
	return b.typed(rowColumn(at, name), t)
}

// export returns what stands for an expression of a block in the blocks after it.
func (b *binder) export(k *block, x expr) expr {
	var id any = x
	if r, ok := x.(*columnRef); ok && k.input != nil && len(r.path) == 1 {
		return x
	} else if ok {
		id = PathText(r.path) // so that GROUP BY finds its column again
	}
	ref := k.exported[id]
	if ref == nil {
		ref = b.newColumn(x.position(), printExpr(x), b.types[x])
		k.exports, k.exported[id] = append(k.exports, selectItem{pos: x.position(), expr: x, alias: columnPath(ref)[0]}), ref
	}
	return b.retyped(ref, b.types[x]) // a cast can give the same column another type
}

// exportOf returns the expression that the block exports under a name, or nil.
func (k *block) exportOf(name string) expr {
	if i := slices.IndexFunc(k.exports, func(item selectItem) bool { return item.alias == name }); i >= 0 {
		return k.exports[i].expr
	}
	return nil
}

// inside is the opposite of export: it returns an expression of a later block as one of the block k.
func (b *binder) inside(k *block, x expr) expr {
	y, _ := rewrite(x, func(r *columnRef) (expr, error) {
		if own := k.exportOf(r.path[0]); own != nil {
			return memberAt(b.shared(own), r.Pos, r.path[1:]), nil
		}
		return r, nil
	})
	return y
}

// references returns one reference to each column that some expressions use.
func references(xs ...expr) (refs []expr) {
	seen := map[string]bool{}
	for _, x := range xs {
		_, _ = rewrite(x, func(r *columnRef) (expr, error) {
			if len(r.path) > 0 && !seen[r.path[0]] {
				seen[r.path[0]], refs = true, append(refs, rowColumn(r.Pos, r.path[0]))
			}
			return r, nil
		})
	}
	return refs
}

// filter adds a condition to a block that does not group yet. Above a join, the condition goes as far down as
// it can, so that it selects the files of the history, and so that the join holds fewer rows.
func (b *binder) filter(k *block, condition expr) {
	for _, x := range conjuncts(nil, condition, map[expr]bool{}) {
		n, joins := k.input.(*joinNode)
		if !joins || b.err != nil {
			k.where = and(k.where, x)
		} else if side := n.sideOf(x); side >= 0 && !n.keeps[1-side] {
			b.filter(n.sides[side], b.inside(n.sides[side], x))
		} else if n.keeps == [2]bool{} {
			n.on = and(n.on, x)
		} else {
			k.where = and(k.where, x)
		}
	}
}

func (k *block) provides(name string) bool {
	return k.exportOf(name) != nil || k.input != nil && k.input.provides(name)
}

func (k *block) size() int {
	switch {
	case k.ordering.limit != nil || k.grouped && len(k.group) == 0:
		return fewRows
	case k.grouped || k.from != nil && k.from.name == TwinsSource:
		return rowsOfGroups
	case k.input != nil:
		return k.input.size()
	}
	return rowsOfRecords
}

func (k *block) stage(b *binder, needed []expr) *Stage {
	var items []selectItem
	passes := k.input != nil && k.where == nil && !k.grouped && k.ordering.isZero()
	for _, ref := range references(needed...) {
		item := selectItem{pos: ref.position(), expr: ref, alias: columnPath(ref)[0]}
		if own := k.exportOf(item.alias); own != nil {
			item.expr, passes = own, false
		}
		items = append(items, item)
	}
	if passes {
		return k.input.stage(b, needed)
	}
	return b.project(k, items)
}

// numbered returns items for columns that are known by their position.
func numbered(xs []expr) (items []selectItem) {
	for i, x := range xs {
		items = append(items, selectItem{pos: x.position(), expr: x, alias: "#" + decimal(i+1)})
	}
	return items
}

// project compiles a block with some columns.
func (b *binder) project(k *block, items []selectItem) *Stage {
	if len(items) == 0 { // as for COUNT(*), but a SELECT needs a column
		items = numbered([]expr{integerAt(k.pos, 1)})
	}
	stage := &Stage{ordering: &k.ordering}
	for _, item := range items {
		stage.columns = append(stage.columns, Column{Name: item.alias, Type: b.columnTypes[strings.ToLower(item.alias)]})
	}
	s := &selectStmt{pos: k.pos, items: items, from: k.from, where: k.where, group: slices.Clone(k.group), having: k.having}
	if q := k.written; q != nil {
		s.applies, s.hold, s.bounds, s.grace = q.applies, q.hold, q.bounds, q.grace
	}
	for i, key := range k.ordering.keys {
		s.items = append(s.items, selectItem{pos: key.x.position(), expr: key.x, alias: sortKeyAlias + decimal(i)})
	}
	if k.grouped {
		b.chooseWindow(s, k)
	}
	if k.input != nil {
		s.from = &sourceItem{pos: k.pos}
		stage.Inputs = []*Stage{k.input.stage(b, b.clausesOf(s))}
		s.input, s.resolved = &selectStmt{pos: k.pos, from: s.from, feed: stage.Inputs[0].feed()}, true
	} else {
		b.clausesOf(s)
	}
	if b.err == nil {
		stage.Queries = b.output(s, 0)
	}
	return stage
}

// clausesOf returns the expressions of a query, and reports the constructs that no block can compute.
func (b *binder) clausesOf(s *selectStmt) (clauses []expr) {
	if b.err != nil {
		return nil
	}
	visitQuery(s, func(x expr) bool {
		clauses = append(clauses, x)
		return false
	})
	for _, clause := range clauses {
		switch x := findExpr(clause, func(x expr) bool {
			f, isCall := x.(*call)
			return isOuterRef(x) || isWindowCall(x) || isCall && f.name == rowOfValues
		}); {
		case x == nil:
		case isOuterRef(x):
			b.fail(errOuterReference(x.position()))
		case isWindowCall(x):
			b.fail(errorAt(x.position(), "", "a window function is allowed only in SELECT and ORDER BY, and not inside an aggregate or another window function; compute it in a subquery"))
		default:
			b.fail(errorAt(x.position(), "", "a list of values in brackets is allowed only before IN with a subquery; compare each value on its own"))
		}
	}
	return clauses
}
