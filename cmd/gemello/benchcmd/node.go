package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

// nodeOptions are what workloads that start nodes of this binary have in common.
type nodeOptions struct {
	binary, dir, host *string
	serveArgs         *[]string
}

// onNode makes cmd run such a workload and adds the flags of the node.
func onNode(a *cli.App, cmd *cobra.Command, o nodeOptions, run func(context.Context) error) {
	var profile string
	cmd.Flags().StringVar(&profile, "profile", "", "write a CPU profile of the node to this file")
	onUnprofiledNode(a, cmd, o, func(ctx context.Context) error {
		if profile != "" {
			*o.serveArgs = append(*o.serveArgs, "--cpuprofile", profile)
		}
		return run(ctx)
	})
}

// onUnprofiledNode is onNode without the flag --profile, for a workload that takes its own profiles.
func onUnprofiledNode(a *cli.App, cmd *cobra.Command, o nodeOptions, run func(context.Context) error) {
	f := cmd.Flags()
	f.StringVar(o.dir, "dir", "", "directory for the node's data (default: the system's temporary directory)")
	f.StringVar(o.host, "host", "127.0.0.1", "loopback address for the node")
	f.StringArrayVar(o.serveArgs, "serve-arg", nil, "extra argument for \"gemello serve\", such as --serve-arg=--log.partitions=4; can be repeated")
	cmd.Args = cobra.NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		if *o.binary, err = a.Executable(); err != nil {
			return err
		}
		return run(ctx)
	}
}
