package pipelinecmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plural"
)

const (
	repairPollInterval = 250 * time.Millisecond
	// repairOutage is how long the command waits for a node that restarts.
	repairOutage = time.Minute
)

func newPipelineRepairCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "repair NAME (--from TIME | --cancel)", Short: "Compute past windows again, and correct their rows",
		Long: "Run a pipeline's query over a range of the history, and write the rows that differ from its results.\n" +
			"Use the command after you have corrected a query, or to fill a new pipeline. The pipeline does not\n" +
			"need the repair setting. A row whose input is partly gone is kept, with a warning.\n\n" +
			"The command waits for the closed windows of the range. The hub repairs the open windows when they\n" +
			"close. Ctrl-C cancels the repair, and the rows that were already corrected stay.",
		Args: cobra.ExactArgs(1),
		Example: "gemello pipeline repair daily --from -30d --dry-run\n" +
			"gemello pipeline repair daily --from 2026-03-01T00:00:00Z --to -7d\n" +
			"gemello pipeline repair daily --cancel",
	}
	f, flags := cli.AddAdminFlags(a, cmd), cmd.Flags()
	var times cli.PastFlags
	flags.StringVar(&times.From, "from", "", "repair the windows that end after this event time"+cli.TimeUsage)
	flags.StringVar(&times.To, "to", "", "stop with the first window that ends at or after this time, in the same forms as --from (default: now)")
	dryRun := flags.Bool("dry-run", false, "count the rows that would change, but write nothing")
	presentTwins := flags.Bool("present-twins", false, "use today's twins, instead of the twins at the time of each reading")
	cancel := flags.Bool("cancel", false, "cancel the pipeline's requested repairs")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		switch {
		case *cancel && (times.From != "" || times.To != "" || *dryRun || *presentTwins):
			return config.Usagef("pipeline repair: --cancel cannot be combined with --from, --to, --dry-run or --present-twins")
		case !*cancel && times.From == "":
			return config.Usagef("pipeline repair: --from is required, such as --from -30d")
		}
		if err := times.CheckRange(time.Now()); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			r := repairCommand{f, c, args[0], pipelinePath(args[0]) + "/repairs"}
			if *cancel {
				return r.cancelAll(ctx)
			}
			return r.run(ctx, map[string]any{"from": times.From, "to": times.To, "dryRun": *dryRun, "presentTwins": *presentTwins})
		})
	}
	return cmd
}

type repairCommand struct {
	*cli.AdminFlags
	client     *cli.AdminClient
	name, path string
}

func (c repairCommand) cancelAll(ctx context.Context) error {
	var status pipelineapi.RepairStatus
	if err := c.client.Call(ctx, "DELETE", c.path, nil, nil, nil, &status); err != nil {
		return fmt.Errorf("cannot cancel the repairs of the pipeline '%s': %w", c.name, err)
	}
	if c.JSON {
		return c.PrintJSON(status)
	}
	_, err := fmt.Fprintf(c.App.Stdout, "canceled all requested repairs of %s\n", c.name)
	return err
}

