package api

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sql/pipeline"
)

const (
	maxPipelineBody  = 256 << 10 // room for a long query
	maxPipelinesBody = 8 << 20
	maxPipelines     = 1000 // in one request
)

func (a *Admin) pipelineRoutes() []adminRoute {
	type methods = map[string]adminOperation
	noPipelines := a.o.Pipelines == nil
	return []adminRoute{
		{"pipelines", noPipelines, methods{
			"GET": {"list_pipelines", users.ReadHub, a.listPipelines},
			"PUT": {"apply_pipelines", users.Operate, a.applyPipelines},
		}},
		{"pipelines/{pipeline}", noPipelines, methods{
			"GET":    {"get_pipeline", users.ReadHub, a.getPipeline},
			"PUT":    {"apply_pipeline", users.Operate, a.applyPipeline},
			"DELETE": {"delete_pipeline", users.Operate, a.deletePipeline},
		}},
		{"pipelines/{pipeline}/check", noPipelines, methods{"POST": {"check_pipeline", users.ReadHub, a.checkPipeline}}},
		{"pipelines/{pipeline}/explain", noPipelines, methods{"GET": {"explain_pipeline", users.ReadHub, a.explainPipeline}}},
		{"pipelines/{pipeline}/resume", noPipelines, methods{"POST": {"resume_pipeline", users.Operate, a.resumePipeline}}},
		{"pipelines/{pipeline}/time", noPipelines, methods{"GET": {"pipeline_time", users.ReadHub, a.pipelineTime}}},
		{"pipelines/{pipeline}/try", noPipelines, methods{"POST": {"try_pipeline", users.ReadHub, a.tryPipeline}}},
		{"pipelines/{pipeline}/upgrade", noPipelines, methods{"POST": {"upgrade_pipeline", users.Operate, a.upgradePipeline}}},
		{"pipelines/{pipeline}/why", noPipelines, methods{"GET": {"why_pipeline", users.ReadHub, a.whyPipeline}}},
		{"topics/{topic}/fields", noPipelines, methods{"GET": {"list_fields", users.ReadTopics, a.sourceFields}}},
	}
}

func pipelineName(c *rest.Call) (string, error) {
	if e := pipeline.CheckName(c.Path[3]); e != nil {
		return "", fmt.Errorf("pipeline %w", e)
	}
	return c.Path[3], nil
}

func (a *Admin) listPipelines(ctx context.Context, c *rest.Call) error {
	list, err := a.o.Pipelines.List(ctx)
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

func (a *Admin) applyPipeline(ctx context.Context, c *rest.Call) error {
	var body pipelineBody
	if err := decodePipeline(c, &body); err != nil {
		return err
	}
	list, err := a.apply(ctx, c, body)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(list[0]))
}

// applyPipelines takes a list as one change: a hub of hundreds of pipelines looks at all
// of them after each.
func (a *Admin) applyPipelines(ctx context.Context, c *rest.Call) error {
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
	}{list}))
}

func (a *Admin) apply(ctx context.Context, c *rest.Call, bodies ...pipelineBody) ([]Pipeline, error) {
	defs, err := definitions(bodies)
	if err != nil {
		return nil, err
	}
	if err := a.permitInputs(c, defs...); err != nil {
		return nil, err
	}
	o, err := applyOptionsOf(c.R.URL.Query(), a.o.Now())
	if err != nil {
		return nil, err
	}
	if err := a.nameRegistries(ctx, c, defs); err != nil {
		return nil, err
	}
	return a.o.Pipelines.Apply(ctx, defs, o, c.Audit)
}

func (a *Admin) deletePipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	if err := a.o.Pipelines.Delete(ctx, name, c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}

func (a *Admin) explainPipeline(ctx context.Context, c *rest.Call) error {
	name, err := pipelineName(c)
	if err != nil {
		return err
	}
	e, err := a.o.Pipelines.Explain(ctx, name)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(e))
}

func (a *Admin) whyPipeline(ctx context.Context, c *rest.Call) error {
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
	e, err := a.o.Pipelines.Why(ctx, name, q.Get("key"), end.UTC())
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(e))
}
