package definition

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/syntax"
)

// Links compiles the queries of a normalized dashboard, and returns what its variables and panels read.
func (d *Dashboard) Links() (uses resource.Uses) {
	addQuery := func(q *Query, part, item string) {
		at := resource.Link{Ref: resource.Topic.Named(resource.Devices), Part: part, Key: item + q.key()}
		links, err := q.links(d.examples(1.0), at)
		if err != nil {
			links, _ = q.links(d.examples("a"), at) // the panel itself shows the error
		}
		uses.Reads = append(uses.Reads, links...)
	}
	for i, v := range d.Variables {
		addQuery(&v.Query, fmt.Sprintf("variable %q", v.Name), fmt.Sprintf("variables[%d].", i))
	}
	for i := range d.Panels {
		p := &d.Panels[i]
		part, item := fmt.Sprintf("panel %q", cmp.Or(p.Title, p.ID)), fmt.Sprintf("panels[%d].", i)
		addQuery(&p.Query, part, item)
		if p.Rule != "" {
			uses.Reads = append(uses.Reads, resource.Link{Ref: resource.Alarm.Named(p.Rule), Part: part, Key: item + "rule"})
		}
		if p.Field != "" {
			uses.Reads = append(uses.Reads, resource.Link{Ref: resource.Topic.Named(resource.Devices), Field: p.Field, Part: part, Key: item + "field"})
		}
	}
	return uses
}

// links returns a copy of at for each thing that a query reads. With an error, it may still return the topics.
func (q *Query) links(lookup Lookup, at resource.Link) (links []resource.Link, _ error) {
	inspect := q.inspectSQL
	switch {
	case q.IsZero():
		return nil, nil
	case q.SQL == "":
		return q.deviceLinks(lookup, at)
	case q.IsPostgres():
		inspect = q.compilePostgres
	}
	compiled, sources, err := inspect(lookup)
	if err != nil {
		for _, source := range slices.DeleteFunc(sources, func(name string) bool { return name == syntax.TwinsSource }) {
			at.Name = source
			links = append(links, at)
		}
		return links, err
	}
	links = fields.Links(q.SQL, compiled.Plans, at)
	for _, ref := range sql.FieldReferences(q.SQL, compiled.Plans) {
		at.Line = ref.Line
		for _, f := range ref.Fields {
			if f.Source == syntax.TwinsSource { // PostgreSQL's dialect has columns such as latest_temperature
				links = appendLatest(links, at, append(strings.SplitN(f.Path[0], "_", 2), f.Path[1:]...))
			}
		}
	}
	return links, nil
}

func (q *Query) deviceLinks(lookup Lookup, at resource.Link) (links []resource.Link, _ error) {
	compiled, err := q.CompileDevices(lookup)
	if err != nil {
		return nil, err
	}
	if !strings.Contains(q.Devices, "@") { // the example of a variable would select too few devices
		_, at.Devices, _ = strings.Cut((&query.Query{Where: compiled.Where}).String(), " WHERE ")
	}
	paths := append(compiled.Uses(), query.Use{Path: compiled.GroupBy})
	for _, item := range compiled.Items {
		paths = append(paths, query.Use{Path: item.Path})
	}
	for _, term := range compiled.OrderBy {
		paths = append(paths, (&query.Query{Where: term.Expr}).Uses()...)
	}
	for _, p := range paths {
		if p.Path != nil && len(p.Steps) > 1 {
			at.Line = 1 + strings.Count(q.Devices[:max(0, strings.Index(q.Devices, p.String()))], "\n")
			links = appendLatest(links, at, []string{p.Steps[0].Name, p.Steps[1].Name})
		}
	}
	return links, nil
}

// appendLatest adds the link to a field if a path in a twin leads to that field's latest value.
func appendLatest(links []resource.Link, at resource.Link, path []string) []resource.Link {
	if len(path) < 2 || !strings.EqualFold(path[0], "latest") || path[1] == query.UnfitName {
		return links
	}
	at.Field = path[1]
	if slices.ContainsFunc(links, func(l resource.Link) bool { return l.Ref == at.Ref && l.Field == at.Field }) {
		return links
	}
	return append(links, at)
}
