package hub

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/routeadmin"
)

// webhookSealer returns actors.Options.SealWebhook. The migration runs before the start has checked the hub key, and a URL
// that is sealed with a wrong key would be lost. So the function checks the key first.
func webhookSealer(sealer *credential.Sealer) func(*settings.Settings, *devices.Webhook) error {
	return func(stored *settings.Settings, w *devices.Webhook) error {
		if err := noteReplacedKey(sealer, stored); err != nil {
			return err
		}
		if err := admission.CheckHubKey(sealer, stored.Get(settings.Policies)); err != nil {
			return admission.WrongHubKey(err)
		}

		return routeadmin.SealAddress(sealer, w, w.URL)
	}
}
