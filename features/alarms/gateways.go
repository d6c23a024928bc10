package alarms

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub"
)

// gatewayOf implements [engine.Options.GatewayOf].
func gatewayOf(p *hub.Parts) func(deviceID string) string {
	return func(deviceID string) string { return p.Actors.Sensors().GatewayOf(deviceID) }
}

// childrenOf returns the number of child devices of the edge gateway with a scope.
func childrenOf(ctx context.Context, p *hub.Parts, scope string) (int, error) {
	q, err := query.Parse("SELECT COUNT() AS n FROM devices WHERE ARRAY_CONTAINS(parentScopes, " + string(rest.Marshal(scope)) + ")")
	if err != nil {
		return 0, err
	}

	page, err := p.Actors.Query(ctx, q, query.Cursor{}, 1)
	if err != nil {
		return 0, err
	}
	if len(page.Rows) != 1 {
		return 0, errors.New("the count of a gateway's child devices has no row")
	}

	var row struct{ N int }
	err = json.Unmarshal(page.Rows[0], &row)
	return row.N, err
}
