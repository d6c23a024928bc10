package datacmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/importfile"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/windows/timezone"
)

const (
	// maxImportFile limits a file, which is in memory together with its readings.
	maxImportFile = 512 << 20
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
			"A reading that was imported before is skipped, so you can repeat an import that was interrupted.\n\n" +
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
	fs.StringVar(&o.TimeColumn, "time-column", "", "`name` of the column with the time (default: a usual name, such as time or timestamp)")
	zone := fs.String("zone", "", "time `zone` of the times that have no offset, such as UTC or Europe/Rome")
	fs.StringVar(&o.Dates, "dates", "", "`order` of dates such as 01/02/2024: day-first or month-first (default: as the file's other dates show)")
	fs.StringVar(&o.Decimal, "decimal", "", "decimal `sign` in numbers such as 1,234: point or comma (default: as the file's other numbers show)")
	fs.BoolVar(&o.Raw, "raw", false, "send each row through the drivers of the device's type, like a message of the device")
	dryRun := fs.Bool("dry-run", false, "read the file and print its first readings, but import nothing")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := checkImportOptions(&o, *zone); err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		name, data, err := readImportFile(a, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if o.Raw { // an older node would ignore raw and dryRun, and store the rows as readings
				if err := c.Call(ctx, http.MethodGet, "/history/imports", nil, nil, nil, new(editapi.List)); err != nil {
					return fmt.Errorf("cannot check that the node supports --raw: %w", err)
				}
			}
			b := newImportBatch(ctx, c, a.Progress, o.Raw)
			notes, err := importfile.Read(data, o, b.add)
			if err != nil {
				return fmt.Errorf("cannot import %s: %w", name, err)
			}
			result := b.result(notes)
			if *dryRun && !o.Raw {
				result.Examples = b.first
				return printImport(f, &result, true)
			}
			request := editapi.Import{ID: manifest.RandomID(), Name: filepath.Base(name), Raw: o.Raw, DryRun: *dryRun}
			if err := sendReadings(ctx, c, request, b.readings, &result.Imported, a.Progress); err != nil {
				if done := result.Added + result.Skipped; done > 0 {
					return fmt.Errorf("the import of %s stopped after %d of %d readings, and continues if you repeat the command: %w", name, done, result.Readings, err)
				}
				return fmt.Errorf("cannot import %s: %w", name, err)
			}
			result.addNodeWarnings(o.Raw)
			return printImport(f, &result, *dryRun)
		})
	}
	return cmd
}

// checkImportOptions also sets the zone.
func checkImportOptions(o *importfile.Options, zone string) error {
	if zone != "" {
		found, ok := timezone.Find(zone)
		if !ok {
			return fmt.Errorf("--zone %s is not a time zone; use a name such as UTC or Europe/Rome", config.QuoteValue(zone))
		}
		o.Zone = &found
	}
	switch {
	case o.Dates != "" && o.Dates != importfile.DayFirst && o.Dates != importfile.MonthFirst:
		return fmt.Errorf("invalid value %s for --dates; use %s or %s", config.QuoteValue(o.Dates), importfile.DayFirst, importfile.MonthFirst)
	case o.Decimal != "" && o.Decimal != importfile.Point && o.Decimal != importfile.Comma:
		return fmt.Errorf("invalid value %s for --decimal; use %s or %s", config.QuoteValue(o.Decimal), importfile.Point, importfile.Comma)
	case o.Device != "":
		return device.ValidID(o.Device)
	}
	return nil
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

// sendReadings sends the readings day by day, so that the hub writes each day's file once. The newest go
// first, because only the hub knows whether they are in its future.
func sendReadings(ctx context.Context, c *cli.AdminClient, im editapi.Import, all []encodedReading, total *editapi.Imported, bar *cli.Progress) error {
	slices.SortStableFunc(all, func(a, b encodedReading) int { return cmp.Compare(b.time, a.time) })
	day := func(i int) int64 { return all[i].time / (24 * time.Hour).Milliseconds() }
	for next := 0; next < len(all); {
		bar.Bar(float64(next) / float64(len(all)))
		body := fmt.Appendf(nil, `{"id":%q,"name":%s,"raw":%t,"dryRun":%t,"readings":[%s`, im.ID, rest.Marshal(im.Name), im.Raw, im.DryRun, all[next].json)
		next++
		for days := 1; next < len(all) && len(body)+len(all[next].json)+len(",]}") <= editapi.MaxImportBytes; next++ {
			if day(next) != day(next-1) {
				if days++; days > editapi.MaxImportDays {
					break
				}
			}
			body = append(append(body, ','), all[next].json...)
		}
		out, err := postReadings(ctx, c, append(body, "]}"...))
		if err != nil {
			return err
		}
		total.Add(&out)
	}
	return nil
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

func printImport(f *cli.AdminFlags, r *historyImport, dryRun bool) error {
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
	if r.inPairs {
		fmt.Fprintln(f.App.Stdout, "rows with the same time stay separate readings, so an expression of two rows' values is NULL; in a query, group by deviceId and $time")
	}
	if im := r.Import; im != nil {
		fmt.Fprintf(f.App.Stdout, "the readings expire on %s (history.keep); to remove them now, run: gemello history imports undo %s\n", im.Expires.Format(time.DateOnly), im.ID)
	}
	if r.OlderThanDevice > 0 && (dryRun || r.Import != nil) {
		fmt.Fprintf(f.App.Stdout, "limited users who see a device will also see its readings that are older than the device (%d in the file)\n", r.OlderThanDevice)
	}
	return nil
}
