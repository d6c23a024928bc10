package sql

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gemello/gemello/sql/syntax"
)

// fieldUse is a place in the text where a query reads a member of the payload.
type fieldUse struct {
	at   syntax.Pos
	path []string
}

// PayloadField is a column in the text with which a query reads a member of its records' payloads.
type PayloadField struct {
	syntax.Pos
	Path  []string
	index int // in Query.fields
}

// PayloadFields returns the columns with which a query reads the payloads of its records.
func (q *Query) PayloadFields() (list []PayloadField) {
	for _, use := range q.uses {
		i := slices.IndexFunc(q.fields, func(f field) bool { return f.builtin == noBuiltin && slices.Equal(f.path, use.path) })
		if use.path != nil && i >= 0 {
			list = append(list, PayloadField{use.at, use.path, i})
		}
	}
	return list
}

// Has reports whether a field of the environment's query is not NULL in the current record.
func (e *Env) Has(f PayloadField) bool { return !e.values[e.index[f.index]].IsNull() }

// SourceField is a member of the payloads of a source.
type SourceField struct {
	Source      string
	FromDevices bool
	Path        []string
}

// FieldReference is a column in the text of a script that reads from the payload. Built-in columns
// and the columns that steps or APPLY define are no such references.
type FieldReference struct {
	syntax.Pos
	// Fields are the members that the column stands for: one, or several behind a UNION or *.
	Fields []SourceField

	names []writtenName // of the column as it is written, such as d, gps and lat
}

// writtenName is a name in the text. end is the position after it.
type writtenName struct {
	name       string
	start, end syntax.Pos
}

// FieldReferences returns the references of the queries that were compiled from a script, in the
// order of the text.
func FieldReferences(script string, queries []*Query) []FieldReference {
	refs := map[syntax.Pos]*FieldReference{}
	for _, q := range Leaves(queries) {
		for _, use := range q.uses {
			if use.path == nil {
				continue // see withdrawUse
			}
			if refs[use.at] == nil {
				refs[use.at] = &FieldReference{Pos: use.at}
			}
			r := refs[use.at]
			if !slices.ContainsFunc(r.Fields, func(f SourceField) bool { return f.Source == q.Source && slices.Equal(f.Path, use.path) }) {
				r.Fields = append(r.Fields, SourceField{q.Source, q.FromDevices, use.path})
			}
		}
	}
	var open *FieldReference // whose path is being read
	dotted := false
	l := syntax.NewLexer(script, &syntax.Options{})
	for t := l.Next(); t.Kind != syntax.TokenEnd; t = l.Next() {
		if !dotted && !t.Is(".") {
			open = refs[t.Pos]
		}
		if dotted = t.Is("."); open != nil && !dotted {
			open.names = append(open.names, writtenName{t.Text, t.Pos, l.Pos()})
		}
	}
	list := make([]FieldReference, 0, len(refs))
	for _, at := range slices.SortedFunc(maps.Keys(refs), func(a, b syntax.Pos) int { return cmp.Or(a.Line-b.Line, a.Column-b.Column) }) {
		list = append(list, *refs[at])
	}
	return list
}

// Span returns where the text has the names path[from:to] of one of the reference's fields, with
// their length in characters. It reports false if they are not written there on one line, as when
// a step has renamed them.
func (r *FieldReference) Span(path []string, from, to int) (at syntax.Pos, length int, ok bool) {
	shift := len(r.names) - len(path) // the paths end alike, but may start with an alias
	if from+shift < 0 || !slices.EqualFunc(r.names[from+shift:to+shift], path[from:to], func(w writtenName, name string) bool { return syntax.EqualNames(w.name, name) }) {
		return syntax.Pos{}, 0, false
	}
	start, end := r.names[from+shift].start, r.names[to+shift-1].end
	return start, end.Column - start.Column, start.Line == end.Line
}
