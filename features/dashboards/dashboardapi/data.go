package dashboardapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/panels"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/hub/pastsql"
)

const (
	maxDataBody = 32 << 10
	maxTimeText = 64
)

type dataRequest struct {
	From, To  pastsql.TimeText
	Variables map[string]any
	Known     []string
}

func (h *handler) data(ctx context.Context, c *rest.Call) (err error) {
	var request dataRequest
	if err := c.Decode(maxDataBody, &request); err != nil {
		return err
	}
	// Every open page makes this request every few seconds, so a slightly old definition is good enough.
	e := h.Catalog.Cached(nameOf(c))
	if e == nil || !e.Audience.Includes(c.User) {
		if e, err = h.entryOf(ctx, c); err != nil {
			return err
		}
	}
	who, err := h.viewerOf(ctx, c)
	if err != nil {
		return err
	}
	defer who.close()
	v, err := h.viewOf(ctx, who, e)
	switch {
	case err != nil:
		return err
	case v.Dashboard == nil:
		return catalog.NotFound(e.Name)
	case e.Err != nil:
		return e.Err
	}
	return h.answer(ctx, c, who, v, e.ETag, &request)
}

func (h *handler) preview(ctx context.Context, c *rest.Call) error {
	var request struct {
		dataRequest
		Dashboard definition.Dashboard
	}
	v := view{Dashboard: &request.Dashboard}
	err := h.decodeDashboard(ctx, c, &request, func() error {
		v.Name = "preview"
		if err := v.NormalizeLayout(); err != nil {
			return err
		}
		v.plan = v.Plan()
		return nil
	})
	if err != nil {
		return err
	}
	who, err := h.viewerOf(ctx, c)
	if err != nil {
		return err
	}
	defer who.close()
	return h.answer(ctx, c, who, v, "", &request.dataRequest)
}

// answer starts the queries that are due, waits briefly for them, and sends the results.
func (h *handler) answer(ctx context.Context, c *rest.Call, who viewer, v view, etag string, request *dataRequest) error {
	if len(request.From) > maxTimeText || len(request.To) > maxTimeText {
		return fmt.Errorf("%w: 'from' and 'to' can have at most %d characters", device.ErrArgument, maxTimeText)
	}
	base := panels.Job{Sources: h.Sources, User: who.User, Dashboard: v.Name, Group: who.group, From: string(request.From), To: string(request.To), Span: v.Range, Zone: v.TimeZone}
	if definition.IsCalendarRange(base.From) {
		base.From, base.Span = "", base.From
	}
	r, err := base.Range(h.Sources.Past.Now())
	if err != nil {
		return err
	}
	if h.Edition != nil {
		base.Edition = h.Edition(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, h.Wait)
	defer cancel()
	variables, err := h.askVariables(ctx, v, base, request.Variables)
	if err != nil {
		return err
	}
	claims := make([]claim, len(v.Panels))
	for i := range v.Panels {
		claims[i] = h.askPanel(ctx, base, &v.Panels[i], &v.plan.Panels[i], variables)
	}
	response := dataResponse{etag: etag, Range: r, known: request.Known, tiles: h.Tiles}
	for _, variable := range variables {
		response.addVariable(variable.name, variable.value, variable.choices.wait(ctx))
	}
	for i := range claims {
		response.addPanel(v.Panels[i].ID, claims[i].wait(ctx))
	}
	return c.Reply(http.StatusOK, response.encode(h.Now()))
}

// claim is a result that is either in the cache, or known without a query. The zero claim has no result.
type claim struct {
	ticket *results.Ticket
	result results.Result
}

func failed(err error) claim { return claim{result: results.Failure(err)} }

func (h *handler) ask(ctx context.Context, job *panels.Job) claim {
	ticket := h.Results.Ask(ctx, job.Key(), job)
	return claim{ticket: &ticket}
}

func (c *claim) wait(ctx context.Context) results.Result {
	if c.ticket != nil {
		return c.ticket.Wait(ctx)
	}
	return c.result
}

func (h *handler) askPanel(ctx context.Context, job panels.Job, p *definition.Panel, uses *definition.Uses, variables []variable) claim {
	if err := h.permitPanel(job.User, p, uses); err != nil {
		return failed(err)
	}
	if p.IsZero() { // a control, or a list of alarms: the page reads their own routes
		return claim{}
	}
	job.Kind, job.Query, job.Last, job.Measured, job.Values = p.Kind, p.Query, p.Range, p.Measured(), definition.Values{}
	job.Arrival, job.Compare = p.Arrival(), p.Compare
	for _, v := range variables {
		switch {
		case !uses.Has(v.name):
		case v.pending:
			return claim{result: results.Result{Running: true}}
		case v.missing:
			return failed(fmt.Errorf("the variable %s has no value yet; choose one%.0w", v.name, device.ErrArgument))
		default:
			job.Values[v.name] = v.value
		}
	}
	return h.ask(ctx, &job)
}
