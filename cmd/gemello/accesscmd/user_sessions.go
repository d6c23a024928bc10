package accesscmd

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/access"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

func newUserSessionsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "sessions", Short: "List who is signed in to the console or with gemello login", Args: cobra.NoArgs,
		Long:        "List the console sessions and command-line logins of all nodes. To end those of one user, run gemello user sign-out.",
		Example:     "gemello user sessions",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out struct{ Sessions []access.Session }
			if err := c.Call(ctx, "GET", "/sessions", nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out.Sessions)
			}
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "USER\tROLE\tKIND\tADDRESS\tSIGNED IN\tLAST USED\tEXPIRES")
			for _, s := range out.Sessions {
				began := "-"
				if !s.Began.IsZero() {
					began = s.Began.Format(time.RFC3339)
				}
				w.Printf("%s\t%s\t%s\t%s\t%s\t%s\t%s\n", s.User, string(s.Role), s.Kind, cmp.Or(s.Address, "-"), began, s.Used.Format(time.RFC3339), s.Expires.Format(time.RFC3339))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newUserSignOutCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "sign-out NAME", Short: "End a user's console sessions, logins and sign-in links on all nodes",
		Args:    cobra.ExactArgs(1),
		Example: "gemello user sign-out ana\ngemello user sign-out sso:ana@example.com",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out access.SignedOut
			if err := c.Call(ctx, "DELETE", userPath(args[0])+"/sessions", nil, nil, nil, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out)
			}
			_, err := fmt.Fprintf(a.Stdout, "signed out %s (sessions and logins ended: %d)\n%s\n", cli.VisibleArgs([]any{out.User, out.Ended, out.Next})...)
			return err
		})
	}
	return cmd
}
