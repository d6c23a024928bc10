package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// KeyUses says by which columns a script tells rows apart. A column is known by its last name in lower case, so
// a step that passes a column on under its name does not hide the use.
type KeyUses struct {
	Keys     map[string]bool // in GROUP BY, PARTITION BY, OVER, or the key of a join
	Compared map[string]bool // with = or IN, or as the operand of CASE
	Stamps   map[string]bool // in TIMESTAMP BY or DEDUPLICATE BY
	Shown    map[string]bool // anywhere but in WHERE
}

// KeyUsesOf returns the uses in all nodes of some queries.
func KeyUsesOf(queries []*Query) *KeyUses {
	uses := &KeyUses{Keys: map[string]bool{}, Compared: map[string]bool{}, Stamps: map[string]bool{}, Shown: map[string]bool{}}
	for _, root := range queries {
		for _, q := range root.Nodes() {
			eachPart(q.keyExpressions(), func(x syntax.Expr) { noteColumn(uses.Keys, x) })
			eachPart(q.stampExpressions(), func(x syntax.Expr) { noteColumn(uses.Stamps, x) })
			eachPart(q.shownExpressions(), func(x syntax.Expr) { noteColumn(uses.Shown, x) })
			eachPart(append(q.shownExpressions(), q.Where), uses.noteComparison)
		}
	}
	return uses
}

func (u *KeyUses) noteComparison(x syntax.Expr) {
	switch x := x.(type) {
	case *syntax.BinaryExpr:
		if x.Op == "=" {
			noteColumn(u.Compared, x.X)
			noteColumn(u.Compared, x.Y)
		}
	case *syntax.InList:
		noteColumn(u.Compared, x.X)
	case *syntax.CaseExpr:
		noteColumn(u.Compared, x.Operand)
	}
}

func noteColumn(names map[string]bool, x syntax.Expr) {
	if column, ok := x.(*syntax.ColumnRef); ok && len(column.Path) > 0 {
		names[strings.ToLower(column.Path[len(column.Path)-1])] = true
	}
}

func (q *Query) keyExpressions() []*Expr {
	keys := slices.Concat(q.Keys, q.Over, q.rowKeys)
	for _, in := range q.Inputs {
		for _, out := range in.Query.outputs[:min(max(q.KeyColumns, 0), len(in.Query.outputs))] {
			keys = append(keys, out.expr)
		}
	}
	return keys
}

func (q *Query) stampExpressions() []*Expr {
	if q.Dedup == nil {
		return []*Expr{q.Timestamp}
	}
	return append([]*Expr{q.Timestamp}, q.Dedup.Keys...)
}

// shownExpressions returns the expressions whose values reach the query's rows. An element may be nil.
func (q *Query) shownExpressions() []*Expr {
	shown := slices.Concat(q.Keys, q.Over, q.rowKeys, q.Args)
	for _, out := range q.outputs {
		shown = append(shown, out.expr)
	}
	return shown
}

func eachPart(expressions []*Expr, visit func(syntax.Expr)) {
	for _, x := range expressions {
		if x != nil {
			syntax.FindExpr(x.syntax, func(part syntax.Expr) bool {
				visit(part)
				return false
			})
		}
	}
}

// ShowsProperties reports whether the rows of a leaf can depend on an application property, such as the MQTT
// topic, in another way than by WHERE.
func (q *Query) ShowsProperties() (shows bool) {
	if !slices.ContainsFunc(q.metadata, func(name string) bool { return strings.HasPrefix(strings.ToLower(name), "user") }) {
		return false
	}

	eachPart(q.shownExpressions(), func(x syntax.Expr) {
		call, isCall := x.(*syntax.Call)
		shows = shows || (isCall && strings.EqualFold(call.Name, "GetMetadataPropertyValue"))
	})
	return shows || q.Applies()
}

// Field returns the value of a field of the environment's query in the current record.
func (e *Env) Field(f PayloadField) *windows.Value { return &e.values[e.index[f.index]] }
