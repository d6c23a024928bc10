package api

import (
	"context"

	"github.com/gemello/gemello/api/profiles"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

// serveProfile answers a request below /debug/pprof, if its user is an admin.
func (a *Admin) serveProfile(ctx context.Context, c *rest.Call) error {
	c.Operation = "profile"
	_, leave, err := a.gate.Admit(ctx, c)
	if err != nil {
		return err
	}
	defer leave()
	if err := a.Permit(c, users.Administer); err != nil {
		return err
	}
	// A CPU profile can take longer than the timeout of ctx.
	ctx, cancel := a.Endless(c)
	defer cancel()
	return profiles.Serve(ctx, c)
}
