package backupcmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/backups/backupapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/persistence/backupstore"
	"github.com/gemello/gemello/persistence/disk"
)

// exactRequest returns the request for gemello backup --to.
func exactRequest(to string, withKey bool, bucket *bucketFlags) (r backupapi.Request, err error) {
	r = backupapi.Request{Location: to, WithKey: withKey}
	switch {
	case !config.IsBucket(to) && len(bucket.Args()) > 0:
		err = config.Usagef("the --backup.s3 flags need a bucket; give --to s3://BUCKET/PREFIX")
	case !config.IsBucket(to):
		r.Location, err = filepath.Abs(to)
	case bucket.areGiven():
		r.S3, err = bucket.load(to)
	}
	return r, err
}

// takeExact has the node make an exact backup.
func takeExact(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, r backupapi.Request) error {
	c = c.Patient()
	defer c.Close()

	var made backupapi.Result
	if err := c.Call(ctx, http.MethodPost, "/backups", nil, nil, r, &made); err != nil {
		return fmt.Errorf("cannot make the backup: %w", err)
	}
	if f.JSON {
		return f.PrintJSON(made)
	}

	text := fmt.Sprintf("%s: %s; %s were new\n", made.Location, describe(made.Summary), disk.Size(made.AddedBytes))
	if !made.WithKey {
		text += "a restore needs the hub key, so keep a copy of the file hub.key apart from the node and its backups\n"
	}
	if made.ReplacedFiles > 0 {
		text += fmt.Sprintf("the backup has replaced %s at the location; check its disk or its lifecycle rules\n", plural.Count(made.ReplacedFiles, "damaged or vanished file"))
	}
	if made.Warning != "" {
		text += warningLines([]string{made.Warning})
	}
	for _, d := range made.Damage("") {
		text += warningLines([]string{d.Detail + "; " + d.Impact + "; " + d.Remedy})
	}
	_, err := io.WriteString(f.App.Stdout, text)
	return err
}

func describe(s backupstore.Summary) string {
	key := "without the hub key"
	if s.WithKey {
		key = "with the hub key"
	}
	return fmt.Sprintf("backup %d of hub %s from %s, %s: %s, %s",
		s.Number, printable.Text(s.Hub), timeText(s.Created), key, plural.Count(s.Files, "file"), disk.Size(s.Bytes))
}

func timeText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func newBackupListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list LOCATION", Short: "List the exact backups in a folder or a bucket", Args: cobra.ExactArgs(1),
		Example: "gemello backup list /mnt/backups/hub\ngemello backup list s3://backups/hub --config gemello.yaml",
	}
	asJSON := cmd.Flags().Bool("json", false, "print the output as JSON")
	bucket := newBucketFlags(a, cmd).withConfig(cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		location, all, err := bucket.open(cmd.Context(), args[0])
		if err != nil {
			return err
		}
		defer location.Files.Close()

		if *asJSON {
			return (&cli.AdminFlags{App: a}).PrintJSON(map[string]any{"backups": all})
		}
		return printList(a.Stdout, all)
	}
	return cmd
}

func printList(out io.Writer, all []backupstore.Summary) error {
	made := map[bool]string{true: "scheduled", false: "on request"}
	key := map[bool]string{true: "included", false: "no"}
	unreadable := map[bool]string{true: "archived", false: "damaged"}

	w := cli.NewTable(out)
	w.Printf("NUMBER\tTIME\tSIZE\tMADE\tHUB KEY\n")
	for _, s := range all {
		if s.Problem != "" {
			w.Printf("%d\t%s\t-\t-\t-\n", s.Number, unreadable[s.Archived])
			continue
		}
		w.Printf("%d\t%s\t%s\t%s\t%s\n", s.Number, timeText(s.Created), disk.Size(s.Bytes), made[s.Scheduled], key[s.WithKey])
	}
	return w.Flush()
}
