package api

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/users"
)

// serveMetrics answers /metrics where other machines can reach it. The metrics name the topics, pipelines, rules and
// sinks of the whole hub, so they need the same right as the lists of those.
func (a *Admin) serveMetrics(ctx context.Context, c *rest.Call) error {
	c.Operation = "metrics"
	_, leave, err := a.gate.Admit(ctx, c)
	if err != nil {
		return err
	}
	defer leave()

	if err := a.Permit(c, users.ReadHub); err != nil {
		return err
	}
	c.Status = http.StatusOK
	a.o.Metrics.ServeHTTP(c.W, c.R)
	return nil
}
