package foldercmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/folder/kinds"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/internal/plural"
)

// NewExportCmd returns the command export.
func NewExportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export DIR",
		Short: "Write the hub's types, pipelines, rules and other resources to a folder",
		Long: "Write one YAML file for each type, pipeline, alarm rule, sink, dashboard, topic, route and MQTT rule. The files " +
			"have no defaults, and a variable in place of each secret. Devices, users, keys and data are not exported; " +
			"see gemello backup and gemello device export.",
		Example: "gemello export hub",
		Args:    cobra.ExactArgs(1), Annotations: cli.ReadOnly(),
	}
	flags := cli.AddAdminFlags(a, cmd)
	force := cmd.Flags().Bool("force", false, "overwrite the files that differ from the hub, including their comments and variables")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return flags.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			x, err := folder.Export(ctx, c.Client, kinds.All())
			if err != nil {
				return err
			}
			if err := x.Write(args[0], *force); err != nil {
				return err
			}
			a.Warn(x.Warnings...)
			if flags.JSON {
				return flags.PrintJSON(x)
			}
			fmt.Fprintf(a.Stdout, "exported %s to %s\n", plural.Count(len(x.Resources), "resource"), args[0])
			if len(x.Variables) > 0 {
				fmt.Fprintf(a.Stdout, "diff and apply need the secrets in these environment variables:\n  %s\n", strings.Join(x.Variables, "\n  "))
			}
			return nil
		})
	}
	return cmd
}
