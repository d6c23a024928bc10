package pipelineapi

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pasttime"
)

// ApplyOptions say where new pipelines start, and what becomes of the open windows of changed ones.
type ApplyOptions struct {
	FromStart bool      // with the oldest record
	From      time.Time // with the rows of this time
	Restart   bool      // changed queries drop their open windows
}

// PipelineCatchUp is the progress of a pipeline that is reading records from the past, in offsets of
// all its partitions.
type PipelineCatchUp struct {
	Done    int64 `json:"done"`
	Left    int64 `json:"left"`
	Percent int   `json:"percent"`
}

// PipelineSwitch says when the query of an edited pipeline takes over from the previous query.
type PipelineSwitch struct {
	At      time.Time `json:"at,omitzero"` // the previous query writes the rows up to this event time
	Pending bool      `json:"pending"`     // the previous query is still running
}

// parseApplyFrom parses where a pipeline starts. The error wraps device.ErrArgument.
func parseApplyFrom(text string, now time.Time) (ApplyOptions, error) {
	if text == pasttime.Start {
		return ApplyOptions{FromStart: true}, nil
	}
	t, err := pasttime.Parse(text, now)
	if err != nil {
		return ApplyOptions{}, fmt.Errorf("%w: the parameter 'from' must be %w, not %.40q", device.ErrArgument, err, text)
	}
	return ApplyOptions{From: t, FromStart: t.Year() <= 1}, nil
}

func applyOptionsOf(q url.Values, now time.Time) (o ApplyOptions, err error) {
	if q.Has("from") {
		if o, err = parseApplyFrom(q.Get("from"), now); err != nil {
			return o, err
		}
	}
	o.Restart, err = applyFlag(q, "restart")
	return o, err
}

// applyFlag reads a Boolean query parameter, which is false if it is missing.
func applyFlag(q url.Values, name string) (bool, error) {
	on, err := strconv.ParseBool(q.Get(name))
	if err != nil && q.Has(name) {
		return false, fmt.Errorf("%w: %s must be true or false, not %.40q", device.ErrArgument, name, q.Get(name))
	}
	return on, nil
}

func (a *handlers) resumePipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	p, err := a.Pipelines.Resume(ctx, name, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(p))
}
