package nodecmd

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cli"
)

// shownHolders is how many holders of a pool fit into a line of the table.
const shownHolders = 3

func NewPoolsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "pools", Short: "Show who uses the limits that callers share", Args: cobra.NoArgs,
		Example:     "gemello pools",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Show the limits that users, services and devices share, such as topic readers and the memory for requests. " +
		"For each pool on each node, the list shows how much is in use and which callers use the most.\n\n" +
		"The size includes the places that are reserved for admins. Refused requests are counted since the node started."
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var list api.PoolList
		call := cli.Call{
			Method:  http.MethodGet,
			Path:    "/pools",
			Query:   url.Values{"scope": {"cluster"}},
			Into:    &list,
			Subject: "the list of resource pools in the node's response",
		}
		return f.CallAndPrint(call, func() error {
			cli.WarnOfUnlistedNodes(a.Stderr, list.MissingNodes)
			return printPools(a.Stdout, list.Pools)
		})
	}
	return cmd
}

func printPools(out io.Writer, pools []api.Pool) error {
	w := cli.NewTable(out)
	fmt.Fprintln(w, "POOL\tNODE\tUSED\tSIZE\tWAITING\tREFUSED\tHOLDERS")
	for _, p := range pools {
		amount := func(n int64) string {
			if p.Unit == "bytes" {
				return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20))
			}
			return strconv.FormatInt(n, 10)
		}
		var holders []string
		for _, h := range p.Holders[:min(len(p.Holders), shownHolders)] {
			holders = append(holders, fmt.Sprintf("%s %s (%s)", h.Kind, h.Name, amount(h.Used)))
		}
		if more := p.HolderCount - len(holders); more > 0 {
			holders = append(holders, fmt.Sprintf("%d more", more))
		}
		w.Printf("%s\t%s\t%s\t%s\t%d\t%d\t%s\n", p.Name, p.Node, amount(p.Used), amount(p.Size+p.Reserved), p.Waiting, p.Refused, cmp.Or(strings.Join(holders, ", "), "-"))
	}
	return w.Flush()
}
