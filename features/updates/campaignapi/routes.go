package campaignapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/ingroup"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/users"
)

const (
	maxBody     = campaign.MaxCondition
	defaultRows = 100
	maxRows     = 1000
)

// State is a campaign with its parts, in the order of their partitions.
type State struct {
	Campaign campaign.Campaign
	Parts    []campaign.Part
	// Remaining is nil unless the user is limited to the campaign's group, and a device has left that group.
	Remaining *campaign.Tally
}

// Runner stores campaigns and carries them out. Its errors wrap those of the packages campaign and device.
type Runner interface {
	// Image returns the image that a campaign can offer under this name and version.
	Image(ctx context.Context, name, version string) (campaign.Image, error)
	// Create sets the campaign's base URL and starts the campaign.
	Create(ctx context.Context, c campaign.Campaign, a device.Audit) (State, error)
	Get(ctx context.Context, id string) (State, error)
	// List returns all campaigns, newest first.
	List(ctx context.Context) ([]State, error)
	// Rows returns a page of the rows with a status, or of all rows if status is empty. The next
	// page begins after next, which is empty on the last page.
	Rows(ctx context.Context, id string, status campaign.RowStatus, after string, limit int) (rows []campaign.Row, next string, err error)
	Next(ctx context.Context, id string, a device.Audit) (State, error)
	Pause(ctx context.Context, id string, a device.Audit) (State, error)
	// Resume keeps the failure limit if haltAbove is nil.
	Resume(ctx context.Context, id string, haltAbove *float64, a device.Audit) (State, error)
	Cancel(ctx context.Context, id string, a device.Audit) (State, error)
	// Offer returns the latest offer to a device, or nil.
	Offer(ctx context.Context, deviceID string) (*campaign.Offer, error)
	// InGroup returns the view of a user who is limited to the devices of a condition. The campaigns that
	// the view creates keep that condition, and the view finds no others.
	InGroup(condition string) Runner
}

// Queries counts the devices of a dry run.
type Queries interface {
	Query(ctx context.Context, q *query.Query, from query.Cursor, limit int) (query.Page, error)
}

type handlers struct {
	runner  Runner
	queries Queries
	now     func() time.Time
	view    func(context.Context, *rest.Call) *ingroup.View
}

// Routes returns the routes for campaigns.
func Routes(runner Runner, queries Queries, now func() time.Time, view func(context.Context, *rest.Call) *ingroup.View) []rest.Route {
	h := handlers{runner, queries, now, view}
	return []rest.Route{
		{Method: http.MethodGet, Path: "campaigns", Name: "list_campaigns", Right: users.ReadHub, Group: rest.Filtered, Handle: h.list},
		{Method: http.MethodPost, Path: "campaign-plan", Name: "plan_campaign", Right: users.ReadHub, Group: rest.Filtered, Handle: h.plan},
		{Method: http.MethodGet, Path: "campaigns/{campaign}", Name: "get_campaign", Right: users.ReadHub, Group: rest.Filtered, Handle: h.replyWith(h.get)},
		{Method: http.MethodPut, Path: "campaigns/{campaign}", Name: "create_campaign", Right: users.Operate, Group: rest.Filtered, Handle: h.replyWith(h.create)},
		{Method: http.MethodGet, Path: "campaigns/{campaign}/rows", Name: "list_campaign_rows", Right: users.ReadHub, Group: rest.Filtered, Handle: h.rows},
		{Method: http.MethodPost, Path: "campaigns/{campaign}/next", Name: "advance_campaign", Right: users.Operate, Group: rest.Filtered, Handle: h.change(Runner.Next)},
		{Method: http.MethodPost, Path: "campaigns/{campaign}/pause", Name: "pause_campaign", Right: users.Operate, Group: rest.Filtered, Handle: h.change(Runner.Pause)},
		{Method: http.MethodPost, Path: "campaigns/{campaign}/resume", Name: "resume_campaign", Right: users.Operate, Group: rest.Filtered, Handle: h.replyWith(h.resume)},
		{Method: http.MethodPost, Path: "campaigns/{campaign}/cancel", Name: "cancel_campaign", Right: users.Operate, Group: rest.Filtered, Handle: h.change(Runner.Cancel)},
		{Method: http.MethodGet, Path: "devices/{device}/offer", Name: "get_device_offer", Right: users.ReadHub, Group: rest.PathDevice, Handle: h.offer},
	}
}

func campaignID(c *rest.Call) (string, error) {
	if err := device.ValidID(c.Path[3]); err != nil {
		return "", fmt.Errorf("invalid campaign ID: %w", err)
	}
	return c.Path[3], nil
}

// replyWith returns a handler that runs an operation on the campaign in the path, and responds
// with the campaign.
func (h handlers) replyWith(operation func(ctx context.Context, c *rest.Call, id string) (State, error)) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		id, err := campaignID(c)
		if err != nil {
			return err
		}
		s, err := operation(ctx, c, id)
		if err != nil {
			return err
		}
		return c.Reply(http.StatusOK, rest.Marshal(describe(&s, h.now())))
	}
}

