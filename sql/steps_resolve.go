package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/windows"
)

// isCalled reports whether a name means the source: its alias, or without one its name.
func (s *sourceItem) isCalled(name string) bool {
	if s.alias != "" {
		return equalNames(name, s.alias)
	}
	return equalNames(name, s.name)
}

// membersOfColumn reports whether an item is column.*, rather than * or source.*.
func (s *selectStmt) membersOfColumn(item selectItem) bool {
	return len(item.qualifier) > 1 || len(item.qualifier) == 1 && !s.from.isCalled(item.qualifier[0])
}

// prepare settles what a query means as it was typed, before its step st, if it has one, is put
// in. It returns the number of the query's expression nodes.
func (u *compilation) prepare(q *selectStmt, st *step) (size int, err error) {
	if q.resolved { // a lowering has made it
		return len(q.items), u.spend(q.pos, len(q.items))
	}
	if q.having != nil && len(q.group) == 0 { // a filter that may use aliases
		filter, _ := rewrite(q.having, func(x *columnRef) (expr, error) {
			if item := q.aliased(x); item != nil {
				return item, nil
			}
			return x, nil
		})
		q.where, q.having = and(q.where, filter), nil
	}
	for _, item := range q.items {
		if q.membersOfColumn(item) && len(item.qualifier) == 1 && equalNames(item.qualifier[0], q.from.name) {
			return 0, errorAt(item.pos, "the alias of the source before .*", "the source %s has an alias, so its name cannot be used here", clip(item.qualifier[0]))
		}
	}
	u.markHidden(q)
	for _, a := range q.applies {
		if a.pos.after(u.lastApply) {
			u.lastApply = a.pos
		}
		if a.formerName {
			u.usesNew("GetElements")
		}
		if a.function == "GetRecordProperties" {
			q.markRecord(a.arg)
		}
	}
	// A topic may well be named after a column of its records, which some of them lack. So its
	// name, unlike an alias, is not taken for the record wherever that would be possible.
	topic, bound := boundTo(u.o.Inputs, q.from.name)
	aliased := q.from.alias != "" || st == nil && (bound || equalNames(topic, DevicesSource) || equalNames(topic, "input"))
	for _, item := range q.items {
		if aliased {
			q.markRecord(item.expr)
		}
	}
	visitQuery(q, func(x expr) bool {
		size++
		if f, ok := x.(*call); ok && isUserCall(f.name) {
			u.noteUserCall(q, f)
		}
		if f, ok := x.(*call); ok && len(f.args) > 0 {
			switch name := strings.ToUpper(f.name); {
			case name == "GETRECORDPROPERTYVALUE", aliased && (name == "LAG" || name == "LAST") && !f.star:
				q.markRecord(f.args[0])
			case aliased && slices.Contains(takeRecords, name):
				q.markRecord(f.args[len(f.args)-1])
			}
		}
		if c, ok := x.(*castExpr); ok && aliased && (c.typ == windows.Record || c.typ == windows.String) {
			q.markRecord(c.x)
		}
		return size <= maxCompileWork
	})
	return size, u.spend(q.pos, size)
}

// takeRecords are the functions whose last argument may be the whole record.
var takeRecords = []string{"GETTYPE", "COLLECT", "COLLECTTOP", "TOPONE", "FIRST", "LASTVALUE"}

// markRecord notes that x, if it is the name of the source, may mean the record.
func (s *selectStmt) markRecord(x expr) {
	if c, ok := x.(*columnRef); ok && len(c.path) == 1 && s.from.isCalled(c.path[0]) {
		c.orRecord = true
	}
}

// markHidden finds the items that a * to their left is sure to hide, and warns about them.
func (u *compilation) markHidden(q *selectStmt) {
	star := false
	for i := range q.items {
		item := &q.items[i]
		if star = star || item.star && !q.membersOfColumn(*item); !star || item.alias == "" {
			continue
		}
		_, _ = rewrite(item.expr, func(x *columnRef) (expr, error) {
			named := len(x.path) == 1 || len(x.path) == 2 && q.from.isCalled(x.path[0])
			item.hidden = item.hidden || named && equalNames(x.path[len(x.path)-1], item.alias) && expr(x) != item.expr
			return x, nil
		})
		if item.hidden && !u.legacy() {
			u.warnings = append(u.warnings, Warning{item.pos, "the column " + clip(item.alias) + " of * comes first and hides this expression; to replace that column, write the expression before *"})
		}
	}
}

// resolve returns a query whose columns need no alias, with a name for each item.
func (u *compilation) resolve(q *selectStmt) (*selectStmt, error) {
	if q.resolved {
		return q, nil
	}
	c := *q
	c.applies, c.resolved = nil, true
	numbers := map[string]int{} // of the applies by alias
	for _, a := range q.applies {
		b := *a
		if b.number == 0 {
			u.applies++
			b.number = u.applies
		}
		if b.reference != nil {
			u.tables[b.number] = b.alias
		}
		numbers[strings.ToLower(b.alias)] = b.number
		c.applies = append(c.applies, &b)
	}
	isSource := q.from.isCalled
	column := func(x *columnRef) (expr, error) {
		if x.own {
			return x, nil
		}
		y := &columnRef{Pos: x.Pos, path: x.path, own: true}
		if n := numbers[strings.ToLower(x.path[0])]; n > 0 {
			y.path, y.apply = x.path[1:], n
		} else if len(x.path) > 1 && isSource(x.path[0]) {
			y.path = u.afterAlias(x.path)
		} else if isSource(x.path[0]) {
			y.namesSource, y.orRecord = true, x.orRecord
		}
		return y, nil
	}
	c.items = nil
	for i, item := range q.items {
		switch {
		case !item.star && item.alias == "":
			item.alias = defaultName(item.expr, i)
		case item.star && len(item.qualifier) == 1 && isSource(item.qualifier[0]):
			item.qualifier = nil
		case item.star && len(item.qualifier) > 0:
			item.expr, item.qualifier = &columnRef{Pos: item.pos, path: item.qualifier}, nil
		}
		c.items = append(c.items, item)
		if item.star && q.items[i].expr == nil && len(q.items[i].qualifier) == 0 && len(q.group) == 0 {
			for _, a := range c.applies {
				if a.reference != nil {
					continue // its columns have a star of their own
				}
				c.items = append(c.items, selectItem{pos: item.pos, alias: a.alias, added: true, expr: &columnRef{Pos: item.pos, own: true, apply: a.number}})
			}
		}
	}
	isAlias := func(x *columnRef) bool { return !x.own && c.aliased(x) != nil }
	// Within an aggregate, a name is a column of the input even if an item has it as its alias.
	aggregate := func(x expr) (expr, bool) {
		if f, ok := x.(*call); !ok || !aggregates(f) {
			return nil, false
		}
		y, _ := rewrite(x, func(x *columnRef) (expr, error) {
			y, _ := column(x)
			if isAlias(x) {
				return correct(x, y), nil
			}
			return y, nil
		})
		return y, true
	}
	c.having = nil
	r, err := rewriteQuery(&c, column, column)
	if err != nil {
		return nil, err
	}
	r.having, err = rewriteWhole(q.having, aggregate, func(x *columnRef) (expr, error) {
		if isAlias(x) {
			return x, nil
		}
		return column(x)
	})
	return r, err
}
