package hub

import (
	"context"
	"crypto/rand"
	"fmt"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
)

// filesKeyBytes is the length of an Azure storage account's key.
const filesKeyBytes = 64

// filesSecret returns the key of the own storage account as this node's settings have it now; nil
// if the key was never rotated.
func (n *nodeServers) filesSecret() ([]byte, error) {
	sealed := n.node.Setting(settings.FilesKey)
	if sealed == nil {
		return nil, nil
	}
	return n.sealer.Open(sealed, settings.FilesKey)
}

// RotateFilesKey implements api.Files.
func (a filesAdapter) RotateFilesKey(ctx context.Context, audit device.Audit) error {
	if account := a.cfg.Files.Account; account != "" {
		return fmt.Errorf("%w: files are stored in the external storage account %s; rotate the key in that account, save the new key in files.account_key_file and restart the nodes", api.ErrConflict, account)
	}
	secret := make([]byte, filesKeyBytes)
	rand.Read(secret)
	sealed, err := a.sealer.Seal(secret, settings.FilesKey)
	if err != nil {
		return err
	}
	c := device.SettingChange{Setting: settings.FilesKey, Action: "rotate", Object: settings.FilesKey, Audit: audit}
	return a.node.ChangeSetting(ctx, c, func([]byte) ([]byte, error) { return sealed, nil })
}