// change returns the handler of an action without a body.
func (h handlers) change(action func(Runner, context.Context, string, device.Audit) (State, error)) func(context.Context, *rest.Call) error {
	return h.replyWith(func(ctx context.Context, c *rest.Call, id string) (State, error) {
		return action(h.runnerOf(c), ctx, id, c.Audit)
	})
}

func (h handlers) get(ctx context.Context, c *rest.Call, id string) (State, error) {
	return h.runnerOf(c).Get(ctx, id)
}

// definition reads the campaign in a request's body, and looks up its image.
func (h handlers) definition(ctx context.Context, c *rest.Call, dryRun bool) (campaign.Campaign, error) {
	r := DefaultRequest()
	if err := c.Decode(maxBody, &r); err != nil {
		return campaign.Campaign{}, err
	}
	def, err := r.Definition(dryRun)
	if err == nil && def.Image.Name != "" {
		def.Image, err = h.runnerOf(c).Image(ctx, def.Image.Name, def.Image.Version)
	}
	return def, err
}

func (h handlers) create(ctx context.Context, c *rest.Call, id string) (State, error) {
	def, err := h.definition(ctx, c, false)
	if err == nil {
		err = h.view(ctx, c).CheckStored(def.Condition, def.Confirm)
	}
	if err != nil {
		return State{}, err
	}
	def.ID = id
	return h.runnerOf(c).Create(ctx, def, c.Audit)
}

func (h handlers) plan(ctx context.Context, c *rest.Call) error {
	def, err := h.definition(ctx, c, true)
	if err != nil {
		return err
	}
	q, err := parseWhere(def.Condition)
	if err != nil {
		return err
	}
	if q, err = h.view(ctx, c).Restrict(q); err != nil {
		return err
	}
	q.Items = []query.Item{{Aggregate: query.Count, Alias: "devices", Name: "devices"}}
	page, err := h.queries.Query(ctx, q, query.Cursor{}, 1)
	if err != nil {
		return err
	}
	var count struct{ Devices int64 }
	for _, row := range page.Rows {
		if err := json.Unmarshal(row, &count); err != nil {
			return fmt.Errorf("cannot decode the campaign's device count: %w", err)
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(planOf(def.Stages, count.Devices)))
}

func (h handlers) resume(ctx context.Context, c *rest.Call, id string) (State, error) {
	var r Resumption
	body, err := c.Body(maxBody)
	if err == nil && len(bytes.TrimSpace(body)) > 0 {
		err = rest.DecodeJSON(body, &r)
	}
	if err == nil {
		err = r.Check()
	}
	if err != nil {
		return State{}, err
	}
	return h.runnerOf(c).Resume(ctx, id, r.HaltAbove, c.Audit)
}

// statusFilter returns the parameter status, which must be empty or one of the known statuses.
func statusFilter[S ~string](c *rest.Call, known ...S) (S, error) {
	status := S(c.R.URL.Query().Get("status"))
	if status != "" && !slices.Contains(known, status) {
		return "", fmt.Errorf("%w: unknown status %.40q; use one of %v", device.ErrArgument, status, known)
	}
	return status, nil
}

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	status, err := statusFilter(c, campaign.Running, campaign.Paused, campaign.Halted, campaign.Completed, campaign.Cancelled)
	if err != nil {
		return err
	}
	all, err := h.runnerOf(c).List(ctx)
	if err != nil {
		return err
	}
	list := List{Campaigns: []Campaign{}}
	for i := range all {
		if status == "" || all[i].Campaign.Status == status {
			list.Campaigns = append(list.Campaigns, describe(&all[i], h.now()))
		}
	}
	return c.Reply(http.StatusOK, rest.Marshal(list))
}

func (h handlers) rows(ctx context.Context, c *rest.Call) error {
	id, err := campaignID(c)
	if err != nil {
		return err
	}
	status, err := statusFilter(c, campaign.RowStatuses()...)
	if err != nil {
		return err
	}
	parameters := c.R.URL.Query()
	limit, err := rest.PageSize(parameters.Get("limit"), defaultRows, maxRows)
	if err != nil {
		return err
	}
	rows, next, err := h.runnerOf(c).Rows(ctx, id, status, parameters.Get("after"), limit)
	if err != nil {
		return err
	}
	page := make([]Row, len(rows))
	for i := range rows {
		page[i] = rowOf(&rows[i])
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Rows []Row  `json:"rows"`
		Next string `json:"next,omitempty"`
	}{page, next}))
}

func (h handlers) offer(ctx context.Context, c *rest.Call) error {
	if err := device.ValidID(c.Path[3]); err != nil {
		return err
	}
	o, err := h.runnerOf(c).Offer(ctx, c.Path[3])
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Offer *Offer `json:"offer,omitempty"`
	}{offerOf(o)}))
}
