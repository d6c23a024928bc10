package routeadmin

import (
	"strings"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/sinks/webhook"
)

func addressScope(name string) string { return "webhooks/" + name + "/url" }

// webhookAddress returns the whole URL of a webhook.
func webhookAddress(s *credential.Sealer, w *devices.Webhook) (string, error) {
	if w.Address == nil {
		return w.URL, nil
	}
	b, err := s.Open(w.Address, addressScope(w.Name))
	return string(b), err
}

// SealAddress gives a webhook its URL, which may hold keys: they are sealed, and
// the host stays to be shown.
func SealAddress(s *credential.Sealer, w *devices.Webhook, address string) (err error) {
	w.URL = webhook.Shown(address)
	w.Address, err = s.Seal([]byte(address), addressScope(w.Name))
	return err
}

// webhookAt returns the webhook that a change asks for, without authorization,
// and whether its URL is that of the i-th one of the routing. A URL as it is shown
// stands for the one that is there.
func (a Routing) webhookAt(r *devices.Routing, i int, w *api.Webhook) (x devices.Webhook, same bool, err error) {
	x = devices.Webhook{Name: w.Name}
	address := w.URL
	if i >= 0 {
		// One that does not open is another.
		old, err := webhookAddress(a.Sealer, &r.Webhooks[i])
		shown := strings.HasSuffix(address, webhook.Rest) && address == r.Webhooks[i].URL
		if err == nil && (shown || address == old) {
			same, address = true, old
		}
	}
	if err := webhook.CheckURL(address, a.Private); err != nil {
		return x, false, err
	}
	if same && r.Webhooks[i].Address != nil { // sealing again would be another setting
		x.URL, x.Address = r.Webhooks[i].URL, r.Webhooks[i].Address
		return x, true, nil
	}
	return x, same, SealAddress(a.Sealer, &x, address)
}
