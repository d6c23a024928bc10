package pipelineapi

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/pipeline"
)

// References is the reference data of pipelines as the admin API needs it. Errors wrap
// device.ErrNoObject if there is no such pipeline or reference.
type References interface {
	List(name string) ([]Reference, error)
	// Get also returns the columns, and up to limit rows.
	Get(name, reference string, limit int) (Reference, error)
	// Set replaces the data by the content of a CSV or JSON file. If the file is broken or too large,
	// the error wraps device.ErrArgument and nothing changes.
	Set(ctx context.Context, name, reference, file string, content io.Reader, a device.Audit) (Reference, error)
}

// Reference describes the newest version of a pipeline's reference data.
type Reference struct {
	Name  string `json:"name"`
	File  string `json:"file,omitempty"`
	Topic string `json:"topic,omitempty"`
	// Types are those that the pipeline declares.
	Types pipeline.ColumnTypes `json:"types,omitempty"`
	// Version counts from 1, and is 0 while there is no data.
	Version      int       `json:"version"`
	Updated      time.Time `json:"updated,omitzero"`
	RowCount     int       `json:"rowCount"`
	Bytes        int       `json:"bytes"`
	KeptVersions int       `json:"keptVersions"`
	Problem      string    `json:"problem,omitempty"`
	// Pending says, after an upload, that some partitions have not confirmed the version yet.
	Pending bool `json:"pending,omitempty"`
	// Warnings name, after an upload, the doubtful cells, and the join keys and shapes that match nothing.
	Warnings []string `json:"warnings,omitempty"`

	Columns []ReferenceColumn `json:"columns,omitempty"`
	Rows    []json.RawMessage `json:"rows,omitempty"`
}

// ReferenceColumn is a column of reference data with the SQL types of its values.
type ReferenceColumn struct {
	Name  string   `json:"name"`
	Types []string `json:"types"`
}

const (
	// maxRowsBody is the room for the rows of references in a request with pipelines.
	maxRowsBody = 2 * pipeline.MaxReferenceBytes

	defaultReferenceRows, maxReferenceRows = 20, 10_000

	// AllRows is the limit for which [References.Get] returns all rows, whatever their size.
	AllRows = -1
)

func (a *handlers) listReferences(_ context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	list, err := a.References.List(name)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		References []Reference `json:"references"`
	}{append([]Reference{}, list...)}))
}

func (a *handlers) getReference(_ context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	limit := defaultReferenceRows
	if text := c.R.URL.Query().Get("limit"); text != "" {
		if limit, err = strconv.Atoi(text); err != nil || limit < 0 || limit > maxReferenceRows {
			return fmt.Errorf("%w: the parameter 'limit' has the invalid value %.40q; expected 0 to %d", device.ErrArgument, text, maxReferenceRows)
		}
	}
	if c.R.URL.Query().Get("all") == "true" {
		limit = AllRows
	}
	r, err := a.References.Get(name, c.Path[5], limit)
	if err == nil && r.Topic != "" {
		err = a.Permit(c, users.ReadHub, r.Topic)
	}
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(r))
}

func (a *handlers) setReference(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	file := pipeline.BaseName(c.R.URL.Query().Get("file"))
	if len(file) > 255 {
		return fmt.Errorf("%w: the file name in the parameter 'file' is longer than 255 bytes", device.ErrArgument)
	}
	r, err := a.References.Set(ctx, name, c.Path[5], file, c.R.Body, c.Audit)
	if err != nil {
		return err
	}
	if resource.RequestOf(ctx).DryRun {
		return c.Empty(http.StatusNoContent)
	}
	return c.Reply(http.StatusOK, rest.Marshal(r))
}

// decodeWithRows reads a JSON body with one pipeline or a list of them. limit bounds all of it but
// the references, whose rows may be large if the user may apply pipelines.
func decodeWithRows(c *rest.Call, limit int64, into any) error {
	if !c.User.May(users.Operate) {
		return c.Decode(limit, into)
	}
	b, err := c.Body(limit + maxRowsBody)
	if err != nil {
		return err
	}
	var list struct{ Pipelines rest.Elements }
	_ = rest.DecodeText(b, 1, &list) // the last step reports mistakes
	if n := len(list.Pipelines); n > maxPipelines {
		return fmt.Errorf("%w: the request lists %d pipelines; expected 1 to %d", device.ErrArgument, n, maxPipelines)
	}
	if size := int64(len(b)); size > limit {
		type part struct{ References byteCount }
		var parts struct {
			part
			Pipelines []part
		}
		_ = json.Unmarshal(b, &parts) // a body that is not JSON has no rows
		for _, p := range append(parts.Pipelines, parts.part) {
			size -= int64(p.References)
		}
		if size > limit {
			return &http.MaxBytesError{Limit: limit}
		}
	}
	return rest.DecodeText(b, 1, into)
}

// byteCount is the length of a JSON value.
type byteCount int

func (n *byteCount) UnmarshalJSON(b []byte) error {
	*n = byteCount(len(b))
	return nil
}
