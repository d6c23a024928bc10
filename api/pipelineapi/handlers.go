package pipelineapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
)

const (
	maxPipelineBody  = 256 << 10 // room for a long query
	maxPipelinesBody = 8 << 20
	maxPipelines     = 1000 // in one request
)

func pipelineName(c *rest.Call) (string, error) {
	if e := pipeline.CheckName(c.Path[3]); e != nil {
		return "", fmt.Errorf("pipeline %w", e)
	}
	return c.Path[3], nil
}

func (a *handlers) listPipelines(ctx context.Context, c *rest.Call) error {
	list, err := a.Pipelines.List(ctx)
	if err != nil {
		return err
	}
	if list == nil {
		list = []Pipeline{}
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Pipelines []Pipeline `json:"pipelines"`
	}{list}))
}

func (a *handlers) applyPipeline(ctx context.Context, c *rest.Call) error {
	var body pipelineBody
	if err := decodePipeline(c, &body); err != nil {
		return err
	}
	list, err := a.apply(ctx, c, body)
	if err != nil {
		return err
	}
	if len(list) == 0 {
		return c.Empty(http.StatusNoContent)
	}
	return c.Reply(http.StatusOK, rest.Marshal(list[0]))
}

// applyPipelines takes a list as one change: a hub of hundreds of pipelines looks at all
// of them after each.
func (a *handlers) applyPipelines(ctx context.Context, c *rest.Call) error {
	var body struct {
		Pipelines []pipelineBody `json:"pipelines"`
	}
	if err := decodeWithRows(c, maxPipelinesBody, &body); err != nil {
		return err
	}
	if n := len(body.Pipelines); n == 0 || n > maxPipelines {
		return fmt.Errorf("%w: the request lists %d pipelines; expected 1 to %d", device.ErrArgument, n, maxPipelines)
	}
	list, err := a.apply(ctx, c, body.Pipelines...)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Pipelines []Pipeline `json:"pipelines"`
	}{append([]Pipeline{}, list...)}))
}

func (a *handlers) apply(ctx context.Context, c *rest.Call, bodies ...pipelineBody) ([]Pipeline, error) {
	defs, err := definitions(bodies)
	if err != nil {
		return nil, err
	}
	if err := a.permitInputs(c, defs...); err != nil {
		return nil, err
	}
	o, err := applyOptionsOf(c.R.URL.Query(), a.Now())
	if err != nil {
		return nil, err
	}
	if err := a.nameRegistries(ctx, c, defs); err != nil {
		return nil, err
	}
	return a.Pipelines.Apply(ctx, defs, o, c.Audit)
}

func (a *handlers) deletePipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	if err := a.Pipelines.Delete(ctx, name, c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (a *handlers) explainPipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	e, err := a.Pipelines.Explain(ctx, name)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(e))
}

func (a *handlers) whyPipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	q := c.R.URL.Query()
	parse := rest.RequiredTimeOf
	if q.Has("key") { // nobody knows in advance when a session ends
		parse = rest.TimeOf
	}
	end, err := parse(q, "end")
	if err != nil {
		return err
	}
	e, err := a.Pipelines.Why(ctx, name, q.Get("key"), end.UTC())
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(e))
}
