package benchcmd

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newBenchStormCmd(a *cli.App) *cobra.Command {
	o := bench.StormOptions{}
	cmd := &cobra.Command{Use: "storm", Short: "Measure how a fleet that reconnects all at once comes back"}
	onNode(a, cmd, nodeOptions{&o.Binary, &o.Dir, &o.Host, &o.ServeArgs}, func(ctx context.Context) error {
		return bench.Storm(ctx, o, a.Stdout)
	})
	f := cmd.Flags()
	f.IntVar(&o.Devices, "devices", 10_000, "number of devices, each with its own TLS connection")
	f.BoolVar(&o.RSA, "rsa", false, "connect with TLS 1.2 and RSA, as many microcontrollers do")
	return cmd
}
