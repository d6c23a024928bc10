package pipelinecmd

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func newPipelineExplainCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "explain NAME", Short: "Show the query plan of a pipeline, its stages and its progress per partition",
		Long: "Show the query plan of a pipeline, and draw the graph of its stages. Each stage says what it does,\n" +
			"how many rows per second pass through it, and how much state it keeps. Then list the progress of\n" +
			"each partition.",
		Args:        cobra.ExactArgs(1),
		Example:     "gemello pipeline explain recent",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return printExplanation(f, pipelinePath(args[0])+"/explain", nil)
	}
	return cmd
}

func newPipelineWhyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "why NAME --key KEY [--end TIME]",
		Short: "Explain why a window, a left join or a pattern has or has not produced a row",
		Args:  cobra.ExactArgs(1),
		Example: "gemello pipeline why recent --key sensor-1 \\\n" +
			"  --end 2026-01-02T03:04:05Z",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	key := cmd.Flags().String("key", "", "the row's GROUP BY, PARTITION BY or join key, such as a device ID; a JSON array if there are several")
	end := cmd.Flags().String("end", "", "end of the window"+cli.TimeUsage+"; without it, the key's next row is explained")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *end == "" && cmd.Flags().Changed("key") {
			return printExplanation(f, pipelinePath(args[0])+"/why", url.Values{"key": {*key}})
		}
		if *end == "" {
			return config.Usagef("pipeline why: --end is required without --key; pass --end to explain the window that ends at that time, or --key to explain the next result row of a GROUP BY key")
		}
		q := url.Values{"key": {*key}}
		if err := cli.SetTime(q, "end", *end, time.Now()); err != nil {
			return err
		}
		return printExplanation(f, pipelinePath(args[0])+"/why", q)
	}
	return cmd
}

// printExplanation prints the text of an answer, or all of it as JSON.
func printExplanation(f *cli.AdminFlags, path string, q url.Values) error {
	var out struct{ Text string }
	call := cli.Call{
		Method:  http.MethodGet,
		Path:    path,
		Query:   q,
		Into:    &out,
		Subject: "the explanation of the pipeline's results in the node's response",
	}
	return f.CallAndPrint(call, func() error {
		_, err := fmt.Fprintln(f.App.Stdout, printable.Lines(strings.TrimRight(out.Text, "\n")))
		return err
	})
}

func pipelinePath(name string) string { return "/pipelines/" + url.PathEscape(name) }
