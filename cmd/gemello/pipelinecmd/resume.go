package pipelinecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// startFlags declares --from and --restart. The returned function gives their query parameters.
func startFlags(cmd *cobra.Command) func() (url.Values, error) {
	from := cmd.Flags().String("from", "", "start a new pipeline in the past"+cli.TimeUsage)
	restart := cmd.Flags().Bool("restart", false, "drop the open windows of a changed query instead of recomputing them, and clear the state of the actors; with --from, start an existing pipeline again")
	return func() (url.Values, error) {
		query := url.Values{}
		if cmd.Flags().Changed("from") {
			// The node resolves a relative time, because the log has the node's times.
			if _, err := cli.ParseTimeFlag("from", *from, time.Now()); err != nil {
				return nil, err
			}
			query.Set("from", *from)
		}
		if *restart {
			query.Set("restart", "true")
		}
		return query, nil
	}
}

// catchUpNotes say how far a pipeline has caught up, and when a changed query takes over.
func catchUpNotes(p *pipelineapi.Pipeline) (notes []string) {
	if c := p.CatchUp; c != nil {
		notes = append(notes, fmt.Sprintf("%d%% done, %d records left", c.Percent, c.Left))
	}
	if s := p.Switch; s != nil && s.Pending && !s.At.IsZero() {
		notes = append(notes, "the previous query writes the rows up to "+s.At.UTC().Format("2006-01-02T15:04:05.000Z"))
	}
	return notes
}

func newPipelineResumeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "resume NAME", Short: "Resume a suspended pipeline where it stopped",
		Long: "Resume a suspended pipeline. The pipeline keeps its open windows, and catches up on the records\n" +
			"that arrived while it was suspended. The command creates the result topic if it was deleted. If a\n" +
			"user function caused the suspension, the record that it ran on becomes a dead letter.",
		Args:    cobra.ExactArgs(1),
		Example: "gemello pipeline resume recent",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			if err := c.Call(ctx, "POST", pipelinePath(args[0])+"/resume", nil, nil, nil, &raw); err != nil {
				return fmt.Errorf("cannot resume the pipeline '%s': %w", args[0], err)
			}
			if f.JSON {
				return f.PrintRaw(raw)
			}
			var p pipelineapi.Pipeline
			if err := json.Unmarshal(raw, &p); err != nil {
				return fmt.Errorf("cannot decode the pipeline in the node's response: %w", err)
			}
			if p.State != "running" {
				fmt.Fprintf(a.Stderr, "%s: %s\n", p.Name, config.OneLine(strings.TrimSuffix(p.State+": "+causeOf(&p), ": ")))
			}
			_, err := fmt.Fprintf(a.Stdout, "resumed %s\n", p.Name)
			return err
		})
	}
	return cmd
}
