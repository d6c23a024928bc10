package fleetcmd

import (
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

// NewEdgeCmd returns gemello edge. Its subcommand run starts a node, and is therefore declared beside gemello serve.
func NewEdgeCmd(a *cli.App, run *cobra.Command) *cobra.Command {
	return cli.CommandGroup("edge", "Run and manage edge gateways", run, newEdgeDeployCmd(a), newEdgeDisableCmd(a), newEdgeStatusCmd(a), newEdgeCheckCmd(a))
}
