package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/operators"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func newBenchOperatorsCmd(a *cli.App) *cobra.Command {
	var o operators.CompareOptions
	var state config.Size
	var confine, compare bool
	memory := config.Size(512 << 20)
	cmd := &cobra.Command{Use: "operators", Short: "Compare the CPU time of joins, windows and LAG with a tumbling window, or run a large join"}
	f := cmd.Flags()
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		switch {
		case f.Changed("state"):
			return operators.LargeJoin(ctx, operators.LargeJoinOptions{NodeOptions: o.NodeOptions, State: int64(state), Memory: int64(memory), Confine: confine, Compare: compare}, a.Stdout)
		case f.Changed("memory") || confine:
			return config.Usagef("--memory and --cgroup can be used only with --state")
		case compare:
			return config.Usagef("--compare can be used only with --state")
		}
		return operators.Compare(ctx, o, a.Stdout)
	})
	f.IntVar(&o.Records, "records", 2_000_000, "number of device messages that each query reads")
	f.IntVar(&o.Devices, "devices", 1000, "number of devices")
	f.IntVar(&o.Rounds, "rounds", 3, "number of times to run each query")
	f.TextVar(&state, "state", state, "instead of the comparison, run a join with this much state, such as 2GiB")
	f.TextVar(&memory, "memory", memory, "with --state: the node's limits.total_memory")
	f.BoolVar(&confine, "cgroup", false, "with --state: also enforce --memory with a cgroup (needs root on Linux)")
	f.BoolVar(&compare, "compare", false, "with --state: run the join again with enough memory (about three times the state), and compare the CPU times")
	for _, name := range []string{"records", "devices", "rounds"} {
		cmd.MarkFlagsMutuallyExclusive("state", name)
	}
	return cmd
}
