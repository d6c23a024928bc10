package pipelineapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
)

// PipelineCheck says what would happen if a pipeline were applied.
type PipelineCheck struct {
	Errors   []pipeline.Mistake `json:"errors"`            // none: it can be
	Warnings []string           `json:"warnings"`          // what is probably not meant
	Source   string             `json:"source"`            // the first topic that it would read
	Sources  []string           `json:"sources,omitempty"` // all of them, if there are several
	Into     []string           `json:"into"`
	// KeepsWindows says that a pipeline of the name runs, and its open windows would go on.
	KeepsWindows bool `json:"keepsWindows"`
	// Recomputes says that applying the definition without restart would recompute the open windows.
	Recomputes bool `json:"recomputes,omitempty"`
	// WarningDetails has the same entries as Warnings, with their kinds and positions.
	WarningDetails []pipeline.Warning `json:"warningDetails"`
}

func (a *handlers) checkPipeline(ctx context.Context, c *rest.Call) error {
	var body pipelineBody
	if err := decodePipeline(c, &body); err != nil {
		return err
	}
	defs, err := definitions([]pipelineBody{body})
	if errors.Is(err, pipeline.ErrDefinition) {
		return replyMistake(c, err)
	}
	if err != nil {
		return err
	}
	if err := a.permitInputs(c, defs...); err != nil {
		return err
	}
	if err := a.checkRegistries(ctx, c, &defs[0]); errors.Is(err, rest.ErrForbidden) {
		return replyMistake(c, err)
	} else if err != nil {
		return err
	}
	checked, err := a.Pipelines.Check(ctx, defs[0])
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(checked))
}

// replyMistake answers a check with a mistake in a setting.
func replyMistake(c *rest.Call, err error) error {
	return c.Reply(http.StatusOK, rest.Marshal(PipelineCheck{
		Errors: []pipeline.Mistake{{Message: err.Error()}}, Warnings: []string{}, WarningDetails: []pipeline.Warning{}, Into: []string{},
	}))
}

// decodePipeline reads the pipeline that a request is about. Its name stands in the path; one in
// the body must be the same.
func decodePipeline(c *rest.Call, body *pipelineBody) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	return decodePipelineInto(c, name, body, &body.Name)
}

// decodePipelineInto reads a body that has a pipeline's name among its members.
func decodePipelineInto(c *rest.Call, name string, body any, own *string) error {
	if err := decodeWithRows(c, maxPipelineBody, body); err != nil {
		return err
	}
	if *own != "" && *own != name {
		return fmt.Errorf("%w: the request body names the pipeline %.70q, but the path names %q; use the same name in both", device.ErrArgument, *own, name)
	}
	*own = name
	return nil
}
