package accesscmd

import (
	"cmp"
	"fmt"
	"net/http"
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
	cmd.RunE = func(*cobra.Command, []string) error {
		var out struct{ Sessions []access.Session }
		call := cli.Call{Method: http.MethodGet, Path: "/sessions", Into: &out, JSON: &out.Sessions}
		return f.CallAndPrint(call, func() error {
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
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var out access.SignedOut
		call := cli.Call{Method: http.MethodDelete, Path: userPath(args[0]) + "/sessions", Into: &out, JSON: &out}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "signed out %s (sessions and logins ended: %d)\n%s\n", cli.VisibleArgs([]any{out.User, out.Ended, out.Next})...)
			return err
		})
	}
	return cmd
}
