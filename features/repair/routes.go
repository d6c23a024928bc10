package repair

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/repair/leader"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
)

const maxBody = 4 << 10

type handlers struct {
	service *leader.Service
	permit  func(c *rest.Call, right users.Right, topics ...string) error
	now     func() time.Time
}

// routes are closed to users who are limited to some devices, as are the pipelines themselves.
func (h handlers) routes() []rest.Route {
	const path = "pipelines/{pipeline}/repairs"
	return []rest.Route{
		{Method: http.MethodGet, Path: path, Name: "list_repairs", Right: users.ReadHub, Handle: h.list},
		{Method: http.MethodPost, Path: path, Name: "repair_pipeline", Right: users.Operate, Handle: h.request},
		{Method: http.MethodDelete, Path: path, Name: "cancel_repairs", Right: users.Operate, Handle: h.cancel},
		{Method: http.MethodGet, Path: path + "/{repair}", Name: "get_repair", Right: users.ReadHub, Handle: h.get},
	}
}

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	status, err := h.service.Status(ctx, c.Path[3])
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(status))
}

func (h handlers) get(ctx context.Context, c *rest.Call) error {
	r, err := h.service.Get(ctx, c.Path[3], c.Path[5])
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(r))
}

// requestBody asks for a range if it has From, and otherwise for the doubtful windows.
type requestBody struct {
	From         pastsql.TimeText `json:"from"`
	To           pastsql.TimeText `json:"to"`
	DryRun       bool             `json:"dryRun"`
	PresentTwins bool             `json:"presentTwins"`
	Accept       bool             `json:"accept"`
	Force        bool             `json:"force"`
}

func (b *requestBody) parse(now time.Time) (pipelineapi.RepairRequest, error) {
	wanted := pipelineapi.RepairRequest{DryRun: b.DryRun, PresentTwins: b.PresentTwins, Doubtful: b.From == "", Accept: b.Accept, Force: b.Force}
	switch {
	case b.Accept && *b != (requestBody{Accept: true}):
		return wanted, fmt.Errorf("%w: 'accept' cannot be combined with another member", device.ErrArgument)
	case b.From == "" && b.To != "":
		return wanted, fmt.Errorf("%w: 'to' needs 'from', such as -30d", device.ErrArgument)
	case wanted.Doubtful:
		return wanted, nil
	}

	times, err := pastsql.ParseRange(string(b.From), string(b.To), now)
	if err != nil {
		return wanted, err
	}
	wanted.From = time.UnixMilli(times.FromMillis())
	if to := time.UnixMilli(times.ToMillis()); to.Before(now) {
		wanted.To = to
	}
	return wanted, nil
}

func (h handlers) request(ctx context.Context, c *rest.Call) error {
	var body requestBody
	if err := c.Decode(maxBody, &body); err != nil {
		return err
	}
	wanted, err := body.parse(h.now())
	if err != nil {
		return err
	}

	// A repair copies the past of the sources into the results, and its counts describe both. An accept reads nothing.
	var topics []string
	if !wanted.Accept {
		if topics, err = h.service.Topics(ctx, c.Path[3]); err != nil {
			return err
		}
	}
	if err := h.permit(c, users.ReadHub, topics...); err != nil {
		return err
	}

	r, err := h.service.Request(ctx, c.Path[3], wanted, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusAccepted, rest.Marshal(r))
}

func (h handlers) cancel(ctx context.Context, c *rest.Call) error {
	query := c.R.URL.Query()
	if query.Has("id") { // an empty or mistyped ID must not pass for success, or cancel all requests
		if _, err := h.service.Get(ctx, c.Path[3], query.Get("id")); err != nil {
			return err
		}
	}
	if err := h.service.Cancel(ctx, c.Path[3], query.Get("id"), c.Audit); err != nil {
		return err
	}
	return h.list(ctx, c)
}