func (c repairCommand) run(ctx context.Context, request map[string]any) error {
	var r pipelineapi.Repair
	lasting := context.WithoutCancel(ctx) // canceling the repair takes its ID and another call
	if err := c.client.Call(lasting, "POST", c.path, nil, nil, request, &r); err != nil {
		return fmt.Errorf("cannot repair the pipeline '%s': %w", c.name, err)
	}
	err := c.await(ctx, &r)
	if ctx.Err() != nil {
		if err = c.client.Call(lasting, "DELETE", c.path, url.Values{"id": {r.ID}}, nil, nil, nil); err == nil {
			err = c.await(lasting, &r)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot follow the repair: %w; to see whether it goes on, run: gemello pipeline show %s", err, cli.ShellOperand(c.name))
	}
	if err := c.print(&r); err != nil {
		return err
	}
	switch r.State {
	case pipelineapi.RepairCanceled:
		return errors.New("the repair was canceled before the end of its range")
	case pipelineapi.RepairFailed:
		return fmt.Errorf("the repair has failed: %s", config.OneLine(r.Cause))
	}
	return nil
}

// await updates r until the repair has ended.
func (c repairCommand) await(ctx context.Context, r *pipelineapi.Repair) error {
	answered := time.Now()
	for r.State == pipelineapi.RepairRunning && pause.For(ctx, repairPollInterval) {
		var next pipelineapi.Repair
		if err := c.client.Call(ctx, "GET", c.path+"/"+url.PathEscape(r.ID), nil, nil, nil, &next); err != nil {
			status := client.StatusOf(err)
			temporary := status == 0 || status == http.StatusTooManyRequests || status >= http.StatusBadGateway
			if !temporary || time.Since(answered) > repairOutage {
				return err
			}
			continue
		}
		if next.State == pipelineapi.RepairRunning && next.Cause != "" && next.Cause != r.Cause {
			fmt.Fprintf(c.App.Stderr, "%s: waiting: %s\n", c.name, config.OneLine(next.Cause))
		}
		*r, answered = next, time.Now()
		c.App.Progress.Bar(float64(r.Percent) / 100)
	}
	return nil
}

func (c repairCommand) print(r *pipelineapi.Repair) error {
	for _, kept := range r.Kept {
		fmt.Fprintf(c.App.Stderr, "%s: warning: %s\n", c.name, config.OneLine(kept.Text()))
	}
	for _, warning := range r.Warnings {
		fmt.Fprintf(c.App.Stderr, "%s: warning: %s\n", c.name, config.OneLine(warning))
	}
	if c.JSON {
		return c.PrintJSON(r)
	}
	if !r.OpenFrom.IsZero() && !r.DryRun {
		fmt.Fprintf(c.App.Stderr, "%s: the windows that end at %s or later are still open; the hub repairs them when they close\n", c.name, r.OpenFrom.Format(time.RFC3339))
	}
	_, err := fmt.Fprintf(c.App.Stdout, "%s: %s\n", c.name, repairedRows(&r.RepairResult, r.DryRun))
	return err
}

func repairedRows(r *pipelineapi.RepairResult, dryRun bool) string {
	verb := "changed"
	if dryRun {
		verb = "would change"
	}
	text := fmt.Sprintf("%s %s (%d added, %d corrected, %d withdrawn), %d unchanged",
		plural.Count(r.Added+r.Changed+r.Withdrawn, "row"), verb, r.Added, r.Changed, r.Withdrawn, r.Unchanged)
	var kept int64
	for _, k := range r.Kept {
		kept += k.Rows
	}
	if kept > 0 {
		text += fmt.Sprintf(", %d kept", kept)
	}
	return text
}

// repairNotes describe the pending repairs of a pipeline. The remarks have their problems.
func repairNotes(p *pipelineapi.Pipeline) (notes []string) {
	s := p.Repairs
	if s == nil {
		return nil
	}
	for _, r := range s.Requests {
		if r.State == pipelineapi.RepairRunning {
			notes = append(notes, fmt.Sprintf("the repair from %s is %d%% done", r.From.Format(time.RFC3339), r.Percent))
		}
	}
	if s.Due > 0 {
		notes = append(notes, "repairing "+plural.Count(s.Due, "range")+" of windows")
	}
	if s.Open > 0 {
		notes = append(notes, plural.Count(s.Open, "range")+" of open windows will be repaired after closing")
	}
	return notes
}

// repairsOf sums up the automatic repairs of a pipeline, or returns "" for none.
func repairsOf(p *pipelineapi.Pipeline) string {
	s := p.Repairs
	if s == nil || s.Repairs == 0 {
		return ""
	}
	return fmt.Sprintf("%s, last at %s: %s", plural.Count(s.Repairs, "time"), clockText(s.Newest), repairedRows(&s.RepairResult, false))
}
