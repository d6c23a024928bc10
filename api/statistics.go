package api

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/rest"
)

// statistics counts the devices of the hub, or of the user's group.
func (a *Admin) statistics(ctx context.Context, c *rest.Call) error {
	n, err := a.countDevices(ctx, c.Group)
	if err != nil {
		return err
	}
	return c.Reply(http.StatusOK, rest.Marshal(struct {
		Devices   int64 `json:"devices"`
		Enabled   int64 `json:"enabled"`
		Disabled  int64 `json:"disabled"`
		Connected int64 `json:"connected"`
	}{n.Total, n.Enabled, n.Disabled, n.Connected}))
}
