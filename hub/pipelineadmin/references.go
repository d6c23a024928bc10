package pipelineadmin

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// maxShownReference bounds the bytes of the rows in one answer.
const maxShownReference = 4 << 20

// References is the reference data of pipelines as the admin API sees it.
type References struct{ Node *actors.Node }

func apiReference(s *catalog.ReferenceStatus) pipelineapi.Reference {
	r := pipelineapi.Reference{Name: s.Name, File: s.File, Topic: s.Topic, Types: s.Types, KeptVersions: len(s.Versions), Problem: s.Problem}
	if n := len(s.Versions); n > 0 {
		v := s.Versions[n-1]
		r.File, r.Version, r.Updated, r.RowCount, r.Bytes = v.File, v.Number, v.Created, v.Rows, v.Bytes
	}
	return r
}

func (r References) List(name string) (list []pipelineapi.Reference, err error) {
	all, err := r.Node.Catalog.References(name)
	for i := range all {
		list = append(list, apiReference(&all[i]))
	}
	return list, err
}

func (r References) Get(name, reference string, limit int) (pipelineapi.Reference, error) {
	s, err := r.Node.Catalog.Reference(name, reference)
	out := apiReference(&s)
	if err != nil || len(s.Versions) == 0 {
		return out, err
	}
	rows, columns, err := r.Node.Catalog.ReferenceData(s.Versions[len(s.Versions)-1])
	for _, c := range columns {
		column := pipelineapi.ReferenceColumn{Name: c.Name, Types: []string{}}
		for _, kind := range c.Kinds {
			column.Types = append(column.Types, kind.String())
		}
		out.Columns = append(out.Columns, column)
	}
	size := 0
	for row := range strings.Lines(string(rows)) {
		size += len(row)
		if len(out.Rows) == limit || (size > maxShownReference && limit != pipelineapi.AllRows) {
			break
		}
		out.Rows = append(out.Rows, json.RawMessage(row))
	}
	return out, err
}

func (r References) Set(ctx context.Context, name, reference, file string, content io.Reader, a device.Audit) (pipelineapi.Reference, error) {
	types, err := r.Node.Catalog.ReferenceTypes(ctx, name, reference)
	if err != nil {
		return pipelineapi.Reference{}, err
	}
	data, err := recordfile.Reference(content, recordfile.Options{Name: file, Types: types})
	if err != nil {
		return pipelineapi.Reference{}, fmt.Errorf("%w: %w", device.ErrArgument, err)
	}
	confirmed, err := r.Node.SetReference(ctx, a, name, reference, file, data.Rows)
	if err != nil {
		return pipelineapi.Reference{}, err
	}
	s, err := r.Node.Catalog.Reference(name, reference)
	out := apiReference(&s)
	out.Pending, out.Warnings = !confirmed, slices.Concat(data.Warnings, pipeline.Texts(r.Node.Catalog.ReferenceWarnings(name)))
	return out, err
}
