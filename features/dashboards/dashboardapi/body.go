package dashboardapi

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/internal/share"
)

const (
	// maxBody has room for the largest dashboard with indentation and escapes.
	maxBody = 4 * definition.MaxBytes
	// maxItems has room for the choices of all variables, and as much again for the panels.
	maxItems = 2 * definition.MaxVariables * definition.MaxChoices
)

// decodeDashboard decodes a body that contains a dashboard, and then calls check.
//
// Two bytes in a list of panels decode to hundreds, and compiling queries can take much memory too. So
// the items are counted first, and each user decodes and checks only one dashboard at a time.
func (h *handler) decodeDashboard(ctx context.Context, c *rest.Call, into any, check func() error) error {
	var raw json.RawMessage
	if err := c.Decode(maxBody, &raw); err != nil {
		return err
	}
	if items, _ := jsonscan.Measure(raw); items > maxItems {
		return fmt.Errorf("%w: the dashboard has more than %d keys and list items; split it into several dashboards", device.ErrArgument, maxItems)
	}
	place, err := h.checks.Wait(ctx, share.FromContext(ctx), 1)
	if err != nil {
		return err
	}
	defer place.Release()
	if err := rest.DecodeJSON(raw, into); err != nil {
		return err
	}
	return check()
}
