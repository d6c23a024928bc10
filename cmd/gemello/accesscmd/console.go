package accesscmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func NewConsoleCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "console",
		Short: "Print a sign-in link for the web console",
		Long: "Print a link that opens the web console and signs you in. The link works once and expires after ten minutes. " +
			"Keep it private: it signs in with the name and role of whoever created it, which is the admin unless --token-file has a user's secret.",
		Args:        cobra.NoArgs,
		Example:     "gemello console\ngemello console --data /var/lib/gemello",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			link, err := c.ConsoleLink(ctx)
			if err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(link)
			}
			_, err = fmt.Fprintln(a.Stdout, link.URL)
			return err
		})
	}
	return cmd
}
