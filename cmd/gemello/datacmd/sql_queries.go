package datacmd

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/internal/duration"
)

// shownQueryText is how many characters of a query fit into a line of the table.
const shownQueryText = 60

// NewSQLCmds returns gemello sql with its subcommands. Their names are not valid queries.
func NewSQLCmds(a *cli.App) *cobra.Command {
	cmd := newSQLCmd(a)
	cmd.AddCommand(newSQLListCmd(a), newSQLCancelCmd(a))
	return cmd
}

func newSQLListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the SQL queries that are running or waiting", Args: cobra.NoArgs,
		Long: "List the SQL queries over the past that are running or waiting on any node, including those of dashboards. " +
			"The table shows the beginning of each query, and --json shows up to 4 KiB. This command requires the admin role.",
		Example:     "gemello sql list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var list running.List
		call := cli.Call{
			Method:  http.MethodGet,
			Path:    "/sql/queries",
			Into:    &list,
			Subject: "the list of queries in the node's response",
		}
		return f.CallAndPrint(call, func() error {
			cli.WarnOfUnlistedNodes(a.Stderr, list.MissingNodes)
			if list.Omitted > 0 {
				cli.PrintWrapped(a.Stderr, "warning: the list is too long, and omits %d of the waiting queries\n", list.Omitted)
			}
			return printQueries(a.Stdout, list.Queries)
		})
	}
	return cmd
}

func printQueries(out io.Writer, queries []running.Query) error {
	w := cli.NewTable(out)
	fmt.Fprintln(w, "ID\tNODE\tUSER\tORIGIN\tSTATE\tTIME\tDONE\tQUERY")
	for _, q := range queries {
		text := []rune(strings.Join(strings.Fields(q.Text), " "))
		if len(text) > shownQueryText {
			text = append(text[:shownQueryText-1], '…')
		}
		elapsed := duration.Format((time.Duration(q.ElapsedMs) * time.Millisecond).Round(time.Second))
		w.Printf("%s\t%s\t%s\t%s\t%s\t%s\t%d%%\t%s\n", q.ID, q.Node, q.User, strings.TrimSpace(q.Origin+" "+q.Client), q.State, elapsed, int(100*q.Done), string(text))
	}
	return w.Flush()
}

func newSQLCancelCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "cancel ID", Short: "Cancel a SQL query that is running or waiting", Args: cobra.ExactArgs(1),
		Long: "Cancel a query on any node, by the ID that gemello sql list shows. The query's client gets an error. " +
			"A dashboard runs its query again later. This command requires the admin role.",
		Example: "gemello sql cancel k3vq7m2xwa",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var q running.Query
		call := cli.Call{Method: http.MethodDelete, Path: "/sql/queries/" + url.PathEscape(args[0]), Into: &q, JSON: &q}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "canceled query %s of user %s on node %s\n", cli.VisibleArgs([]any{q.ID, q.User, q.Node})...)
			return err
		})
	}
	return cmd
}
