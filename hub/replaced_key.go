package hub

import (
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
)

// noteReplacedKey tells the sealer if the hub was restored without its former hub key. It refuses any key but the new
// one, even the former, which would open the policies but no newer secret.
func noteReplacedKey(sealer *credential.Sealer, stored *settings.Settings) error {
	proof := stored.Get(settings.KeyReplaced)
	if proof == nil || sealer.NoteReplacement(proof) == nil {
		return nil
	}
	return config.Usagef("secrets: this hub was restored with --without-key, and this node does not have the new hub key; " +
		"set secrets.key_file to the file hub.key that the restore has written")
}
