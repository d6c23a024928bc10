package cases

import (
	"bytes"
	"errors"
	"fmt"

	"go.yaml.in/yaml/v3"

	"github.com/gemello/gemello/internal/csvrows"
	"github.com/gemello/gemello/internal/recordfile"
	"github.com/gemello/gemello/windows/pipeline"
)

// Reference is reference data that the query may join.
type Reference struct {
	Name string
	Content
}

// references reads the reference data of a case. Its rows are given like the records of an input.
func (r *reader) references(n *yaml.Node) (all []Reference, err error) {
	if n.Kind != yaml.MappingNode {
		return nil, r.wrong(n, "references", n.Value, "a mapping from names to files or rows, such as {sites: sites.csv}")
	}
	err = r.each(n, nil, func(name string, v *yaml.Node) error {
		content, err := r.content("references", v, []string{"topic"}, func(_ string, v *yaml.Node) error {
			return fmt.Errorf("%s:%d: the reference %s names a topic, but a test case runs without a hub; name a file, or list the topic's rows", r.file, v.Line, name)
		})
		all = append(all, Reference{name, content})
		return err
	})
	return all, err
}

// loadReferences puts the reference data into the case's definition.
func (c *Case) loadReferences() error {
	list := make([]pipeline.Reference, len(c.References))
	for i := range c.References {
		r := &c.References[i]
		rows, err := r.rows()
		if err != nil {
			return fmt.Errorf("cannot read the reference %s: %w", r.Name, err)
		}
		list[i] = pipeline.Reference{Name: r.Name, File: r.File, Loaded: true, Rows: rows}
	}
	c.Definition.References = pipeline.ReferencesOf(list...)
	return nil
}

func (r *Reference) rows() (pipeline.Rows, error) {
	o := recordfile.Options{Format: string(r.Format), Delimiter: r.Delimiter, AllText: r.AllText}
	switch {
	case r.format() == CBOR:
		return "", errors.New("reference data must be CSV or JSON")
	case r.File != "":
		return recordfile.ReadReference(r.File, o)
	case len(r.Text) == 0:
		return "", nil
	}
	rows, err := recordfile.Reference(bytes.NewReader(r.Text), o)
	if at, ok := errors.AsType[*csvrows.Error](err); ok {
		err = fmt.Errorf("%s: %s", r.place(at.Line), at.Cause)
	}
	return rows, err
}
