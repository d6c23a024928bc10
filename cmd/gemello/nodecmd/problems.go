package nodecmd

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/printable"
	"github.com/gemello/gemello/internal/shellword"
)

// NewProblemsCmd returns the command that lists problems, with its subcommands.
func NewProblemsCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "problems", Short: "List what is wrong with the hub, the worst first", Args: cobra.NoArgs,
		Example:     "gemello problems\ngemello problems --details --all",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "List the problems of all nodes, pipelines, alarm rules, sinks and devices, each with one action. " +
		"A problem leaves the list when its cause ends. The exit code is 0 even if there are problems."

	var view problemView
	cmd.Flags().BoolVar(&view.details, "details", false, "show the code, examples and explanations of each problem")
	cmd.Flags().BoolVar(&view.dismissed, "all", false, "also show the dismissed problems")
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var list problemapi.List
			if err := c.Call(ctx, http.MethodGet, "/problems", nil, nil, nil, &list); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(list)
			}

			view.columns = cli.TerminalWidth(a.Stdout)
			_, err := io.WriteString(a.Stdout, formatProblems(&list, view))
			return err
		})
	}

	dismiss := newDismissalCmd(a, "dismiss", http.MethodPut, "dismissed %s until it gets worse or returns\n")
	dismiss.Short = "Hide a problem until it gets worse or returns"
	dismiss.Long = "Hide a problem from all users until it gets worse or returns. Health checks, metrics and the warnings of " +
		"queries do not change. Name the problem by its ID, or by its code if only one problem has that code."

	restore := newDismissalCmd(a, "restore", http.MethodDelete, "%s is listed again\n")
	restore.Short = "List a dismissed problem again"

	cmd.AddCommand(dismiss, restore)
	return cmd
}

// newDismissalCmd returns a command that changes the dismissal of a problem. done has a verb for the problem.
func newDismissalCmd(a *cli.App, verb, method, done string) *cobra.Command {
	cmd := &cobra.Command{Use: verb + " ID", Args: cobra.ExactArgs(1), Example: shellword.Gemello("problems", verb, "3fa2c1d0").String()}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var e problemapi.Entry
		call := cli.Call{Method: method, Path: "/problems/" + url.PathEscape(args[0]) + "/dismissal", Into: &e}
		return f.CallAndPrint(call, func() error {
			cli.PrintWrapped(a.Stdout, done, printable.Text(e.Code+" of "+e.Subject))
			return nil
		})
	}
	return cmd
}

// problemView says how to print the list.
type problemView struct {
	details, dismissed bool
	columns            int // 0 if lines can be of any length
}

// problemIndent is as wide as an ID and the space after it.
const problemIndent = "          "

// formatProblems returns the list as gemello problems and gemello status print it.
func formatProblems(list *problemapi.List, view problemView) string {
	var b strings.Builder
	line := func(indent, text string) {
		b.WriteString(cli.Wrap(printable.Text(text), view.columns, indent) + "\n")
	}

	heading := "no problems"
	switch {
	case len(list.Problems) > 0:
		heading = plural.Count(len(list.Problems), "problem")
	case len(list.Unchecked) > 0:
		heading = "no known problems"
	}
	if n := len(list.Dismissed); n > 0 {
		heading += fmt.Sprintf(", and %d dismissed", n)
	}
	line("  ", heading)

	shown := list.Problems
	if view.dismissed {
		shown = slices.Concat(list.Problems, list.Dismissed)
	}
	for i := range shown {
		first, more := problemLines(&shown[i], view.details)
		line(problemIndent, first)
		for _, text := range more {
			line("", problemIndent+text)
		}
	}

	for _, part := range slices.Sorted(maps.Keys(list.Unchecked)) {
		line("  ", "could not check the "+part+": "+list.Unchecked[part])
	}

	hasDetails := slices.ContainsFunc(shown, func(e problemapi.Entry) bool { return len(e.Details) > 0 })
	if hasDetails && !view.details {
		line("  ", `run "gemello problems --details" for more`)
	}
	return b.String()
}

// problemLines returns the line that states a problem, and the lines below it.
func problemLines(e *problemapi.Entry, details bool) (first string, more []string) {
	subject := e.Subject
	if len(e.Nodes) > 0 {
		subject += " (on " + strings.Join(e.Nodes, ", ") + ")"
	}
	first = fmt.Sprintf("%s  %s  %s: %s", e.ID, e.Severity, subject, e.Message)
	more = []string{"what to do: " + e.Action}

	if d := e.Dismissal; d != nil {
		more = append(more, "dismissed"+cli.UnlessEmpty(" by %s", d.By)+" at "+d.At.UTC().Format(time.RFC3339))
	}
	if details {
		more = slices.Concat(more, []string{"code: " + e.Code}, e.Details)
	}
	return first, more
}
