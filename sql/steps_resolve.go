package sql

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// membersOfColumn reports whether an item is column.*, rather than * or source.*.
func membersOfColumn(s *syntax.Select, item syntax.SelectItem) bool {
	return len(item.Qualifier) > 1 || len(item.Qualifier) == 1 && !s.From.IsCalled(item.Qualifier[0])
}

// prepare settles what a query means as it was typed, before its step st, if it has one, is put
// in. It returns the number of the query's expression nodes.
func (u *compilation) prepare(q *syntax.Select, st *step) (size int, err error) {
	if q.Resolved { // a lowering has made it
		return len(q.Items), u.spend(q.Pos, len(q.Items))
	}
	if q.Having != nil && len(q.Group) == 0 { // a filter that may use aliases
		filter, _ := syntax.Rewrite(q.Having, func(x *syntax.ColumnRef) (syntax.Expr, error) {
			if item := q.Aliased(x); item != nil {
				return item, nil
			}
			return x, nil
		})
		q.Where, q.Having = and(q.Where, filter), nil
	}
	for _, item := range q.Items {
		if membersOfColumn(q, item) && len(item.Qualifier) == 1 && syntax.EqualNames(item.Qualifier[0], q.From.Name) {
			return 0, syntax.ErrorAt(item.Pos, "the alias of the source before .*", "the source %s has an alias, so its name cannot be used here", syntax.Clip(item.Qualifier[0]))
		}
	}
	u.markHidden(q)
	for _, a := range q.Applies {
		if a.Pos.After(u.lastApply) {
			u.lastApply = a.Pos
		}
		if a.Function == "GetRecordProperties" {
			markRecord(q, a.Arg)
		}
	}
	// A topic may well be named after a column of its records, which some of them lack. So its
	// name, unlike an alias, is not taken for the record wherever that would be possible.
	topic, bound := boundTo(u.o.Inputs, q.From.Name)
	aliased := q.From.Alias != "" || st == nil && (bound || syntax.EqualNames(topic, DevicesSource) || syntax.EqualNames(topic, "input"))
	for _, item := range q.Items {
		if aliased {
			markRecord(q, item.Expr)
		}
	}
	syntax.VisitQuery(q, func(x syntax.Expr) bool {
		size++
		if f, ok := x.(*syntax.Call); ok && syntax.IsUserCall(f.Name) {
			u.noteUserCall(q, f)
		}
		if f, ok := x.(*syntax.Call); ok && len(f.Args) > 0 {
			switch name := strings.ToUpper(f.Name); {
			case name == "GETRECORDPROPERTYVALUE", aliased && (name == "LAG" || name == "LAST") && !f.Star:
				markRecord(q, f.Args[0])
			case aliased && slices.Contains(takeRecords, name):
				markRecord(q, f.Args[len(f.Args)-1])
			}
		}
		if c, ok := x.(*syntax.CastExpr); ok && aliased && (c.Kind == windows.Record || c.Kind == windows.String) {
			markRecord(q, c.X)
		}
		return size <= maxCompileWork
	})
	return size, u.spend(q.Pos, size)
}

// takeRecords are the functions whose last argument may be the whole record.
var takeRecords = []string{"GETTYPE", "COLLECT", "COLLECTTOP", "TOPONE", "FIRST", "LASTVALUE"}

// markRecord notes that x, if it is the name of the source, may mean the record.
func markRecord(s *syntax.Select, x syntax.Expr) {
	if c, ok := x.(*syntax.ColumnRef); ok && len(c.Path) == 1 && s.From.IsCalled(c.Path[0]) {
		c.OrRecord = true
	}
}

