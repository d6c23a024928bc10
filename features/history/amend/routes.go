package amend

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// maxListed is how many corrections a list has. It is enough for any one device.
const maxListed = corrections.MaxPerDevice

// Listed describes a correction.
type Listed struct {
	ID       string `json:"id,omitempty"` // a dry run has none
	DeviceID string `json:"deviceId"`
	Module   string `json:"module,omitempty"`
	Action   string `json:"action"` // void or correct

	// From and To are the times at which the first and the last chosen reading were measured.
	From     time.Time                  `json:"from"`
	To       time.Time                  `json:"to"`
	Fields   []string                   `json:"fields,omitempty"`
	Values   map[string]json.RawMessage `json:"values,omitempty"`
	Readings int64                      `json:"readings"`

	Time   time.Time `json:"time"`
	By     string    `json:"by,omitempty"`
	Reason string    `json:"reason,omitempty"`
}

// List has corrections, oldest first. Omitted counts the older ones that did not fit.
type List struct {
	Corrections []*Listed `json:"corrections"`
	Omitted     int       `json:"omitted,omitempty"`
}

// Result is the response to a correction or an undo.
type Result struct {
	Correction *Listed   `json:"correction"`
	Readings   int64     `json:"readings"`
	Messages   int64     `json:"messages,omitempty"` // that have the readings; an undo does not count them
	Examples   []Example `json:"examples,omitempty"`
	DryRun     bool      `json:"dryRun,omitempty"`
	// Notes name the pipelines that do not follow by themselves.
	Notes []string `json:"notes,omitempty"`
}

// Example is a changed reading. After is null if the reading is voided.
type Example struct {
	Time   time.Time       `json:"time"`
	Before json.RawMessage `json:"before"`
	After  json.RawMessage `json:"after"`
}

func listed(deviceID string, c *corrections.Correction) *Listed {
	l := &Listed{
		ID: c.ID, DeviceID: deviceID, Module: moduleOf(c.Module), Action: actionVoid,
		From: timeOf(c.Measured.From), To: timeOf(c.Measured.To - 1), Readings: c.Readings,
		Time: timeOf(c.Time), By: c.By, Reason: c.Reason,
	}
	if !c.IsVoid() {
		l.Action, l.Values = actionCorrect, map[string]json.RawMessage{}
	}

	for _, f := range c.Fields {
		l.Fields = append(l.Fields, f.Name)
		if f.Value != nil {
			l.Values[f.Name] = f.Value
		}
	}
	return l
}

type handler struct {
	*Service
	endless func(*rest.Call) (context.Context, context.CancelFunc)
	scans   *share.Pool
}

// Routes returns the admin routes. endless is api.Admin.Endless.
func (s *Service) Routes(endless func(*rest.Call) (context.Context, context.CancelFunc)) []rest.Route {
	h := handler{s, endless, share.New(share.Options{What: "corrections of readings", Size: 3, Reserved: 1, PerHolder: 2, Waiting: 64})}

	return []rest.Route{
		{Method: http.MethodPost, Path: "devices/{device}/history/corrections", Name: "correct_readings", Right: users.Operate, Handle: h.scanning(h.correct)},
		{Method: http.MethodGet, Path: "history/corrections", Name: "list_corrections", Right: users.Operate, Handle: h.list},
		{Method: http.MethodDelete, Path: "history/corrections/{id}", Name: "undo_correction", Right: users.Operate, Handle: h.scanning(h.undo)},
		{Method: http.MethodGet, Path: "twins/{device}/periods", Name: "get_tag_periods", Right: users.ReadHub, Group: rest.PathDevice, Handle: h.periods},
		{Method: http.MethodPatch, Path: "twins/{device}/periods", Name: "backdate_tags", Right: users.Operate, Handle: h.backdate},
	}
}

// scanning gives a handler that reads a device's history its turn, and the time that it needs.
func (h handler) scanning(handle func(context.Context, *rest.Call) (*Result, error)) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		place, err := h.scans.Wait(ctx, share.FromContext(ctx), 1)
		if err != nil {
			return err
		}
		defer place.Release()

		ctx, cancel := h.endless(c)
		defer cancel()

		out, err := handle(ctx, c)
		return reply(c, out, err)
	}
}

func (h handler) correct(ctx context.Context, c *rest.Call) (*Result, error) {
	var q Request
	if err := c.Decode(maxRequestBytes, &q); err != nil {
		return nil, err
	}
	return h.Correct(ctx, c.Path[3], &q, c.Audit)
}

func (h handler) undo(ctx context.Context, c *rest.Call) (*Result, error) {
	return h.Undo(ctx, c.Path[4], c.Audit)
}

func (h handler) list(ctx context.Context, c *rest.Call) error {
	set, err := h.Store.Load(ctx)
	if err != nil {
		return err
	}

	out := List{Corrections: []*Listed{}}
	add := func(deviceID string, c *corrections.Correction) {
		out.Corrections = append(out.Corrections, listed(deviceID, c))
		if len(out.Corrections) == 2*maxListed {
			out.keepNewest()
		}
	}

	if id := c.R.URL.Query().Get("device"); id != "" {
		var own corrections.List
		own, err = set.Of(id)
		for i := range own {
			add(id, &own[i])
		}
	} else {
		err = set.Each(add)
	}

	out.keepNewest()
	return reply(c, out, err)
}

func (l *List) keepNewest() {
	slices.SortStableFunc(l.Corrections, func(a, b *Listed) int { return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.DeviceID, b.DeviceID)) })

	omitted := max(len(l.Corrections)-maxListed, 0)
	l.Corrections, l.Omitted = slices.Delete(l.Corrections, 0, omitted), l.Omitted+omitted
}

func refOf(c *rest.Call) device.Ref {
	return device.Ref{Device: c.Path[3], Module: c.R.URL.Query().Get("module")}
}

func (h handler) periods(ctx context.Context, c *rest.Call) error {
	out, err := h.Periods(ctx, refOf(c))
	if err == nil && c.User.Limited() { // an earlier device may have been of another group
		out.Earlier = nil
	}
	return reply(c, out, err)
}

func (h handler) backdate(ctx context.Context, c *rest.Call) error {
	var q Backdating
	if err := c.Decode(device.MaxPatchBytes, &q); err != nil {
		return err
	}

	ref := refOf(c)
	out, err := h.Backdate(ctx, device.TwinChange{DeviceID: ref.Device, ModuleID: ref.Module, IfMatch: rest.IfMatch(c.R.Header), Audit: c.Audit}, &q)
	return reply(c, out, err)
}

// reply sends body, unless there is an error to return.
func reply(c *rest.Call, body any, err error) error {
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(body))
}
