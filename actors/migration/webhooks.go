package migration

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
)

// routingSetting has a devices.Routing.
const routingSetting = "routing"

// sealWebhooks is the step that seals the URLs of the routes' webhooks. A URL can contain a key, and 0.1 stored it as
// plain text.
func sealWebhooks(_ context.Context, h *Hub) (change, error) {
	return func(values map[string][]byte) ([]settings.Entry, error) {
		stored := values[routingSetting]
		if stored == nil {
			return nil, nil
		}

		var r devices.Routing
		if err := json.Unmarshal(stored, &r); err != nil {
			return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged: %w", routingSetting, err)
		}

		var hasChanged bool
		for i := range r.Webhooks {
			w := &r.Webhooks[i]
			if w.Address != nil {
				continue
			}

			if err := h.SealWebhook(h.Settings, w); err != nil {
				return nil, fmt.Errorf("webhook %q: %w", w.Name, err)
			}
			hasChanged = true
		}
		if !hasChanged {
			return nil, nil
		}

		sealed, err := json.Marshal(&r)
		return []settings.Entry{{Key: routingSetting, Value: sealed}}, err
	}, nil
}
