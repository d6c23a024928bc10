package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// recordOr compiles an expression; where it is the record of the source, that is what * gives.
func (c *compiler) recordOr(x syntax.Expr) (code, error) {
	if y, ok := syntax.AsSpelled(x); ok && syntax.IsRecord(syntax.InPlan(x)) {
		return c.spelled(y, c.recordOr)
	}
	if !syntax.IsRecord(x) || c.windowed {
		return c.expr(x)
	}
	if in := c.q.Input; in != nil {
		if slices.ContainsFunc(in.outputs, func(o output) bool { return o.star }) {
			items, parts := make([]syntax.SelectItem, len(in.outputs)), make([]code, len(in.outputs))
			for i, out := range in.outputs {
				items[i] = syntax.SelectItem{Alias: out.name, Star: out.star, Added: out.added}
				parts[i] = varying(func(e *Env) windows.Value { return e.row[i] })
			}
			return joinedRecord(items, parts), nil
		}
		return varying(func(e *Env) windows.Value {
			o := e.scratch.newObject(len(in.outputs))
			for i := range in.outputs {
				o.Fields = append(o.Fields, windows.Field{Name: in.outputs[i].name, Value: e.row[i]})
			}
			return e.record(o)
		}), nil
	}
	out, q := c.starOutput(), c.q
	return varying(func(e *Env) windows.Value {
		payload := e.column(out.at)
		if !e.read(&payload) {
			return windows.Value{}
		}
		if payload.Kind() == windows.Record && len(out.hidden) == 0 && !q.FromDevices && !q.messages {
			return e.record(payload.Record())
		}
		o := &windows.Object{}
		if payload.Kind() == windows.Record {
			o.Fields = make([]windows.Field, 0, len(payload.Record().Fields)+len(out.hidden))
			for _, f := range payload.Record().Fields {
				if !q.hides(f.Name) {
					o.Fields = append(o.Fields, f)
				}
			}
		}
		for _, h := range out.hidden {
			name := builtinNames[q.fields[h].builtin]
			if v := e.column(h); !v.IsNull() && !(q.bound && hasMember(&payload, name)) {
				o.Fields = append(o.Fields, windows.Field{Name: name, Value: v})
			}
		}
		return e.record(o)
	}), nil
}

// record returns a record that the query has made, unless it is too large. Its members may be
// shared, so its size must be checked before anything writes it out.
func (e *Env) record(o *windows.Object) windows.Value {
	if v := windows.RecordOf(o); e.copies(&v) {
		return v
	}
	return windows.Value{}
}

// columnOrRecord compiles a name that is also the alias of the source. A member of that name comes
// first, as it always has.
func (c *compiler) columnOrRecord(x *syntax.ColumnRef, column code) (code, error) {
	record, err := c.recordOr(&syntax.ColumnRef{Pos: x.Pos, Own: true})
	c.meaning[c.folded(x)+" or the record"] = true
	return varying(func(e *Env) windows.Value {
		if v := column.eval(e); !v.IsNull() {
			return v
		}
		return record.eval(e)
	}), err
}

// record compiles the record of a step.
func (c *compiler) record(x *syntax.RecordExpr) (code, error) {
	parts := make([]code, len(x.Items))
	for i, item := range x.Items {
		of := item.Expr
		if item.Star && of == nil {
			of = &syntax.ColumnRef{Pos: item.Pos, Own: true}
		}
		var err error
		if parts[i], err = c.recordOr(of); err != nil {
			return code{}, err
		}
	}
	return joinedRecord(x.Items, parts), nil
}

// joinedRecord makes a record of the values of some items. The value of a star gives its members.
func joinedRecord(items []syntax.SelectItem, parts []code) code {
	stars := slices.ContainsFunc(items, func(i syntax.SelectItem) bool { return i.Star })
	return varying(func(e *Env) windows.Value {
		if stars && len(items) == 1 {
			return e.starRecord(parts[0].eval(e))
		}
		o := e.scratch.newObject(len(parts))
		for i := range items {
			item := &items[i]
			v := parts[i].eval(e)
			if !stars {
				o.Fields = append(o.Fields, windows.Field{Name: item.Alias, Value: v})
				continue
			}
			fields := []windows.Field{{Name: item.Alias, Value: v}}
			if item.Star {
				if fields = nil; v.Kind() == windows.Record {
					fields = v.Record().Fields
				}
			}
			left := windows.RecordOf(&windows.Object{Fields: o.Fields})
			if !e.spend(len(fields) * (len(o.Fields) + 1) * fieldWork) {
				return windows.Value{}
			}
			o.Fields = slices.Grow(o.Fields, len(fields))
			for _, f := range fields { // as in a row, the leftmost column of a name counts
				if hasMember(&left, f.Name) {
					continue
				}
				o.Fields = append(o.Fields, f)
			}
		}
		return e.record(o)
	})
}

// starRecord is joinedRecord for a single star, which needs no copy. It spends the same work.
func (e *Env) starRecord(v windows.Value) windows.Value {
	if v.Kind() != windows.Record {
		v = windows.RecordOf(&windows.Object{})
	}
	if !e.read(&v) {
		return windows.Value{}
	}
	return e.record(v.Record())
}

// wholeRecordOf is the record that a query selects, for the one that reads it.
func wholeRecordOf(s *syntax.Select, x *syntax.ColumnRef) syntax.Expr {
	record := &syntax.RecordExpr{Pos: x.Pos, Items: s.Items}
	if !passesAll(s) {
		return record
	}
	if len(s.Items) > 1 {
		return syntax.Spell(record, x)
	}
	return x
}

// passesAll reports whether a query selects nothing but *.
func passesAll(s *syntax.Select) bool {
	first := s.Items[0]
	return first.Star && first.Expr == nil && !slices.ContainsFunc(s.Items[1:], func(i syntax.SelectItem) bool { return !i.Added })
}
