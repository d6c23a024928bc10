package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/groups"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchGroupsCmd(a *cli.App) *cobra.Command {
	var o groups.Options
	cmd := &cobra.Command{
		Use:   "groups",
		Short: "Compare the device list and the history queries of a user who is limited to a device group with an admin's",
		Long: "Start a temporary node with devices at several sites, and with a history of their readings. A user who is limited to one site and an admin " +
			"then take turns to list that site's devices and to query their history. The benchmark reports every round, and fails if an answer is wrong.",
	}
	onUnprofiledNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		if err := o.Validate(); err != nil {
			return config.Usagef("bench groups: %v", err)
		}
		return groups.Run(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 10_000, "number of devices")
	f.IntVar(&o.Sites, "sites", 10, "number of sites, of which the limited user sees one")
	f.IntVar(&o.Readings, "readings", 3_000_000, "number of readings from all devices together")
	f.IntVar(&o.Rounds, "rounds", 5, "number of rounds")
	f.IntVar(&o.Requests, "requests", 9, "number of requests of each kind that each user makes in a round")
	return cmd
}
