package datacmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/devicetypes/importing"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
)

const (
	// maxImportFile limits a file, which is in memory together with its readings.
	maxImportFile = 512 << 20
	// maxImportMemory limits the encoded readings of one file.
	maxImportMemory = 2 << 30
	// importAttempts is how often a request is sent while the hub is unavailable, as during a failover.
	importAttempts = 5
)

func newHistoryImportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Add old readings to the history from CSV, JSON lines or Parquet", Args: cobra.ExactArgs(1),
		Long: "Add the rows of FILE, or of standard input for -, to the history under their own dates. One column has the time, one has the device, " +
			"and the others become the fields of the reading. If the device has a type, its rules for values apply. " +
			"With --raw, each row is a message, which the type's drivers read and convert. " +
			"The command also reads what gemello history writes.\n\n" +
			"The readings correct the rows of pipelines with the setting repair. They reach no other pipeline, alarm or latest value, and are kept for history.keep from now. " +
			"A reading that was imported before is skipped, so you can repeat an import. If an import is interrupted, the hub undoes it within about a minute.\n\n" +
			"The command reads the whole file first. If a line is wrong or ambiguous, it names the line and imports nothing. " +
			"Check a new kind of file with --dry-run. gemello history imports lists the imports, and can undo one.",
		Example: "gemello history import readings.parquet\n" +
			"gemello history import logger.csv --device cellar --zone Europe/Rome --dry-run",
	}
	f := cli.AddAdminFlags(a, cmd)
	var o importfile.Options
	fs := cmd.Flags()
	fs.StringVar(&o.Device, "device", "", "`ID` of the device that all readings belong to")
	fs.StringVar(&o.DeviceColumn, "device-column", "", "`name` of the column with the device ID (default: a usual name, such as deviceId)")
	fs.StringVar(&o.TimeColumn, "time-column", "", "`name` of the column with the time, or two names such as Day,Hour (default: a usual name, such as time or timestamp)")
	zone := fs.String("zone", "", "time `zone` of the times that have no offset, such as UTC or Europe/Rome")
	fs.StringVar(&o.Dates, "dates", "", "`order` of dates such as 01/02/2024: day-first or month-first (default: as the file's other dates show)")
	fs.StringVar(&o.Decimal, "decimal", "", "decimal `sign` in numbers such as 1,234: point or comma (default: as the file's other numbers show)")
	fs.BoolVar(&o.Raw, "raw", false, "send each row through the drivers of the device's type, like a message of the device")
	dryRun := fs.Bool("dry-run", false, "read the file and print its first readings, but import nothing")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := o.Check(*zone); err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		name, data, err := readImportFile(a, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			batch, result, err := editapi.ReadBatch(data, editapi.BatchOptions{
				Options: o, LookUp: senderLookUp(ctx, c), Now: time.Now(), MaxBytes: maxImportMemory,
				OnReading: func() { a.Progress.Add(1, "readings") },
			})
			if err != nil {
				return fmt.Errorf("cannot import %s: %w", name, err)
			}

			post := func(body []byte, done float64) (editapi.Imported, error) {
				a.Progress.Bar(done)
				return postReadings(ctx, c, body)
			}
			if err := batch.Send(filepath.Base(name), *dryRun, result, post); err != nil {
				if done := result.Added + result.Skipped; done > 0 {
					return fmt.Errorf("the import of %s stopped after %d of %d readings, and continues if you repeat the command; otherwise, the hub undoes it: %w", name, done, result.Readings, err)
				}
				return fmt.Errorf("cannot import %s: %w", name, err)
			}
			return printImport(f, result, *dryRun)
		})
	}
	return cmd
}

func readImportFile(a *cli.App, file string) (name string, data []byte, err error) {
	name, in := cli.StdinName, a.Stdin
	if file != "-" {
		opened, err := os.Open(file)
		if err != nil {
			return "", nil, fmt.Errorf("cannot read the file to import: %w", err)
		}
		defer opened.Close()
		name, in = file, opened
	}
	if data, err = io.ReadAll(io.LimitReader(in, maxImportFile+1)); err != nil {
		return "", nil, fmt.Errorf("cannot read %s: %w", name, err)
	}
	if len(data) > maxImportFile {
		return "", nil, fmt.Errorf("%s has more than %d MiB; split it, and import each part", name, maxImportFile>>20)
	}
	return name, data, nil
}

