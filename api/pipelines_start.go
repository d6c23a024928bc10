package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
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

// ApplyFromForms describes the values that ParseApplyFrom takes.
const ApplyFromForms = "start, a time ago such as -1d or -90m, or a time such as 2026-01-02T03:04:05Z"

// ParseApplyFrom parses where a pipeline starts. The error wraps device.ErrArgument.
func ParseApplyFrom(text string, now time.Time) (ApplyOptions, error) {
	if text == "start" {
		return ApplyOptions{FromStart: true}, nil
	}
	if span, ok := strings.CutPrefix(text, "-"); ok {
		if ago, err := duration.Parse(span); err == nil && ago >= 0 {
			return ApplyOptions{From: now.Add(-ago)}, nil
		}
	}
	for _, layout := range []string{time.RFC3339Nano, time.DateOnly} {
		if t, err := time.Parse(layout, text); err == nil {
			return ApplyOptions{From: t, FromStart: t.Year() <= 1}, nil
		}
	}
	return ApplyOptions{}, fmt.Errorf("%w: from must be %s, not %.40q", device.ErrArgument, ApplyFromForms, text)
}

func applyOptionsOf(q url.Values, now time.Time) (o ApplyOptions, err error) {
	if q.Has("from") {
		if o, err = ParseApplyFrom(q.Get("from"), now); err != nil {
			return o, err
		}
	}
	if q.Has("restart") {
		if o.Restart, err = strconv.ParseBool(q.Get("restart")); err != nil {
			return o, fmt.Errorf("%w: restart must be true or false, not %.40q", device.ErrArgument, q.Get("restart"))
		}
	}
	return o, nil
}

func (a *Admin) resumePipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	p, err := a.o.Pipelines.Resume(ctx, name, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(p))
}
