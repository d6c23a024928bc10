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
		Use:   "backup FILE|-",
		Short: "Back up a running hub to a file",
		Long: "Back up the device identities, twins, message queues, settings, topic settings, pipeline positions and actor state of a running hub. Each partition is saved " +
			"as a consistent snapshot. The backup does not include telemetry, pipeline results or open windows. The command names what a restore would lose or repeat.\n\n" +
			"Device and policy keys in the backup are encrypted with the hub key, which is the hub's master secret. To restore on another machine, use " +
			"--with-key, which adds the hub key and the node's TLS files.",
		Args:        cobra.ExactArgs(1),
		Example:     "gemello backup hub.backup\ngemello backup hub.backup --with-key",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	withKey := cmd.Flags().Bool("with-key", false, "include the hub key and TLS files; anyone with such a backup has full access to the hub")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if args[0] == "-" {
				r, err := fetchBackup(ctx, c, a.Stdout, *withKey)
				if err == nil {
					fmt.Fprint(a.Stderr, backupWarnings(&r.Header))
				}
				return err
			}
			var r *backupfile.Reader
			err := datadir.WriteNewFile("backup", args[0], func(w io.Writer) (err error) {
				r, err = fetchBackup(ctx, c, a.Progress.Writer(w), *withKey)
				return err
			})
			if err != nil {
				return err
			}
			return printBackup(f.PrintJSON, f.JSON, a.Stdout, args[0], r)
		})
	}
	cmd.AddCommand(newBackupVerifyCmd(a))
	return cmd
}

func newBackupVerifyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "verify FILE", Short: "Check that a backup is complete and undamaged", Args: cobra.ExactArgs(1),
		Example: "gemello backup verify hub.backup",
	}
	asJSON := cmd.Flags().Bool("json", false, "print the output as JSON")
	keyFile := cmd.Flags().String("key-file", "", "file with the hub key; also checks that the backup has not been tampered with")
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		key, err := readKeyFile("backup verify", *keyFile)
		if err != nil {
			return err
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
		b, err = config.ParseHubKey(b)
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
