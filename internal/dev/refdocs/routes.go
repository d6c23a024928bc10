package refdocs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"
)

// Entries returns the reference of the routes, named by their tags. Each tag has the rows of a
// table of routes, followed by a section for each route.
func (a *API) Entries() []Entry {
	var rows, sections []Entry
	w := routeWriter{a, map[string]string{}}
	for _, o := range a.Operations {
		rows = append(rows, Entry{o.Tags[0], Row(o.Method, o.link(o.Path), o.Right, o.Summary)})
		sections = append(sections, Entry{o.Tags[0], w.section(o)})
	}
	return append(rows, sections...)
}

// link returns a link to the operation's section.
func (o Operation) link(text string) string {
	anchor := strings.NewReplacer("/", "", "{", "", "}", "", ".", "").Replace(o.Method + "-" + o.Path)
	return fmt.Sprintf("[`%s`](#%s)", text, strings.ToLower(anchor))
}

type routeWriter struct {
	*API
	described map[string]string // by schema reference: where the schema's fields are listed
}

func (w routeWriter) section(o Operation) string {
	text := fmt.Sprintf("\n### %s %s\n", o.Method, o.Path)
	if o.Description != "" {
		text += "\n" + o.Description + "\n"
	}
	if rows := w.parameterRows(o); rows != "" {
		text += "\n" + Header("Parameter", "Type", "Description") + rows
	}
	return text + w.request(o) + "\n" + w.responseList(o)
}

func (w routeWriter) parameterRows(o Operation) (rows string) {
	for _, p := range o.Parameters {
		if p.Ref != "" {
			p = w.parameters[path.Base(p.Ref)]
		}
		name, kind := fieldName(p.Name, p.Required), w.typeOf(p.Schema)
		if p.In != "query" {
			name += " (" + p.In + ")"
		}
		if p.In != "path" || kind != "string" { // the path itself shows a name or an ID
			rows += Row(name, kind, p.Description)
		}
	}
	return rows
}

func fieldName(name string, required bool) string {
	if required {
		return Code(name) + " (required)"
	}
	return Code(name)
}

func (w routeWriter) request(o Operation) (text string) {
	kinds := sortedKeys(o.RequestBody.Content)
	for i, kind := range kinds {
		s := cmp.Or(o.RequestBody.Content[kind].Schema, &schema{})
		if i == 0 && (len(kinds) > 1 || kind != "application/json" || w.resolve(s).Properties == nil) {
			text += "\nThe body has the type `" + strings.Join(kinds, "` or `") + "`.\n"
		}
		if d := cmp.Or(o.RequestBody.Description, w.resolve(s).Description); i == 0 && d != "" {
			text += "\n" + d + "\n"
		}
		if where := w.described[s.Ref]; where != "" {
			text += "\nThe body has the same fields as " + where + ".\n"
		} else if rows := w.fieldRows(o, "", s); rows != "" {
			text += "\n" + Header("Body field", "Type", "Description") + rows
		}
	}
	return text
}

// fieldRows lists the fields of an object and of the objects inside it. A named schema is listed
// once and linked afterwards, which also ends the recursion for a schema that contains itself.
func (w routeWriter) fieldRows(o Operation, parent string, s *schema) (rows string) {
	object := w.resolve(s)
	if object.Items != nil {
		return w.fieldRows(o, parent+"[]", object.Items)
	}
	var value schema
	if object.Properties == nil && json.Unmarshal(object.AdditionalProperties, &value) == nil {
		return w.fieldRows(o, parent+".NAME", &value)
	}
	if where := w.described[s.Ref]; where != "" {
		return Row(Code(parent+".*"), "", "The same fields as "+where+".")
	}
	if s.Ref != "" && object.Properties != nil {
		w.described[s.Ref] = cmp.Or(Code(parent), "the body") + " of " + o.link(o.Method+" "+o.Path)
	}
	for _, key := range sortedKeys(object.Properties) {
		field, name := object.Properties[key], strings.TrimPrefix(parent+"."+key, ".")
		description, required := cmp.Or(field.Description, w.resolve(field).Description), slices.Contains(object.Required, key)
		inner := w.fieldRows(o, name, field)
		if inner == "" || description != "" || required {
			rows += Row(fieldName(name, required), w.typeOf(field), description)
		}
		rows += inner
	}
	return rows
}

func (w routeWriter) responseList(o Operation) (list string) {
	for _, status := range sortedKeys(o.Responses) {
		r := o.Responses[status]
		if r.Ref != "" {
			r = w.responses[path.Base(r.Ref)]
		}
		if status != "default" { // the error response, which all routes share
			list += fmt.Sprintf("- Status %s: %s\n", status, r.Description)
		}
	}
	return list
}
