package cases

import (
	"bytes"
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// Reference is reference data that the query may join.
type Reference struct {
	Name string
	Content
	Types pipeline.ColumnTypes
}

// references reads the reference data of a case. Its rows are given like the records of an input.
func (r *reader) references(n *yaml.Node) (all []Reference, err error) {
	if n.Kind != yaml.MappingNode {
		return nil, r.wrong(n, "references", n.Value, "a mapping from names to files or rows, such as {sites: sites.csv}")
	}
	err = r.each(n, nil, func(name string, v *yaml.Node) error {
		var types pipeline.ColumnTypes
		content, err := r.content("references", v, []string{"topic", "types"}, func(key string, v *yaml.Node) error {
			if key == "types" {
				if err := v.Decode(&types); err != nil {
					return fmt.Errorf("%s:%d: the reference %s: %w", r.file, v.Line, name, err)
				}
				return nil
			}
			return fmt.Errorf("%s:%d: the reference %s names a topic, but a test case runs without a hub; name a file, or list the topic's rows", r.file, v.Line, name)
		})
		all = append(all, Reference{name, content, types})
		return err
	})
	return all, err
}

// loadReferences puts the reference data into the case's definition.
func (c *Case) loadReferences() error {
	list := make([]pipeline.Reference, len(c.References))
	for i := range c.References {
		r := &c.References[i]
		data, err := r.read()
		if err != nil {
			return fmt.Errorf("cannot read the reference %s: %w", r.Name, err)
		}
		data.Name = r.Name
		list[i] = data
	}
	c.Definition.References = pipeline.ReferencesOf(list...)
	return nil
}

func (r *Reference) read() (pipeline.Reference, error) {
	o := recordfile.Options{Format: string(r.Format), Delimiter: r.Delimiter, AllText: r.AllText, Types: r.Types}
	switch {
	case r.format() == CBOR, r.format() == Avro:
		return pipeline.Reference{}, errors.New("reference data must be CSV or JSON")
	case r.File != "":
		return recordfile.ReadReference(r.File, o)
	case len(r.Text) == 0:
		return pipeline.Reference{Loaded: true}, nil
	}
	data, err := recordfile.Reference(bytes.NewReader(r.Text), o)
	if at, ok := errors.AsType[*csvrows.Error](err); ok {
		err = fmt.Errorf("%s: %s", r.place(at.Line), at.Cause)
	}
	return data, err
}

// Warnings returns the warnings about the case's query, rule and reference data, which are those that
// an apply gives, and the remarks about its records.
func (o *Outcome) Warnings() []string {
	d := &o.Case.Definition
	warnings := d.References.Warnings()
	isExpected := o.Case.BadInput && o.Passed()
	if o.Result != nil && !isExpected {
		warnings = append(warnings, o.Result.Remarks...)
	}
	if o.Err != nil || o.Case.testsFolder() {
		return warnings
	}
	if o.Case.Rule != nil {
		return append(warnings, conditions.Warnings(*o.Case.Rule, nil)...)
	}
	queries, _ := pipelines.Compile(d, true) // the case has run, so its query and its tables are valid
	for _, w := range append(pipelines.Warnings(d, queries), pipelines.LateAloneWarnings(d, queries)...) {
		if w.Kind == pipeline.QueryWarning { // a folder of cases may share its time settings
			warnings = append(warnings, w.String())
		}
	}
	for _, w := range sql.ReferenceWarnings(queries, func(name string) *sql.Table {
		r, _ := d.References.Find(name)
		table, _ := sql.NewTable(string(r.Rows))
		return table
	}) {
		warnings = append(warnings, w.String())
	}
	return warnings
}
