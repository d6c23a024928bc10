package backupcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"path"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/textfile"
	"github.com/gemello/gemello/persistence/backupfile"
)

func NewBackupCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup --to LOCATION | FILE | -",
		Short: "Back up a running hub",
		Long: "With --to, a node with the embedded log makes an exact backup, which has all that the hub has acknowledged: devices, messages, the history, " +
			"results, open windows, actors and files. The location is an existing folder on the node's machine, or s3://BUCKET/PREFIX. Each backup adds " +
			"only the files that the location lacks. For a bucket, the node uses its backup.s3 keys, unless you give those keys here.\n\n" +
			"With FILE, the command writes a backup file, which is for a move to Kafka or to another number of partitions. That file has devices, settings, " +
			"pipeline positions and actor state, but no telemetry, results or open windows. The command names what a restore would lose or repeat.\n\n" +
			"The keys in a backup are encrypted with the hub key, which is the hub's master secret. Keep a copy of that key, or add it with --with-key.",
		Args:        cobra.MaximumNArgs(1),
		Example:     "gemello backup --to /mnt/backups/hub\ngemello backup hub.backup --with-key",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	withKey := cmd.Flags().Bool("with-key", false, "include the hub key, and in a backup file also the TLS files; anyone with such a backup has full access to the hub")
	to := cmd.Flags().String("to", "", "make an exact backup in this folder on the node's machine, or in s3://BUCKET/PREFIX")
	bucket := newBucketFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case (*to == "") == (len(args) == 0):
			return config.Usagef("backup: give either --to LOCATION for an exact backup, or the name of a backup file")
		case *to == "" && isLocation(args[0]):
			return config.Usagef("backup: %s is not the name of a file; for an exact backup, add --to", config.QuoteValue(args[0]))
		case *to == "":
			return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return takeFile(ctx, f, c, args[0], *withKey) })
		}

		request, err := exactRequest(*to, *withKey, bucket)
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return takeExact(ctx, f, c, request) })
	}
	cmd.AddCommand(newBackupListCmd(a), newBackupVerifyCmd(a))
	return cmd
}

// takeFile writes a backup file, or with the name -, writes it to the standard output.
func takeFile(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, name string, withKey bool) error {
	a := f.App
	if name == "-" {
		r, err := fetchBackup(ctx, c, a.Stdout, withKey)
		if err == nil {
			fmt.Fprint(a.Stderr, backupWarnings(&r.Header))
		}
		return err
	}

	var r *backupfile.Reader
	err := datadir.WriteNewFile("backup", name, func(w io.Writer) (err error) {
		r, err = fetchBackup(ctx, c, a.Progress.Writer(w), withKey)
		return err
	})
	if err != nil {
		return err
	}
	return printBackup(f.PrintJSON, f.JSON, a.Stdout, name, r)
}

func newBackupVerifyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "verify LOCATION|FILE", Short: "Check that backups are complete and undamaged", Args: cobra.ExactArgs(1),
		Long: "Read every file of the exact backups in a folder or a bucket, or a backup file, and compare it with its checksum. " +
			"The command notes damaged files at the location, so that the next backup stores them again.",
		Example: "gemello backup verify /mnt/backups/hub\ngemello backup verify hub.backup",
	}
	asJSON := cmd.Flags().Bool("json", false, "print the output as JSON")
	keyFile := cmd.Flags().String("key-file", "", "file with the hub key; also checks that the backup has not been tampered with")
	bucket := newBucketFlags(a, cmd).withConfig(cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		key, err := readKeyFile("backup verify", *keyFile)
		if err != nil {
			return err
		}
		if isLocation(args[0]) {
			return verifyLocation(cmd.Context(), a, bucket, args[0], key, *asJSON)
		}

		r, err := VerifyBackup(args[0], a.Progress)
		if err == nil && key != nil {
			err = r.Verify(key)
		}
		if err != nil {
			return err
		}
		return printBackup((&cli.AdminFlags{App: a}).PrintJSON, *asJSON, a.Stdout, args[0], r)
	}
	return cmd
}

