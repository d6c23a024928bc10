package backupcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/actors/backup"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/backupfile"
)

// restoreCommand holds the flags of gemello restore.
type restoreCommand struct {
	app                  *cli.App
	source               *kafkaSource
	bucket               *bucketFlags
	dir, keyFile, at     string
	rehearse, withoutKey bool
	partitions           int // 0: as in the backup
	hold, dryRun, json   bool

	replacement *keyReplacement // nil unless the hub gets a new key
}

func NewRestoreCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "restore LOCATION|FILE",
		Short: "Restore a hub from a backup",
		Long: "Restore the newest exact backup in a folder or a bucket, or a backup file, into an empty data directory. You can then start the hub with \"gemello " +
			"serve\". Stop the old hub for good first, unless you use --rehearse. If a restore is interrupted, delete the directory and restore again.\n\n" +
			"The command lists the campaigns, jobs and commands (cloud-to-device messages) that will act on devices when the hub " +
			"starts. They may have been completed or cancelled since the backup. Use --hold to keep them from acting.\n\n" +
			"With --key-file, the command rejects a backup that has been tampered with. If the hub key is lost, --without-key restores all but the secrets, " +
			"and lists what you must create again.\n\n" +
			"Only a backup file can be restored with --kafka or --partitions. With --kafka, the command writes the hub's data to Kafka, and copies the " +
			"hub key and TLS files from the backup to the --data directory. Start the first node of the cluster with that directory. " +
			"With --partitions, the command distributes the devices over another number of partitions. All jobs and campaigns in " +
			"the backup must have finished. Use --dry-run to check a backup while the old hub is still running.",
		Args:    cobra.ExactArgs(1),
		Example: "gemello restore /mnt/backups/hub --data restored --key-file hub.key\ngemello restore hub.backup --partitions 64 --dry-run",
	}
	c := &restoreCommand{app: a, source: newKafkaSource(a, cmd), bucket: newBucketFlags(a, cmd)}
	f := cmd.Flags()
	f.StringVar(&c.dir, "data", "", "data directory to restore into; it must be empty or not exist yet")
	f.StringVar(&c.keyFile, "key-file", "", "file with the hub key (the hub's master secret), used to check that the backup is authentic. If the backup "+
		"was created without --with-key, the hub key is also copied to the data directory")
	f.BoolVar(&c.withoutKey, "without-key", false, "restore a backup whose hub key is lost; the hub gets a new one, and new keys for all devices")
	f.IntVar(&c.partitions, "partitions", 0, fmt.Sprintf("number of partitions of the restored hub, from 1 to %d (default: the number in the backup)", config.MaxPartitions))
	f.BoolVar(&c.dryRun, "dry-run", false, "check the backup, and for a backup file, list what a restore would lose or repeat; --data and --kafka are neither needed nor accessed")
	f.BoolVar(&c.hold, "hold", false, "pause the backup's campaigns and withdraw their offers, cancel its jobs, and drop its queued commands")
	f.StringVar(&c.at, "at", "", "restore the exact backup with this number, or the newest one that is not after this time, such as 2026-01-02T15:04:05Z, or 2h for two hours ago")
	f.BoolVar(&c.rehearse, "rehearse", false, "restore an exact backup for a test beside the running hub; the copy keeps its own history, and its sinks, webhooks, bridges and backups are off")
	f.BoolVar(&c.json, "json", false, "print the output as JSON")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if f.Changed("partitions") && (c.partitions < 1 || c.partitions > config.MaxPartitions) {
			return config.Usagef("restore: --partitions is %d, but must be from 1 to %d", c.partitions, config.MaxPartitions)
		}
		if c.withoutKey && c.keyFile != "" {
			return config.Usagef("restore: give either --key-file or --without-key")
		}
		ctx, stop := c.app.Interruptible(cmd.Context())
		defer stop()

		if isLocation(args[0]) {
			return c.runExact(ctx, args[0])
		}
		if _, err := os.Stat(args[0]); err == nil && (c.at != "" || c.rehearse) {
			return config.Usagef("restore: --at and --rehearse need the location of exact backups, but %s is a file", config.QuoteValue(args[0]))
		}
		return c.run(ctx, args[0])
	}
	return cmd
}

