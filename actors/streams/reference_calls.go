package streams

import (
	"context"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
)

// ReferenceStatus is a reference of a pipeline with its stored data.
type ReferenceStatus struct {
	pipeline.Reference
	Versions []*references.Version // the oldest first; empty while there is no data
	Problem  string                // with its topic, or with the shapes in its rows
}

// definitionOf returns the stored definition of a pipeline.
func (rn *Runner) definitionOf(name string) (pipelines.Definition, error) {
	defs, _, err := rn.Settings.Pipelines()
	if err != nil {
		return pipelines.Definition{}, err
	}
	for _, d := range defs {
		if d.Name == name {
			return d, nil
		}
	}
	return pipelines.Definition{}, fmt.Errorf("%w: %q", ErrNoPipeline, name)
}

func (rn *Runner) referenceStatus(d *pipelines.Definition, r pipeline.Reference) ReferenceStatus {
	key := pipeline.ReferenceKey(d.Name, r.Name)
	s := ReferenceStatus{Reference: r, Problem: rn.references.Problem(key)}
	if rn.storedVersion(d, r) != nil {
		s.Versions = rn.references.Versions(key)
	}
	queries, _ := rn.compile(d, true) // a pipeline that does not compile reads no shapes
	for _, f := range sql.ShapeFaults(queries, rn.tablesOf(d)) {
		if s.Problem == "" && strings.EqualFold(f.Reference, r.Name) {
			s.Problem = f.Message(r.Topic == "") // not every user may read the topic
		}
	}
	return s
}

// References returns the references of a pipeline.
func (rn *Runner) References(name string) (list []ReferenceStatus, err error) {
	d, err := rn.definitionOf(name)
	for _, r := range d.References.List() {
		list = append(list, rn.referenceStatus(&d, r))
	}
	return list, err
}

// Reference returns one reference of a pipeline. The error wraps device.ErrNoObject if there is none.
func (rn *Runner) Reference(name, reference string) (ReferenceStatus, error) {
	d, err := rn.definitionOf(name)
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
	return rn.referenceStatus(&d, r), nil
}

// ReferenceTypes returns the declared types of a reference, by which an upload must be read.
func (rn *Runner) ReferenceTypes(ctx context.Context, name, reference string) (pipeline.ColumnTypes, error) {
	if err := rn.Settings.CatchUp(ctx); err != nil { // the pipeline may just have been applied on another node
		return nil, err
	}
	s, err := rn.Reference(name, reference)
	return s.Types, err
}

// ReferenceData returns the rows of a version, and its columns.
func (rn *Runner) ReferenceData(v *references.Version) (pipeline.Rows, []sql.TableColumn, error) {
	table, err := rn.references.Table(v)
	if err != nil {
		return "", nil, err
	}
	return pipeline.Rows(table.Text()), table.Columns(), nil
}

// SetReference replaces the data of a reference. It returns when all partitions have switched to the
// data, or reports that some have not confirmed that in time; those switch when they can.
func (rn *Runner) SetReference(ctx context.Context, a device.Audit, name, reference, file string, rows pipeline.Rows) (confirmed bool, err error) {
	if err := rn.Settings.CatchUp(ctx); err != nil { // the pipeline may just have been applied on another node
		return false, err
	}
	s, err := rn.Reference(name, reference)
	if err != nil {
		return false, err
	}
	if s.Topic != "" {
		return false, fmt.Errorf("%w: the reference data '%s' follows the topic %s and cannot be replaced directly; write to that topic, or apply the pipeline with a file instead", device.ErrArgument, s.Name, s.Topic)
	}
	resource.RequestOf(ctx).Effect(resource.Pipeline.Named(name)).SurvivesRestart = true
	uploads := []references.Upload{{Key: pipeline.ReferenceKey(name, s.Name), File: file, Rows: rows}}
	err = rn.references.PutWith(ctx, &a, uploads, func(values map[string][]byte, digests map[string]string) ([]settings.Entry, error) {
		d, err := rn.definitionOf(name)
		if err != nil {
			return nil, err
		}
		_, origin, err := rn.admit(ctx, values, d, digests)
		return origin, err
	})
	if err != nil || resource.RequestOf(ctx).DryRun {
		return false, err
	}
	d, err := rn.definitionOf(name)
	if err != nil {
		return false, err
	}
	version := rn.Settings.Version()
	for _, late := range rn.awaitSwitch(ctx, []pipelines.Definition{d}, version) {
		if late {
			return false, nil
		}
	}
	return true, nil
}

// ReferenceWarnings returns warnings about the join keys of a pipeline that match nothing in its data.
func (rn *Runner) ReferenceWarnings(name string) []pipeline.Warning {
	d, err := rn.definitionOf(name)
	if err != nil {
		return nil
	}
	queries, _ := rn.compile(&d, true) // a pipeline that does not compile has no keys
	return rn.keyWarnings(&d, queries)
}

// keyWarnings returns warnings about the join keys and shapes that match nothing in a definition's
// reference data.
func (rn *Runner) keyWarnings(d *pipelines.Definition, queries []*sql.Query) (list []pipeline.Warning) {
	for _, w := range sql.ReferenceWarnings(queries, rn.tablesOf(d)) {
		list = append(list, pipeline.Warning{Kind: pipeline.QueryWarning, Line: w.Line, Column: w.Column, Message: w.Msg})
	}
	return list
}

// tablesOf returns the function that loads a definition's reference data by name: the rows that the
// definition carries, or else the stored data.
func (rn *Runner) tablesOf(d *pipelines.Definition) func(name string) *sql.Table {
	tables := map[string]*sql.Table{}
	return func(name string) *sql.Table {
		r, _ := d.References.Find(name)
		if _, loaded := tables[r.Name]; loaded {
			return tables[r.Name]
		}
		// Data that cannot be loaded gets no warning here, but an error where it is used.
		if v := rn.storedVersion(d, r); r.Loaded {
			tables[r.Name], _ = sql.NewTable(string(r.Rows))
		} else if v != nil {
			tables[r.Name], _ = rn.references.Table(v)
		}
		return tables[r.Name]
	}
}