// senderLookUp returns [editapi.BatchOptions.LookUp].
func senderLookUp(ctx context.Context, c *cli.AdminClient) func(device.Ref) (editapi.Sender, error) {
	get := func(path string, query url.Values, out any) error {
		err := c.Call(ctx, http.MethodGet, path, query, nil, nil, out)
		if client.StatusOf(err) == http.StatusNotFound {
			return device.ErrNotFound
		}
		return err
	}
	types := map[string]*importing.Type{}

	return func(ref device.Ref) (s editapi.Sender, _ error) {
		var identity struct{ GenerationID string }
		if err := get(cli.DevicePath(ref.Device), nil, &identity); err != nil {
			return s, err
		}
		s.Created = group.CreationOf(identity.GenerationID)

		var out typeapi.DeviceType
		if err := get(cli.DevicePath(ref.Device)+"/type", cli.ModuleParameter(ref.Module), &out); err != nil || out.Type == nil {
			return s, err
		}

		name := out.Type.Name
		if types[name] == nil {
			found := &importing.Type{}
			if err := get("/types/"+url.PathEscape(name), nil, &typeapi.Details{Definition: &found.Type}); err != nil {
				return s, err
			}
			types[name] = found
		}
		s.Type = types[name]
		return s, nil
	}
}

func postReadings(ctx context.Context, c *cli.AdminClient, body []byte) (out editapi.Imported, err error) {
	for attempt := 1; ; attempt++ {
		resp, err := c.Patient().Request(ctx, http.MethodPost, "/history/import", nil, nil, body)
		if client.StatusOf(err) == http.StatusServiceUnavailable && attempt < importAttempts && pause.For(ctx, time.Second) {
			continue
		}
		if err != nil {
			return out, err
		}
		err = json.NewDecoder(resp.Body).Decode(&out)
		_ = resp.Body.Close() // the body was only read
		return out, err
	}
}

func printImport(f *cli.AdminFlags, r *editapi.FileImported, dryRun bool) error {
	if f.JSON {
		return f.PrintJSON(r)
	}
	for _, w := range r.Warnings {
		fmt.Fprintln(f.App.Stderr, "warning:", printable.Text(w))
	}
	what := fmt.Sprintf("%s of %s, from %s to %s", plural.Count(r.Readings, "reading"), plural.Count(r.Devices, "device"), r.From.Format(time.RFC3339), r.To.Format(time.RFC3339))
	switch {
	case dryRun:
		for _, e := range r.Examples {
			fmt.Fprintf(f.App.Stdout, "%s\n", printable.JSON(rest.Marshal(e)))
		}
		fmt.Fprintf(f.App.Stdout, "the file has %s; nothing was imported\n", what)
	case r.Skipped > 0:
		fmt.Fprintf(f.App.Stdout, "the file has %s; imported %d, and skipped %d that the history already has\n", what, r.Added, r.Skipped)
	default:
		fmt.Fprintf(f.App.Stdout, "imported %s\n", what)
	}
	if r.InPairs {
		fmt.Fprintln(f.App.Stdout, "rows with the same time stay separate readings, so an expression of two rows' values is NULL; in a query, group by deviceId and $time")
	}
	if im := r.Import; im != nil {
		fmt.Fprintf(f.App.Stdout, "the readings expire on %s (history.keep); to remove them now, run: %s\n",
			im.Expires.Format(time.DateOnly), f.OnSameNode(shellword.Gemello("history", "imports", "undo", im.ID)))
	}
	if r.OlderThanDevice > 0 && dryRun {
		fmt.Fprintf(f.App.Stdout, "limited users who see a device will also see its readings that are older than the device (%d in the file)\n", r.OlderThanDevice)
	}
	return nil
}
