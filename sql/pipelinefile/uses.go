package pipelinefile

import (
	"regexp"
	"slices"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/fields"
	"github.com/gemello/gemello/sql/pipeline"
)

// Uses returns what a definition with its compiled queries reads and provides.
func Uses(d *pipeline.Definition, queries []*sql.Query) (uses resource.Uses) {
	uses.Reads = fields.Links(d.Query, queries, resource.Link{Key: "query"})
	if d.Format != pipeline.JSON { // the pipeline decodes the payloads itself, so no other resource provides their fields
		uses.Reads = slices.DeleteFunc(uses.Reads, func(l resource.Link) bool { return l.Field != "" })
	}
	for _, r := range d.References.List() {
		if r.Topic != "" {
			uses.Reads = append(uses.Reads, resource.Link{Ref: resource.Topic.Named(r.Topic), Key: "references." + r.Name})
		}
	}
	for _, q := range queries {
		names := []string{""}
		for _, column := range q.OutputColumns() {
			names = append(names, column.Name)
		}
		if !q.HasFixedColumns() {
			uses.Provides = append(uses.Provides, resource.Link{Ref: resource.Topic.Named(q.Into), Field: resource.AnyField, Copies: copiedSource(d, q)})
		}
		for _, name := range names {
			uses.Provides = append(uses.Provides, resource.Link{Ref: resource.Topic.Named(q.Into), Field: name})
		}
	}
	return uses
}

// qualifiedStar matches x.*, which may stand for the members of a record.
var qualifiedStar = regexp.MustCompile(`\.\s*\*`)

// copiedSource returns the topic whose fields the star of a query stands for, or "" if that is not certain.
func copiedSource(d *pipeline.Definition, q *sql.Query) string {
	switch {
	case q.Input != nil, q.Operator != nil, d.Format != pipeline.JSON, d.References != "", qualifiedStar.MatchString(d.Query):
		return ""
	case q.FromDevices:
		return resource.Devices
	}
	return q.Source
}
