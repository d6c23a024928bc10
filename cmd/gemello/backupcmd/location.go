package backupcmd

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/destination"
)

// isLocation reports whether an argument names a location of exact backups instead of a backup file.
func isLocation(name string) bool {
	info, err := os.Stat(name)
	return config.IsBucket(name) || (err == nil && info.IsDir())
}

// bucketFlags say how a command reaches a bucket: by the keys that a node has for it.
type bucketFlags struct{ cli.ConfigSource }

func newBucketFlags(a *cli.App, cmd *cobra.Command) *bucketFlags {
	isOfBucket := func(path string) bool { return strings.HasPrefix(path, "backup.s3.") }
	return &bucketFlags{cli.ConfigSource{App: a, Flags: cli.ConfigFlags(cmd.Flags(), config.Default(), isOfBucket)}}
}

// withConfig adds the flag --config.
func (b *bucketFlags) withConfig(cmd *cobra.Command) *bucketFlags {
	cmd.Flags().StringVar(&b.File, "config", "", "read the backup.s3 keys from this configuration file")
	return b
}

// areGiven reports whether the user has said how to reach the bucket.
func (b *bucketFlags) areGiven() bool {
	_, hasKey := b.App.LookupEnv("GEMELLO_BACKUP_S3_ACCESS_KEY")
	_, hasEndpoint := b.App.LookupEnv("GEMELLO_BACKUP_S3_ENDPOINT")
	return len(b.Args()) > 0 || hasKey || hasEndpoint
}

// load returns the keys for the bucket at a location.
func (b *bucketFlags) load(location string) (*config.BackupS3, error) {
	b.Flags["backup.location"] = &cli.KeyFlag{Texts: []string{location}}
	c, err := b.Load()
	if err != nil {
		return nil, err
	}
	return &c.Backup.S3, nil
}

// open returns a location for reading, and its backups, of which there is at least one. The caller must close the
// location's files if there is no error.
func (b *bucketFlags) open(ctx context.Context, name string) (location backupstore.Location, all []backupstore.Summary, err error) {
	switch {
	case config.IsBucket(name):
		s3, err := b.load(name)
		if err != nil {
			return location, nil, err
		}
		location.Files, err = s3.Bucket(name, os.TempDir(), destination.Disk{}, b.App.Network)
		if err != nil {
			return location, nil, err
		}
	case isLocation(name):
		location.Files = destination.NewFolder(destination.FolderOptions{Root: name})
	default:
		return location, nil, config.Usagef("%s is not a folder; give the location of exact backups, or mount its disk", name)
	}

	if all, err = location.List(ctx); err == nil && len(all) == 0 {
		err = fmt.Errorf("%s has no complete backup; give the location that gemello backup --to or backup.location names", name)
	}
	if err != nil {
		location.Files.Close()
	}
	return location, all, err
}
