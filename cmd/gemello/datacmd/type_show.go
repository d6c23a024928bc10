package datacmd

import (
	"cmp"
	"context"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
)

func newTypeShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show NAME", Short: "Show a type's fields, the devices of each driver, and the values that did not fit", Args: cobra.ExactArgs(1),
		Long: "Show a device type's fields, how many devices use each driver, and which values did not fit. " +
			"The counts begin again when the type changes or a node starts. A device counts for the driver of its last message within a day.",
		Example:     "gemello type show thermostat",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = withType(f, func(ctx context.Context, c *cli.AdminClient, d *typeapi.Details) error {
		if f.JSON {
			return f.PrintJSON(d)
		}
		if missing := d.Usage.MissingNodes; len(missing) > 0 {
			cli.PrintWrapped(a.Stderr, "warning: the counts lack the nodes that did not answer: %s\n", strings.Join(missing, ", "))
		}
		a.Warn(d.Warnings...)
		return printType(a.Stdout, d, c.Links(ctx, resource.Type.Named(d.Name)))
	})
	return cmd
}

func printType(out io.Writer, d *typeapi.Details, links [][2]string) error {
	w := cli.NewTable(out)
	for _, line := range append([][2]string{{"type", d.Name}, {"description", d.Description}, {"devices", d.Devices}, {"priority", strconv.Itoa(d.Priority)}, {"error", d.Error}, {"reread error", d.Reread.Error}}, links...) {
		if line[1] != "" {
			w.Printf("%s\t%s\n", line[0], line[1])
		}
	}
	for _, line := range d.Reread.Notes {
		w.Printf("reread\t%s\n", line)
	}
	limit := func(n *float64) string {
		if n == nil {
			return "-"
		}
		return strconv.FormatFloat(*n, 'g', -1, 64)
	}
	for _, f := range d.Fields {
		if f.StaleAfter != "" {
			w.Printf("stale after\t%s for %s\n", f.StaleAfter, f.Name)
		}
	}
	w.Printf("\nFIELD\tTYPE\tUNIT\tMIN\tMAX\tWRITE\tLABEL\n")
	for _, f := range d.Fields {
		w.Printf("%s\t%s\t%s\t%s\t%s\t%s\t%s\n", f.Name, string(f.Kind), cmp.Or(f.Unit, "-"), limit(f.Min), limit(f.Max), cmp.Or(f.Write, "-"), cmp.Or(f.Label, "-"))
	}
	w.Printf("\nDRIVER\tFORMAT\tDEVICES\tWHEN\n")
	for i, u := range d.Usage.Drivers {
		w.Printf("%d\t%s\t%d\t%s\n", i+1, u.Format, u.Devices, cmp.Or(u.When, "-"))
	}
	if d.Usage.Unmatched > 0 {
		w.Printf("none\t-\t%d\tno condition holds\n", d.Usage.Unmatched)
	}
	if len(d.Usage.Problems) > 0 {
		w.Printf("\nPROBLEM\tFIELD\tCOUNT\tDEVICE\tEXAMPLE\n")
	}
	for _, p := range d.Usage.Problems {
		lead := []string{problemText(p.Kind), cmp.Or(p.Field, "-"), strconv.FormatInt(p.Count, 10)}
		for _, e := range p.Examples {
			w.Printf("%s\t%s\t%s\t%s\t%s\n", lead[0], lead[1], lead[2], cmp.Or(e.Device, "-"), e.Value)
			clear(lead)
		}
	}
	return w.Flush()
}

func problemText(kind device.ProblemKind) string {
	return cmp.Or(map[device.ProblemKind]string{
		driver.WrongType: "wrong type", driver.OutOfRange: "out of range", driver.Failed: "failed expression",
		driver.BadTime: "bad time", driver.NoDriver: "no driver", driver.TooLarge: "too large", driver.TooOld: "too old",
	}[kind], string(kind))
}
