package fleetcmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/features/gateways/edgeadmin"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/persistence/disk"
)

func newEdgeStatusCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "status", Short: "Show a gateway's connection, backlog, child devices and modules", Args: cobra.NoArgs,
		Example:     "gemello edge status --data ./gw1",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var s edgeadmin.Status
			if err := askGateway(ctx, c, cmd, "/edge/status", &s); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(s)
			}
			return printEdgeStatus(a, &s)
		})
	}
	return cmd
}

// askGateway reads a resource that only a gateway has.
func askGateway(ctx context.Context, c *cli.AdminClient, cmd *cobra.Command, path string, out any) error {
	err := c.Call(ctx, "GET", path, nil, nil, nil, out)
	if client.StatusOf(err) == http.StatusNotImplemented {
		return config.Usagef("%s: this node is a hub; run the command on the gateway, with --data set to the gateway's data directory", cli.CommandName(cmd))
	}
	return err
}

func printEdgeStatus(a *cli.App, s *edgeadmin.Status) error {
	w := cli.NewTable(a.Stdout)
	w.Printf("gateway\t%s\n", s.DeviceID)
	w.Printf("hub\t%s, %s\n", s.Hub, describeUplink(s.Uplink))
	// While the gateway is offline, the errors of its other parts only repeat that.
	online := func(problem string) string {
		if !s.Uplink.Connected {
			return ""
		}
		return textAfter("; ", problem)
	}
	w.Printf("children\t%d of %d connected%s\n", s.Children.Connected, s.Children.Known, online(s.Children.Error))
	w.Printf("backlog\t%s, %s of %s%s\n", plural.Count(s.Backlog.Messages, "message"), disk.Size(s.Backlog.Bytes), disk.Size(s.Backlog.LimitBytes),
		online(s.Backlog.Error))
	w.Printf("delivered\t%s\n", plural.Count(s.Delivered, "message"))
	w.Printf("dropped\t%s\n", describeDrops(s.Dropped))
	if f := s.Firmware; f.Images > 0 || f.PassedThrough > 0 {
		w.Printf("firmware\t%s, %s of %s; %s passed through for lack of room\n", plural.Count(f.Images, "image"), disk.Size(f.Bytes), disk.Size(f.LimitBytes),
			plural.Count(f.PassedThrough, "download"))
	}
	w.Printf("deployment\t%s%s\n", describeDeployment(s.Deployment), textAfter("; ", s.Deployment.Activity))
	if len(s.Modules) > 0 {
		fmt.Fprintln(w, "\nMODULE\tTYPE\tSTATE\tRESTARTS\tSTARTED\tDETAIL")
	}
	for _, m := range s.Modules {
		w.Printf("%s\t%s\t%s\t%d\t%s\t%s\n", m.Name, m.Type, m.State, m.Restarts, cmp.Or(timeAfter("", m.Started), "-"), config.OneLine(m.Description))
	}
	if len(s.Inputs) > 0 {
		fmt.Fprintln(w, "\nINPUT\tWAITING\tDELIVERED\tDROPPED")
	}
	for _, in := range s.Inputs {
		w.Printf("%s/%s\t%d\t%d\t%s\n", in.Module, in.Input, in.Waiting, in.Delivered, describeDrops(in.Dropped))
	}
	return w.Flush()
}

// textAfter returns a text after some words, or "" for an empty text.
func textAfter(words, text string) string {
	if text == "" {
		return ""
	}
	return words + config.OneLine(text)
}

// timeAfter returns a time after some words, or "" for the zero time.
func timeAfter(words string, t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return words + t.UTC().Format(time.RFC3339)
}

func describeUplink(u edgeadmin.Uplink) string {
	if u.Connected {
		return "connected" + timeAfter(" since ", u.Since)
	}
	return "offline" + timeAfter(" since ", u.Since) + textAfter(": ", u.Error)
}

func describeDrops(dropped map[string]int64) string {
	var reasons []string
	for _, reason := range slices.Sorted(maps.Keys(dropped)) {
		if dropped[reason] > 0 {
			reasons = append(reasons, fmt.Sprintf("%d %s", dropped[reason], reason))
		}
	}
	if reasons == nil {
		return "none"
	}
	return strings.Join(reasons, ", ")
}

func describeDeployment(d edgeadmin.Deployment) string {
	switch d.Code {
	case manifest.CodeEmpty:
		return "none"
	case manifest.CodeApplied:
		return fmt.Sprintf("version %d is applied", d.Version)
	}
	return fmt.Sprintf("version %d failed with status %d: %s", d.Version, d.Code, config.OneLine(d.Description))
}

func newEdgeCheckCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "check", Short: "Check a gateway's clock, hub, certificate, disk and container engine", Args: cobra.NoArgs,
		Example:     "gemello edge check --data /var/lib/gemello-edge",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Check the clock, the connection to the hub, the certificate, the disk and the container engine of a running " +
		"gateway, and show how to fix each problem. The exit code is 1 if a check fails. Warnings do not change the exit code."
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var all edgeadmin.Checks
			if err := askGateway(ctx, c, cmd, "/edge/checks", &all); err != nil {
				return err
			}
			if err := printChecks(f, all); err != nil {
				return err
			}
			var failed []string
			for _, check := range all.Checks {
				if check.Result == edgeadmin.Failed {
					failed = append(failed, check.Name)
				}
			}
			if failed != nil {
				return fmt.Errorf("%s failed: %s", plural.Count(len(failed), "check"), strings.Join(failed, ", "))
			}
			return nil
		})
	}
	return cmd
}

func printChecks(f *cli.AdminFlags, all edgeadmin.Checks) error {
	if f.JSON {
		return f.PrintJSON(all)
	}
	w := cli.NewTable(f.App.Stdout)
	for _, check := range all.Checks {
		w.Printf("%s\t%s\t%s\n", check.Name, check.Result, config.OneLine(check.Detail))
		if check.Remedy != "" {
			w.Printf("\t\tremedy: %s\n", config.OneLine(check.Remedy))
		}
	}
	return w.Flush()
}