func (c *restoreCommand) run(ctx context.Context, name string) error {
	kafka, err := c.source.load()
	if err != nil {
		return err
	}
	if c.dir == "" && kafka == nil && !c.dryRun {
		return config.Usagef("restore: specify where to restore to, with --data for a single node or --kafka for a cluster")
	}
	verified, key, err := c.verify(name)
	if err != nil {
		return err
	}
	file, err := os.Open(name)
	if err != nil {
		return err
	}
	defer file.Close()
	plan, err := c.plan(ctx, file, verified)
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if c.dryRun {
		if err := c.print(name, verified, plan); err != nil {
			return err
		}
	}
	if err := plan.Refusal(); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if c.dryRun {
		return nil
	}
	in, err := c.reread(file)
	if err != nil {
		return err
	}
	if c.withoutKey && !verified.Header.WithKey {
		c.replacement = newKeyReplacement()
		key = c.replacement.key
	}
	target := &RestoreTarget{
		Dir: c.dir, Kafka: kafka, Network: c.app.Network, Header: &verified.Header, Plan: plan, replacement: c.replacement,
		Logger: hub.NewLogger(config.LoggingConfig{Level: "warn", Format: "text"}, c.app.Stderr),
	}
	if err := target.Restore(ctx, in, key); err != nil {
		return err
	}
	if err := c.print(name, verified, plan); err != nil || c.json {
		return err
	}
	_, err = io.WriteString(c.app.Stdout, c.replacement.text(c.dir)+c.howToStart(target))
	return err
}

// verify reads the whole backup and checks its seal. It also returns the key of --key-file, if the
// backup does not contain the hub key.
func (c *restoreCommand) verify(name string) (r *backupfile.Reader, key []byte, err error) {
	if key, err = readKeyFile("restore", c.keyFile); err != nil {
		return nil, nil, err
	}
	if r, err = VerifyBackup(name, c.app.Progress); err != nil {
		return nil, nil, err
	}
	if c.dir == "" && r.Header.WithKey && !c.dryRun {
		return nil, nil, config.Usagef("restore: --data is required, because this backup contains the hub key and TLS files; specify the first node's data directory")
	}
	if c.dir == "" && c.withoutKey && !c.dryRun {
		return nil, nil, config.Usagef("restore: --without-key writes a new hub key, so specify the first node's data directory with --data")
	}
	if key != nil {
		if err := r.Verify(key); errors.Is(err, backupfile.ErrUnsealed) {
			fmt.Fprintf(c.app.Stderr, "gemello: restore: %v; create a new backup with this version of gemello\n", err)
		} else if err != nil {
			return nil, nil, fmt.Errorf("restore: %w", err)
		}
	}
	if r.Header.WithKey {
		key = nil
	}
	return r, key, nil
}

func (c *restoreCommand) plan(ctx context.Context, file io.ReadSeeker, verified *backupfile.Reader) (*backup.RestorePlan, error) {
	return backup.PlanRestore(ctx, backup.RestorePlanOptions{
		Verified: verified, Open: func() (*backupfile.Reader, error) { return c.reread(file) },
		Partitions: cmp.Or(int32(c.partitions), verified.Header.Partitions), Hold: c.hold, Now: time.Now(),
		OwnedTopics: hub.OwnedTopics(features.All(features.Options{}), verified.Header.Hub),
	})
}

// reread reads a backup from its beginning.
func (c *restoreCommand) reread(file io.ReadSeeker) (*backupfile.Reader, error) {
	if _, err := file.Seek(0, io.SeekStart); err != nil {
		return nil, fmt.Errorf("cannot read the backup a second time; save it as a regular file: %w", err)
	}
	return backupfile.NewReader(c.app.Progress.Reader(file))
}

// howToStart returns the commands that start a restored hub.
func (c *restoreCommand) howToStart(t *RestoreTarget) string {
	flags := []string{"--hub", t.Header.Hub, "--log.partitions", fmt.Sprint(t.Plan.Partitions)}
	_, err := os.Stat(filepath.Join(t.Dir, datadir.HubKeyFile))
	hasKey := t.Dir != "" && err == nil

	var lostKey string
	if !hasKey {
		lostKey = "the hub needs its hub key; if that key is lost, restore again with --without-key\n"
	}
	if t.Kafka != nil {
		return lostKey + c.source.startNodes(t.Kafka, flags, t.Dir, hasKey)
	}
	if !hasKey {
		flags = append(flags, "--secrets.key_file", "KEY")
	}
	return lostKey + fmt.Sprintf("restored; to start the hub, run: %s\n", shellword.Gemello("serve", "--data", t.Dir).With(flags...))
}
