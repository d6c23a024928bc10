package dashboardapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/features/dashboards/panels"
	"github.com/gemello/gemello/features/dashboards/results"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// Options configure the routes. All fields but Pools, Tiles and Wait are required.
type Options struct {
	Catalog *catalog.Catalog
	Results *results.Cache
	Sources panels.Sources
	Hub     string
	Pools   *share.Registry
	Tiles   Tiles
	// Users returns the hub's users, including the roles of the people who sign in through an identity provider.
	Users func() []users.User
	// AlarmTopic returns the name of the topic whose readers may see a list of alarms.
	AlarmTopic func() string
	// Edition returns a text that changes when the past does, so that no older result is used. If the log
	// does not answer, it returns the last known text. It may be nil.
	Edition func(ctx context.Context) string
	// Now is the clock of Results.
	Now func() time.Time
	// Wait is how long a request for data waits for running queries; 0 is one second.
	Wait time.Duration
}

// Tiles is the server from which maps get their background. The zero value is no server.
type Tiles struct {
	URL         string `json:"url"`
	Attribution string `json:"attribution,omitempty"`
}

type handler struct {
	Options
	checks *share.Pool
}

func newHandler(o Options) *handler {
	return &handler{o, o.Pools.New(share.Options{Name: "dashboard-checks", What: "dashboard checks", Size: 2, Reserved: 1, PerHolder: 1})}
}

// Routes returns the routes of dashboards.
func Routes(o Options) []rest.Route {
	if o.Wait == 0 {
		o.Wait = time.Second
	}
	h := newHandler(o)
	// The handlers check the rights for each panel.
	return []rest.Route{
		{Method: "GET", Path: "dashboards", Name: "list_dashboards", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.list},
		{Method: "GET", Path: "dashboards/{name}", Name: "get_dashboard", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.get},
		{Method: "PUT", Path: "dashboards/{name}", Name: "put_dashboard", Right: users.Operate, Edits: true, Handle: h.put},
		{Method: "DELETE", Path: "dashboards/{name}", Name: "delete_dashboard", Right: users.Operate, Edits: true, Handle: h.delete},
		{Method: "POST", Path: "dashboards/{name}/data", Name: "dashboard_data", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.data},
		{Method: "GET", Path: "dashboards/{name}/pictures/{picture}", Name: "get_dashboard_picture", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.getPicture},
		{Method: "PUT", Path: "dashboards/{name}/pictures/{picture}", Name: "put_dashboard_picture", Right: users.Operate, Edits: true, Handle: h.putPicture},
		{Method: "POST", Path: "dashboard-preview", Name: "preview_dashboard", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.preview},
	}
}

func nameOf(c *rest.Call) string { return c.Path[3] }

// Summary is a dashboard in the list.
type Summary struct {
	Name        string    `json:"name"`
	Title       string    `json:"title"`
	Description string    `json:"description,omitempty"`
	Panels      int       `json:"panels"`
	Updated     time.Time `json:"updated"`
}

// Response is a dashboard as one user sees it.
type Response struct {
	definition.Dashboard
	ETag         string    `json:"etag"`
	Updated      time.Time `json:"updated"`
	HiddenPanels int       `json:"hiddenPanels,omitempty"`
	// Warnings are only for users who can change the dashboard.
	Warnings []string `json:"warnings,omitempty"`
}

func (h *handler) list(ctx context.Context, c *rest.Call) error {
	entries, err := h.Catalog.List(ctx)
	if err != nil {
		return err
	}
	who, err := h.viewerOf(ctx, c)
	if err != nil {
		return err
	}
	defer who.close()
	list := []Summary{}
	for _, e := range entries {
		d, err := h.visible(ctx, who, e)
		if err != nil {
			return err
		}
		if d != nil {
			list = append(list, Summary{d.Name, d.Title, d.Description, len(d.Panels), e.Updated})
		}
	}
	response := map[string]any{"dashboards": list}
	if c.User.May(users.Operate) {
		response["groups"] = append([]string{}, h.groups()...)
	}
	return c.Reply(http.StatusOK, rest.Marshal(response))
}

// entryOf returns the dashboard that a call names. For a user outside its audience, the dashboard does not exist.
func (h *handler) entryOf(ctx context.Context, c *rest.Call) (*catalog.Entry, error) {
	e, err := h.Catalog.Get(ctx, nameOf(c))
	if err == nil && !e.Audience.Includes(c.User) {
		return nil, catalog.NotFound(e.Name)
	}
	return e, err
}

// warningsFor returns the warnings about the dashboard that a call names, if the user can change it.
func (h *handler) warningsFor(c *rest.Call) []string {
	if e := h.Catalog.Cached(nameOf(c)); e != nil && c.User.May(users.Operate) {
		return h.Warnings(e)
	}
	return nil
}

// visibleOf returns the dashboard that a call names, and the part of it that the user may see.
func (h *handler) visibleOf(ctx context.Context, c *rest.Call) (*catalog.Entry, *definition.Dashboard, error) {
	e, err := h.entryOf(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	who, err := h.viewerOf(ctx, c)
	if err != nil {
		return nil, nil, err
	}
	defer who.close()
	d, err := h.visible(ctx, who, e)
	switch {
	case err != nil:
		return nil, nil, err
	case d == nil:
		return nil, nil, catalog.NotFound(e.Name)
	}
	return e, d, e.Err
}

func (h *handler) get(ctx context.Context, c *rest.Call) error {
	e, d, err := h.visibleOf(ctx, c)
	if err != nil {
		return err
	}
	return reply(c, http.StatusOK, Response{*d, e.ETag, e.Updated, len(e.Panels) - len(d.Panels), h.warningsFor(c)})
}

func reply(c *rest.Call, status int, r Response) error {
	rest.SetETag(c.W.Header(), r.ETag)
	return c.Reply(status, rest.Marshal(r))
}

func (h *handler) put(ctx context.Context, c *rest.Call) error {
	var d definition.Dashboard
	err := h.decodeDashboard(ctx, c, &d, func() error {
		if d.Name != "" && d.Name != nameOf(c) {
			return fmt.Errorf("%w: the body names the dashboard %.70q, but the path names %.70q; use the same name in both", device.ErrArgument, d.Name, nameOf(c))
		}
		d.Name = nameOf(c)
		return d.Normalize()
	})
	if err != nil {
		return err
	}
	stored, created, err := h.Catalog.Put(ctx, &d, c.Audit)
	if err != nil {
		return err
	}
	if resource.RequestOf(ctx).DryRun {
		return c.Reply(http.StatusOK, rest.Marshal(Response{Dashboard: d, Warnings: h.Warnings(stored)}))
	}
	status := http.StatusOK
	if created {
		status = http.StatusCreated
	}
	return reply(c, status, Response{Dashboard: stored.Dashboard, ETag: stored.ETag, Updated: stored.Updated, Warnings: h.warningsFor(c)})
}

func (h *handler) delete(ctx context.Context, c *rest.Call) error {
	if err := h.Catalog.Delete(ctx, nameOf(c), c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
