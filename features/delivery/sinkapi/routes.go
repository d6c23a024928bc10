package sinkapi

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sinks/definition"
)

// maxBody limits the JSON of a definition.
const maxBody = 128 << 10

type handlers struct {
	sinks Sinks
	hub   string
}

// Routes returns the routes for the sinks of the hub with the given name. A viewer who is limited to
// some topics sees no sinks, because their state names other systems and can name devices.
func Routes(sinks Sinks, hub string) []rest.Route {
	h := handlers{sinks, hub}
	routes := []rest.Route{
		{Method: http.MethodGet, Path: "sinks", Name: "list_sinks", Right: users.ReadHub, Handle: h.list},
		{Method: http.MethodGet, Path: "sinks/{sink}", Name: "get_sink", Right: users.ReadHub, Handle: h.get},
		{Method: http.MethodPut, Path: "sinks/{sink}", Name: "put_sink", Right: users.Administer, Edits: true, Handle: h.put},
		{Method: http.MethodDelete, Path: "sinks/{sink}", Name: "delete_sink", Right: users.Administer, Edits: true, Handle: h.delete},
		{Method: http.MethodPost, Path: "sinks/{sink}/pause", Name: "pause_sink", Right: users.Administer, Handle: h.setPaused(true)},
		{Method: http.MethodPost, Path: "sinks/{sink}/resume", Name: "resume_sink", Right: users.Administer, Handle: h.setPaused(false)},
		{Method: http.MethodPost, Path: "sinks/{sink}/retry", Name: "retry_sink", Right: users.Administer, Handle: h.retry},
		{Method: http.MethodPost, Path: "sinks/{sink}/test", Name: "test_sink", Right: users.Administer, Handle: h.test},
	}
	for i := range routes {
		routes[i].OnGateway = true
	}
	return routes
}

// ErrNoSink returns the error for a name that no sink has.
func ErrNoSink(name string) error {
	return fmt.Errorf("%w: sink %.70q does not exist; run gemello sink list to see the sinks", device.ErrNoObject, name)
}

func sinkName(c *rest.Call) string { return c.Path[3] }

// visible returns the matching sinks as the caller may see them.
func (h handlers) visible(ctx context.Context, c *rest.Call, match func(name, topic string) bool) []Status {
	list := h.sinks.List(ctx, func(name, topic string) bool { return match(name, topic) && c.User.MayRead(h.hub, topic) })
	if !c.User.May(users.Administer) {
		for i := range list {
			// Some services expect their key in the body of a post.
			list[i].Definition.Template, list[i].Definition.S3AccessKey = "", ""
		}
	}
	return append([]Status{}, list...)
}

func (h handlers) list(ctx context.Context, c *rest.Call) error {
	only := c.R.URL.Query().Get("topic")
	list := h.visible(ctx, c, func(_, topic string) bool { return only == "" || topic == only })
	return c.Reply(http.StatusOK, rest.Marshal(map[string][]Status{"sinks": list}))
}

func (h handlers) get(ctx context.Context, c *rest.Call) error {
	list := h.visible(ctx, c, func(name, _ string) bool { return name == sinkName(c) })
	if len(list) == 0 {
		return ErrNoSink(sinkName(c))
	}
	rest.SetETag(c.W.Header(), list[0].ETag)
	return c.Reply(http.StatusOK, rest.Marshal(list[0]))
}

func (h handlers) put(ctx context.Context, c *rest.Call) error {
	var raw json.RawMessage
	if err := c.Decode(maxBody, &raw); err != nil {
		return err
	}
	// A misspelled option must not be ignored: a sink without its key would write duplicates.
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.DisallowUnknownFields()
	var d definition.Sink
	if err := decoder.Decode(&d); err != nil {
		return fmt.Errorf("%w: cannot decode the sink definition in the request: %.200s", device.ErrArgument, err.Error())
	}
	if d.Name != "" && d.Name != sinkName(c) {
		return fmt.Errorf("%w: the request body names the sink %.70q, but the path names %.70q", device.ErrArgument, d.Name, sinkName(c))
	}
	d.Name = sinkName(c)
	restart, err := boolParameter(c, "restart")
	if err != nil {
		return err
	}
	applied, err := h.sinks.Apply(ctx, d, restart, c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(applied))
}

func boolParameter(c *rest.Call, name string) (bool, error) {
	value := c.R.URL.Query().Get(name)
	if value != "" && value != "true" && value != "false" {
		return false, fmt.Errorf("%w: the parameter '%s' must be true or false, not %.20q", device.ErrArgument, name, value)
	}
	return value == "true", nil
}

func (h handlers) test(ctx context.Context, c *rest.Call) error {
	tested, err := h.sinks.Test(ctx, sinkName(c), c.Audit)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(tested))
}

func (h handlers) setPaused(paused bool) func(context.Context, *rest.Call) error {
	return func(ctx context.Context, c *rest.Call) error {
		if err := h.sinks.SetPaused(ctx, sinkName(c), paused, c.Audit); err != nil {
			return err
		}
		return h.get(ctx, c)
	}
}

func (h handlers) retry(ctx context.Context, c *rest.Call) error {
	if err := h.sinks.Retry(ctx, sinkName(c), c.Audit); err != nil {
		return err
	}
	return h.get(ctx, c)
}

func (h handlers) delete(ctx context.Context, c *rest.Call) error {
	force, err := boolParameter(c, "force")
	if err != nil {
		return err
	}
	if err := h.sinks.Delete(ctx, sinkName(c), force, c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