func printBackup(asJSON func(any) error, json bool, out io.Writer, name string, r *backupfile.Reader) error {
	s := r.Summary()
	if json {
		return asJSON(struct {
			File string `json:"file"`
			backupfile.Header
			backupfile.Summary
		}{name, r.Header, s})
	}
	key := "without the hub key"
	if r.Header.WithKey {
		key = "with the hub key"
	}
	var more string
	if s.Alarms > 0 {
		more = fmt.Sprintf(", %d alarm records", s.Alarms)
	}
	if s.MQTT > 0 {
		more += fmt.Sprintf(", %d records of the MQTT broker", s.MQTT)
	}
	if s.Actors > 0 {
		more += fmt.Sprintf(", %d records of actors", s.Actors)
	}
	_, err := fmt.Fprintf(out, "%s: backup of hub %s from %s, %s: %d device records, %d settings, %d files%s\n%s",
		name, r.Header.Hub, r.Header.Created.Format("2006-01-02T15:04:05Z"), key, s.States, s.Settings, s.Files, more, backupWarnings(&r.Header))
	return err
}

// backupWarnings returns a line for each thing that a restore would lose or repeat.
func backupWarnings(h *backupfile.Header) string {
	var text strings.Builder
	for _, name := range h.MissingActors {
		fmt.Fprintf(&text, "warning: the backup lacks the state of %s, because its topic did not exist; "+
			"restore an earlier backup, or apply the pipeline with --restart to start without state\n", printable.Text(name))
	}
	return text.String() + warningLines(h.Warnings)
}

func warningLines(warnings []string) string {
	var text strings.Builder
	for _, warning := range warnings {
		fmt.Fprintf(&text, "warning: %s\n", printable.Text(warning))
	}
	return text.String()
}

// VerifyBackup reads a whole backup.
func VerifyBackup(name string, p *cli.Progress) (*backupfile.Reader, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, config.Usagef("cannot open the backup: %v", err)
	}
	defer file.Close()
	r, err := backupfile.NewReader(p.Reader(file))
	if err == nil {
		err = drain(r)
	}
	if err != nil {
		return nil, fmt.Errorf("backup %s: %w", name, err)
	}
	return r, nil
}

// readKeyFile reads the hub's key that --key-file names; nil without one.
func readKeyFile(command, file string) ([]byte, error) {
	if file == "" {
		return nil, nil
	}
	b, err := textfile.Read(file)
	if err == nil {
		if b, err = config.ParseHubKey(b); err != nil {
			err = fmt.Errorf("the file must have %w", err)
		}
	}
	if err != nil {
		return nil, config.Usagef("%s: cannot read the hub key: %v; set --key-file to the hub's key file (hub.key in its data directory)", command, err)
	}
	return b, nil
}

func drain(r *backupfile.Reader) error {
	for {
		e, err := r.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err == nil && e.Kind == backupfile.KindFile {
			err = checkBackupFile(&r.Header, e.Key)
		}
		if err != nil {
			return err
		}
	}
}

// checkBackupFile refuses files that no backup has. Its checksum can be made by
// anybody, and a file such as admin.token would open the restored hub to him.
func checkBackupFile(h *backupfile.Header, name string) error {
	dir, file := path.Split(name)
	tls := dir == datadir.PkiDir+"/" && file != "" && file != ".." && file != "." && !strings.ContainsAny(file, `\:`)
	if name != datadir.HubKeyFile && !tls || !h.WithKey {
		return fmt.Errorf("%w: it contains the unexpected file %.100q and may have been tampered with", backupfile.ErrCorrupt, name)
	}
	return nil
}

// fetchBackup copies a backup from the node and checks it on the way.
func fetchBackup(ctx context.Context, c *cli.AdminClient, w io.Writer, withKey bool) (*backupfile.Reader, error) {
	c = c.Patient()
	defer c.Close()
	q := url.Values{}
	if withKey {
		q.Set("key", "true")
	}
	resp, err := c.Request(ctx, "GET", "/backup", q, nil, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	r, err := backupfile.NewReader(io.TeeReader(resp.Body, w))
	if err == nil {
		err = drain(r)
	}
	if err != nil {
		return nil, fmt.Errorf("backup: %w", err)
	}
	return r, nil
}
