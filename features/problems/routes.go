package problems

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/users"
)

// routes are closed to limited users, apart from the list, because a dismissal holds for the whole hub.
func (s *service) routes() []rest.Route {
	const dismissal = "problems/{problem}/dismissal"
	return []rest.Route{
		{Method: http.MethodGet, Path: "problems", Name: "list_problems", Right: users.ReadHub, Group: rest.Filtered, OnGateway: true, Handle: s.serveList},
		{Method: http.MethodPut, Path: dismissal, Name: "dismiss_problem", Right: users.Operate, OnGateway: true, Handle: s.dismiss},
		{Method: http.MethodDelete, Path: dismissal, Name: "restore_problem", Right: users.Operate, OnGateway: true, Handle: s.restore},
	}
}

func (s *service) serveList(ctx context.Context, c *rest.Call) error {
	return c.Reply(http.StatusOK, rest.Marshal(s.list(ctx, c)))
}

func (s *service) dismiss(ctx context.Context, c *rest.Call) error {
	e, err := s.named(ctx, c)
	if err != nil {
		return err
	}

	d := problemapi.Dismiss(e, problemapi.Signature{By: c.User.Name, At: s.p.Clock.Now().UTC()})
	if err := s.store(ctx, c, e, &d); err != nil {
		return err
	}

	e.Dismissal = &d.Signature
	return c.Reply(http.StatusOK, rest.Marshal(e))
}

func (s *service) restore(ctx context.Context, c *rest.Call) error {
	e, err := s.named(ctx, c)
	if err != nil {
		return err
	}

	if e.Dismissal != nil {
		if err := s.store(ctx, c, e, nil); err != nil {
			return err
		}
	}

	e.Dismissal = nil
	return c.Reply(http.StatusOK, rest.Marshal(e))
}

// named returns the problem that the path names by its ID, or by a code that only one problem has.
func (s *service) named(ctx context.Context, c *rest.Call) (*problemapi.Entry, error) {
	name, list := c.Path[3], s.list(ctx, c)
	matches := slices.DeleteFunc(slices.Concat(list.Problems, list.Dismissed), func(e problemapi.Entry) bool { return e.ID != name && e.Code != name })

	switch len(matches) {
	case 0:
		return nil, fmt.Errorf("%w: the hub has no problem %.40q, which may have ended; gemello problems lists the IDs", device.ErrNoObject, name)
	case 1:
		return &matches[0], nil
	}
	return nil, fmt.Errorf("%w: %d problems have the code %s; name one by its ID, such as %s", device.ErrArgument, len(matches), name, matches[0].ID)
}
