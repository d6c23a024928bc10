package hub

import (
	"context"
	"fmt"
	"io"
	"os"
	"path"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/textfile"
)

// backupAdapter writes backups of the running node.
type backupAdapter struct{ n *nodeServers }

var _ api.Backups = backupAdapter{}

func (b backupAdapter) Backup(ctx context.Context, w io.Writer, withKey bool) error {
	var files []backup.File
	if withKey {
		files = append(files, backup.File{Name: datadir.HubKeyFile, Value: b.n.Env.HubKey})
		entries, err := os.ReadDir(b.n.Env.Data.Join(datadir.PkiDir))
		if err != nil && !os.IsNotExist(err) {
			return fmt.Errorf("cannot write the backup: %w", err)
		}
		for _, e := range entries {
			if !e.Type().IsRegular() {
				continue
			}
			v, err := textfile.Read(b.n.Env.Data.Join(datadir.PkiDir, e.Name()))
			if err != nil {
				return fmt.Errorf("cannot write the backup: %w", err)
			}
			files = append(files, backup.File{Name: path.Join(datadir.PkiDir, e.Name()), Value: v})
		}
	}
	for _, h := range b.n.features {
		if h.BeforeBackup != nil {
			h.BeforeBackup(ctx)
		}
	}
	_, err := b.n.node.Backup(ctx, w, files, withKey, b.n.Env.HubKey)
	return err
}
