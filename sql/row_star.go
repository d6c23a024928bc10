package sql

import (
	"slices"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// The columns of * are known only with the record, so a row can meet a name twice. As in Stream
// Analytics, the leftmost column of a name counts, and names have no case.

// starValue is a star of the row that is being written, with the record whose members it gives.
type starValue struct {
	out    *output
	record windows.Value
}

// appendStar writes the members of the payload, then of devices the built-in columns. A built-in
// column goes before a member of its name, unless the source is bound.
func (q *Query) appendStar(dst []byte, env *Env, at int, comma bool) ([]byte, bool) {
	out := &q.outputs[at]
	var record windows.Value
	if out.expr != nil {
		record = out.expr.eval(env)
	} else {
		record = env.column(out.at)
	}
	write := func(name string, v *windows.Value) {
		if len(q.outputs) > 1 && q.taken(env, at, name) {
			return
		}
		if comma {
			dst = append(dst, ',')
		}
		comma = true
		dst = jsontext.AppendQuoted(dst, name)
		dst = append(dst, ':')
		dst = jsontext.AppendValue(dst, v)
	}
	if record.Kind() == windows.Record {
		fields := record.Record().Fields
		for i := range fields {
			if out.expr != nil || !q.hides(fields[i].Name) {
				write(fields[i].Name, &fields[i].Value)
			}
		}
	}
	for _, h := range out.hidden {
		name := builtinNames[q.fields[h].builtin]
		if v := env.column(h); !v.IsNull() && !(q.bound && hasMember(&record, name)) {
			write(name, &v)
		}
	}
	env.stars = append(env.stars, starValue{out, record})
	return dst, comma
}

// taken reports whether another column goes before the one that the star at a place has for a name.
func (q *Query) taken(env *Env, at int, name string) bool {
	if !env.spend(len(q.outputs) * fieldWork) {
		return true
	}
	for i := range q.outputs {
		if out := &q.outputs[i]; !out.star && (i < at || out.added) && syntax.EqualNames(out.name, name) {
			return true
		}
	}
	return q.starred(env, name)
}

// omits reports whether a named column is left out of the row.
func (q *Query) omits(env *Env, out *output) bool {
	return !out.added && q.starred(env, out.name)
}

// starred reports whether a star that has been written gives a column of this name.
func (q *Query) starred(env *Env, name string) bool {
	for i := range env.stars {
		s := &env.stars[i]
		if !env.read(&s.record) || hasMember(&s.record, name) && (s.out.expr != nil || !q.hides(name)) {
			return true
		}
		for _, h := range s.out.hidden {
			if v := env.column(h); !v.IsNull() && syntax.EqualNames(builtinNames[q.fields[h].builtin], name) {
				return true
			}
		}
	}
	return false
}

// hides reports whether a built-in column stands in place of a member of the payload.
func (q *Query) hides(member string) bool {
	return (q.FromDevices || q.messages) && !q.bound && builtinOf(member, true) != noBuiltin
}

func hasMember(v *windows.Value, name string) bool {
	return v.Kind() == windows.Record && slices.ContainsFunc(v.Record().Fields, func(f windows.Field) bool { return syntax.EqualNames(f.Name, name) })
}
