package statusapi

import (
	"context"
	"fmt"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/users"
)

// History is the history of a hub, as any of its nodes sees it.
type History interface {
	// Status returns the current state. The caller may modify the result.
	Status(ctx context.Context) Status
	// Flush returns when the records that are in the log now are in the files. With merge, it also
	// merges all small files.
	Flush(ctx context.Context, merge bool) error
}

// Routes returns the routes. endless is api.Admin.Endless.
func Routes(h History, endless func(*rest.Call) (context.Context, context.CancelFunc)) []rest.Route {
	show := func(ctx context.Context, c *rest.Call) error {
		s := h.Status(ctx)
		if !c.User.May(users.Administer) {
			s.Location = ""
			for i := range s.Problems {
				if p := &s.Problems[i]; p.Detail != "" {
					p.Detail, p.Next = "", "ask an admin to "+p.Next
				}
			}
		}
		return c.Reply(http.StatusOK, rest.Marshal(s))
	}
	flush := func(_ context.Context, c *rest.Call) error {
		merge := c.R.URL.Query().Get("merge")
		if merge != "" && merge != "true" && merge != "false" {
			return fmt.Errorf("%w: invalid value %.20q for the parameter merge; use true or false", device.ErrArgument, merge)
		}
		ctx, cancel := endless(c) // a long backlog takes longer than the timeout of a call
		defer cancel()
		if err := h.Flush(ctx, merge == "true"); err != nil {
			return err
		}
		return show(ctx, c)
	}
	return []rest.Route{
		{Method: http.MethodGet, Path: "history", Name: "show_history", Right: users.ReadHub, Handle: show},
		{Method: http.MethodPost, Path: "history/flush", Name: "flush_history", Right: users.Administer, Handle: flush},
	}
}
