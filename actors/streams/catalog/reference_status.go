package catalog

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// ReferenceStatus is a reference of a pipeline with its stored data.
type ReferenceStatus struct {
	pipeline.Reference
	Versions []*references.Version // the oldest first; empty while there is no data
	Problem  string                // with its topic, or with the shapes in its rows
}

func (cat *Catalog) referenceStatus(d *pipelines.Definition, r pipeline.Reference) ReferenceStatus {
	key := pipeline.ReferenceKey(d.Name, r.Name)
	s := ReferenceStatus{Reference: r, Problem: cat.Tables.Problem(key)}
	if cat.StoredVersion(d, r) != nil {
		s.Versions = cat.Tables.Versions(key)
	}

	for _, f := range sql.ShapeFaults(cat.Plan(d), cat.tablesOf(d)) {
		if s.Problem == "" && strings.EqualFold(f.Reference, r.Name) {
			s.Problem = f.Message(r.Topic == "") // not every user may read the topic
		}
	}
	return s
}

// References returns the references of a pipeline.
func (cat *Catalog) References(name string) (list []ReferenceStatus, err error) {
	d, err := cat.DefinitionOf(name)
	for _, r := range d.References.List() {
		list = append(list, cat.referenceStatus(&d, r))
	}
	return list, err
}

// Reference returns one reference of a pipeline. The error wraps device.ErrNoObject if there is none.
func (cat *Catalog) Reference(name, reference string) (ReferenceStatus, error) {
	d, err := cat.DefinitionOf(name)
	if err != nil {
		return ReferenceStatus{}, err
	}

	r, found := d.References.Find(reference)
	if !found {
		hint := "list it under references and apply the pipeline again"
		if d.References != "" {
			hint = "its references are " + strings.Join(d.References.Names(), ", ")
		}
		return ReferenceStatus{}, fmt.Errorf("%w: the pipeline %q has no reference %.70q; %s", device.ErrNoObject, name, reference, hint)
	}
	return cat.referenceStatus(&d, r), nil
}

// ReferenceTypes returns the declared types of a reference, by which an upload must be read.
func (cat *Catalog) ReferenceTypes(ctx context.Context, name, reference string) (pipeline.ColumnTypes, error) {
	if err := cat.Settings.CatchUp(ctx); err != nil { // the pipeline may just have been applied on another node
		return nil, err
	}
	s, err := cat.Reference(name, reference)
	return s.Types, err
}

// ReferenceData returns the rows of a version, and its columns.
func (cat *Catalog) ReferenceData(v *references.Version) (pipeline.Rows, []sql.TableColumn, error) {
	table, err := cat.Tables.Table(v)
	if err != nil {
		return "", nil, err
	}
	return pipeline.Rows(table.Text()), table.Columns(), nil
}

// ReferenceWarnings returns warnings about the join keys of a pipeline that match nothing in its data.
func (cat *Catalog) ReferenceWarnings(name string) []pipeline.Warning {
	d, err := cat.DefinitionOf(name)
	if err != nil {
		return nil
	}
	return cat.KeyWarnings(&d, cat.Plan(&d))
}

// KeyWarnings returns warnings about the join keys and shapes that match nothing in a definition's
// reference data.
func (cat *Catalog) KeyWarnings(d *pipelines.Definition, queries []*sql.Query) []pipeline.Warning {
	return sql.ReferenceWarnings(queries, cat.tablesOf(d))
}

// tablesOf returns the function that loads a definition's reference data by name: the rows that the
// definition carries, or else the stored data.
func (cat *Catalog) tablesOf(d *pipelines.Definition) func(name string) *sql.Table {
	tables := map[string]*sql.Table{}
	return func(name string) *sql.Table {
		r, _ := d.References.Find(name)
		if _, loaded := tables[r.Name]; loaded {
			return tables[r.Name]
		}

		// Data that cannot be loaded gets no warning here, but an error where it is used.
		if r.Loaded {
			tables[r.Name], _ = sql.NewTable(string(r.Rows))
		} else if v := cat.StoredVersion(d, r); v != nil {
			tables[r.Name], _ = cat.Tables.Table(v)
		}
		return tables[r.Name]
	}
}
