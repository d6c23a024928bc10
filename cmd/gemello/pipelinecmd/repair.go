package pipelinecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/windows/reasons"
)

const (
	repairPollInterval = 250 * time.Millisecond
	// repairOutage is how long the command waits for a node that restarts.
	repairOutage = time.Minute
)

func newPipelineRepairCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "repair NAME [--from TIME | --accept | --cancel]", Short: "Compute past windows again, and correct their rows",
		Long: "Compute the doubtful windows of a pipeline again, and then those of the pipelines that read its results.\n" +
			"The command writes the rows that differ, and prints each numeric column's total before and after.\n" +
			"It needs --force to empty a value or withdraw a row. --accept keeps the rows, and ends their warnings.\n\n" +
			"With --from, the command computes a range instead, for example to fill a new pipeline. The pipeline\n" +
			"does not need the repair setting. A complete row whose input is partly gone is always kept.\n\n" +
			"The command waits for the closed windows. The hub repairs the open windows when they close.\n" +
			"Ctrl-C cancels the repair, and the rows that were already corrected stay.",
		Args: cobra.ExactArgs(1),
		Example: "gemello pipeline repair daily --dry-run\n" +
			"gemello pipeline repair daily\n" +
			"gemello pipeline repair daily --accept\n" +
			"gemello pipeline repair daily --from 2026-03-01T00:00:00Z --to -7d",
	}

	f, flags := cli.AddAdminFlags(a, cmd), cmd.Flags()
	var o repairFlags
	flags.StringVar(&o.From, "from", "", "repair the windows that end after this event time, instead of the doubtful windows"+cli.TimeUsage)
	flags.StringVar(&o.To, "to", "", "stop with the first window that ends at or after this time, in the same forms as --from (default: now)")
	flags.BoolVar(&o.dryRun, "dry-run", false, "count the rows that would change, but write nothing")
	flags.BoolVar(&o.presentTwins, "present-twins", false, "use today's twins, instead of the twins at the time of each reading")
	flags.BoolVar(&o.force, "force", false, "also empty values, withdraw rows, and replace rows that may have counted lost late readings")
	flags.BoolVar(&o.accept, "accept", false, "leave the doubtful rows as they are, and end their warnings")
	flags.BoolVar(&o.cancel, "cancel", false, "cancel the pipeline's requested repairs")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := o.check(); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			r := repairCommand{f, c, args[0]}
			if o.cancel {
				return r.cancelAll(ctx)
			}
			return r.run(ctx, o.request())
		})
	}
	return cmd
}

type repairFlags struct {
	cli.PastFlags
	dryRun, presentTwins, force, accept, cancel bool
}

func (o *repairFlags) check() error {
	computes := o.From != "" || o.To != "" || o.dryRun || o.presentTwins || o.force
	switch {
	case o.cancel && (computes || o.accept):
		return config.Usagef("pipeline repair: --cancel cannot be combined with --from, --to, --dry-run, --present-twins, --force or --accept")
	case o.accept && computes:
		return config.Usagef("pipeline repair: --accept computes nothing, so it cannot be combined with --from, --to, --dry-run, --present-twins or --force")
	case o.From == "" && o.To != "":
		return config.Usagef("pipeline repair: --to needs --from, such as --from -30d")
	}
	return o.CheckRange(time.Now())
}

func (o *repairFlags) request() map[string]any {
	return map[string]any{
		"from": o.From, "to": o.To,
		"dryRun": o.dryRun, "presentTwins": o.presentTwins, "force": o.force, "accept": o.accept,
	}
}

type repairCommand struct {
	*cli.AdminFlags
	client *cli.AdminClient
	name   string
}

func (c repairCommand) path() string { return pipelinePath(c.name) + "/repairs" }

func (c repairCommand) cancelAll(ctx context.Context) error {
	var status pipelineapi.RepairStatus
	if err := c.client.Call(ctx, "DELETE", c.path(), nil, nil, nil, &status); err != nil {
		return fmt.Errorf("cannot cancel the repairs of the pipeline '%s': %w", c.name, err)
	}
	if c.JSON {
		return c.PrintJSON(status)
	}
	_, err := fmt.Fprintf(c.App.Stdout, "canceled all requested repairs of %s\n", c.name)
	return err
}

// repairOutcome is a request that has ended, with those of the pipelines further down the chain.
type repairOutcome struct {
	Pipeline string `json:"pipeline"`
	pipelineapi.Repair
	Followers []repairOutcome `json:"followers,omitempty"`
}

func (c repairCommand) run(ctx context.Context, request map[string]any) error {
	outcome := repairOutcome{Pipeline: c.name}
	lasting := context.WithoutCancel(ctx) // canceling the repair takes its ID and another call
	if err := c.client.Call(lasting, "POST", c.path(), nil, nil, request, &outcome.Repair); err != nil {
		return fmt.Errorf("cannot repair the pipeline '%s': %w", c.name, err)
	}

	failure := c.follow(ctx, &outcome)
	for _, name := range outcome.Chain {
		next := repairOutcome{Pipeline: name, Repair: pipelineapi.Repair{ID: outcome.ID, State: pipelineapi.RepairRunning}}
		err := c.follow(ctx, &next)
		failure = cmp.Or(failure, err)
		outcome.Followers = append(outcome.Followers, next)
	}

	if outcome.Doubtful && !outcome.Accept && ctx.Err() == nil {
		c.printOtherRemedies(ctx)
	}
	if c.JSON && outcome.State != pipelineapi.RepairRunning {
		return cmp.Or(c.PrintJSON(outcome), failure)
	}
	return failure
}

// follow waits for the request in one pipeline of the chain, and prints what it has done.
func (c repairCommand) follow(ctx context.Context, o *repairOutcome) error {
	own := repairCommand{c.AdminFlags, c.client, o.Pipeline}
	err := own.await(ctx, &o.Repair)
	if ctx.Err() != nil {
		lasting := context.WithoutCancel(ctx)
		if err = c.client.Call(lasting, "DELETE", c.path(), url.Values{"id": {o.ID}}, nil, nil, nil); err == nil {
			err = own.await(lasting, &o.Repair)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot follow the repair: %w; to see whether it goes on, run: %s", err, c.OnSameNode(shellword.Gemello("pipeline", "show").Operands(o.Pipeline)))
	}

	return cmp.Or(own.print(&o.Repair), failureOf(o))
}

// failureOf returns why a request has not done what it was asked.
func failureOf(o *repairOutcome) error {
	losesValues := func(k pipelineapi.KeptRows) bool {
		return k.Code == string(reasons.EmptiesValue) || k.Code == string(reasons.WithdrawsRow)
	}

	switch {
	case o.State == pipelineapi.RepairCanceled:
		return errors.New("the repair was canceled before the end of its range")
	case o.State == pipelineapi.RepairFailed:
		return fmt.Errorf("the repair has failed: %s", config.OneLine(o.Cause))
	case !o.DryRun && slices.ContainsFunc(o.Kept, losesValues):
		return fmt.Errorf("some rows of the pipeline %s stay outdated, because they would lose values; add --force to write them anyway, or --accept to keep them", o.Pipeline)
	}
	return nil
}

// await updates r until the repair has ended.
func (c repairCommand) await(ctx context.Context, r *pipelineapi.Repair) error {
	answered := time.Now()
	for r.State == pipelineapi.RepairRunning && pause.For(ctx, repairPollInterval) {
		var next pipelineapi.Repair
		if err := c.client.Call(ctx, "GET", c.path()+"/"+url.PathEscape(r.ID), nil, nil, nil, &next); err != nil {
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
