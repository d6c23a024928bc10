package datacmd

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/devicetypes/reread"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

func newTypeRereadCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "reread NAME", Short: "Read stored messages again with a type's present drivers", Args: cobra.ExactArgs(1),
		Long: "Read the stored messages of a type again, also those of deleted devices, and replace their readings in the history and in the latest values. " +
			"Pipelines with the setting repair follow. The command waits for the result. Ctrl-C cancels the reread, and the readings that were already replaced stay.",
		Example: "gemello type reread thermostat --dry-run\ngemello type reread thermostat --from -7d",
	}
	f, flags, times, q := cli.AddAdminFlags(a, cmd), cmd.Flags(), cli.PastFlags{}, reread.Request{}
	flags.StringVar(&times.From, "from", "", "read only the messages that have arrived since this time"+cli.TimeUsage)
	flags.BoolVar(&q.DryRun, "dry-run", false, "count the messages that would change, and show examples")
	flags.BoolVar(&q.PresentTwins, "present-twins", false, "use today's twins even if they may have changed since a message")
	flags.StringArrayVar(&q.Devices, "device", nil, "read only the messages of this device, whatever type has read them; repeat the flag for several devices")
	cancel := flags.Bool("cancel", false, "cancel the type's running reread")
	cmd.MarkFlagsMutuallyExclusive("cancel", "dry-run")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := typePath(cmd, args[0])
		if err = cmp.Or(err, times.CheckRange(time.Now())); err != nil {
			return err
		}
		q.From = pastsql.TimeText(times.From)
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			return followReread(ctx, f, c, path+"/reread", q, *cancel)
		})
	}
	return cmd
}

func followReread(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, path string, body any, cancel bool) (err error) {
	s := reread.Status{State: reread.Running}
	for method := http.MethodPost; s.State == reread.Running; method, body = http.MethodGet, nil {
		if cancel || (s.ID != "" && !pause.For(ctx, time.Second/4)) {
			method, body = http.MethodDelete, nil
		}
		var next reread.Status
		switch err := c.Call(context.WithoutCancel(ctx), method, path, nil, nil, body, &next); {
		case err != nil && s.ID != "":
			return fmt.Errorf("cannot follow the reread, which goes on when the hub runs; see 'gemello type show': %w", err)
		case err != nil:
			return err
		case next.State == reread.Running && next.Error != "" && next.Error != s.Error:
			fmt.Fprintln(f.App.Stderr, "waiting:", printable.Text(next.Error))
		}
		s = next
		f.App.Progress.Bar(float64(s.Percent) / 100)
	}
	if s.State != reread.Done && !cancel {
		err = fmt.Errorf("the reread is incomplete: %s", cmp.Or(s.Error, "it was canceled"))
	}
	if f.JSON {
		return cmp.Or(f.PrintJSON(s), err)
	}
	for _, line := range s.Notes {
		fmt.Fprintln(f.App.Stdout, printable.Text(line))
	}
	return err
}