// markHidden finds the items that a * to their left is sure to hide, and warns about them.
func (u *compilation) markHidden(q *syntax.Select) {
	star := false
	for i := range q.Items {
		item := &q.Items[i]
		if star = star || item.Star && !membersOfColumn(q, *item); !star || item.Alias == "" {
			continue
		}
		_, _ = syntax.Rewrite(item.Expr, func(x *syntax.ColumnRef) (syntax.Expr, error) {
			named := len(x.Path) == 1 || len(x.Path) == 2 && q.From.IsCalled(x.Path[0])
			item.Hidden = item.Hidden || named && syntax.EqualNames(x.Path[len(x.Path)-1], item.Alias) && syntax.Expr(x) != item.Expr
			return x, nil
		})
		if item.Hidden {
			u.warnings = append(u.warnings, syntax.WarningAt(item.Pos, "the column "+syntax.Clip(item.Alias)+" of * comes first and hides this expression; to replace that column, write the expression before *"))
		}
	}
}

// resolve returns a query whose columns need no alias, with a name for each item.
func (u *compilation) resolve(q *syntax.Select) (*syntax.Select, error) {
	if q.Resolved {
		return q, nil
	}
	c := *q
	c.Applies, c.Resolved = nil, true
	numbers := map[string]int{} // of the applies by alias
	for _, a := range q.Applies {
		b := *a
		if b.Number == 0 {
			u.applies++
			b.Number = u.applies
		}
		if b.Reference != nil {
			u.tables[b.Number] = b.Alias
		}
		numbers[strings.ToLower(b.Alias)] = b.Number
		c.Applies = append(c.Applies, &b)
	}
	isSource := q.From.IsCalled
	column := func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if x.Own {
			return x, nil
		}
		y := &syntax.ColumnRef{Pos: x.Pos, Path: x.Path, Own: true}
		if n := numbers[strings.ToLower(x.Path[0])]; n > 0 {
			y.Path, y.Apply = x.Path[1:], n
		} else if len(x.Path) > 1 && isSource(x.Path[0]) {
			y.Path = x.AfterSource()
		} else if isSource(x.Path[0]) {
			y.NamesSource, y.OrRecord = true, x.OrRecord
		}
		return y, nil
	}
	c.Items = nil
	for i, item := range q.Items {
		switch {
		case !item.Star && item.Alias == "":
			item.Alias = syntax.DefaultName(item.Expr, i)
		case item.Star && len(item.Qualifier) == 1 && isSource(item.Qualifier[0]):
			item.Qualifier = nil
		case item.Star && len(item.Qualifier) > 0:
			item.Expr, item.Qualifier = item.QualifierColumn(), nil
		}
		c.Items = append(c.Items, item)
		if item.Star && q.Items[i].Expr == nil && len(q.Items[i].Qualifier) == 0 && len(q.Group) == 0 {
			for _, a := range c.Applies {
				if a.Reference != nil {
					continue // its columns have a star of their own
				}
				c.Items = append(c.Items, syntax.SelectItem{Pos: item.Pos, Alias: a.Alias, Added: true, Expr: &syntax.ColumnRef{Pos: item.Pos, Own: true, Apply: a.Number}})
			}
		}
	}
	isAlias := func(x *syntax.ColumnRef) bool { return !x.Own && c.Aliased(x) != nil }
	// Within an aggregate, a name is a column of the input even if an item has it as its alias.
	aggregate := func(x syntax.Expr) (syntax.Expr, bool) {
		if f, ok := x.(*syntax.Call); !ok || !syntax.IsAggregate(f) {
			return nil, false
		}
		y, _ := syntax.Rewrite(x, func(x *syntax.ColumnRef) (syntax.Expr, error) {
			y, _ := column(x)
			if isAlias(x) {
				return syntax.Spell(y, x), nil
			}
			return y, nil
		})
		return y, true
	}
	c.Having = nil
	r, err := syntax.RewriteQuery(&c, column, column)
	if err != nil {
		return nil, err
	}
	r.Having, err = syntax.RewriteWhole(q.Having, aggregate, func(x *syntax.ColumnRef) (syntax.Expr, error) {
		if isAlias(x) {
			return x, nil
		}
		return column(x)
	})
	return r, err
}
