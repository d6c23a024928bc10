package api

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
)

// drainNode answers before the node has ended.
func (a *Admin) drainNode(_ context.Context, c *rest.Call) error {
	a.o.Drain()
	return c.Empty(http.StatusAccepted)
}
