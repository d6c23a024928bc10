package actors

import (
	"context"
	"io"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/persistence/backupfile"
)

// Backup writes a backup of the running hub, as [backup.Take] describes.
func (n *Node) Backup(ctx context.Context, w io.Writer, files []backup.File, withKey bool, hubKey []byte) (backupfile.Summary, error) {
	return backup.Take(ctx, w, backup.Options{
		Hub:         n.options.Hub,
		Partitions:  n.options.Partitions,
		OwnedTopics: n.options.OwnedTopics,
		Dir:         n.options.Data,
		Now:         n.now,

		Log:       n.log,
		Settings:  n.settings,
		Group:     n.group,
		Devices:   n.Registry,
		Twins:     n.twins,
		Pipelines: n.Runner,
		Catalog:   n.Catalog,

		Files:   files,
		WithKey: withKey,
		HubKey:  hubKey,
	})
}
