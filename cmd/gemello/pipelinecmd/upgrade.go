package pipelinecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/pipelineapi"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/windows/remark"
)

func newPipelineUpgradeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "upgrade NAME", Short: "Switch a pipeline to the newest SQL rules",
		Long: "Switch a pipeline to the newest SQL rules. When you upgrade gemello, a pipeline keeps the rules\n" +
			"that it had, and \"gemello pipeline list\" says if the newer rules can give other rows.\n\n" +
			"The command does the same as \"pipeline apply --new-rules\" with the stored query and settings,\n" +
			"so it also works for pipelines from the configuration file. The pipeline recomputes its open\n" +
			"windows from the log.",
		Args:    cobra.ExactArgs(1),
		Example: "gemello pipeline upgrade recent",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	restart := cmd.Flags().Bool("restart", false, "drop the open windows instead of recomputing them, and clear the state of the actors")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var raw json.RawMessage
			query := url.Values{"restart": {strconv.FormatBool(*restart)}}
			effects, err := f.Edit(ctx, c, "POST", pipelinePath(args[0])+"/upgrade", query, nil, &raw)
			if err != nil {
				return fmt.Errorf("cannot upgrade the pipeline '%s': %w", args[0], err)
			}
			if f.DryRun {
				return f.PrintEffects(effects)
			}
			for _, e := range effects {
				a.Warn(e.Warnings...)
			}
			if f.JSON {
				return f.PrintRaw(raw)
			}
			var p pipelineapi.Pipeline
			if err := json.Unmarshal(raw, &p); err != nil {
				return fmt.Errorf("cannot decode the pipeline in the node's response: %w", err)
			}
			for _, start := range p.Starts {
				fmt.Fprintf(a.Stderr, "%s: %s\n", p.Name, config.OneLine(start.Text))
			}
			for _, r := range p.Remarks {
				fmt.Fprintf(a.Stderr, "%s: %s\n", p.Name, remark.Labeled(config.OneLine(r)))
			}
			_, err = fmt.Fprintf(a.Stdout, "%s follows version %d of the SQL rules\n", p.Name, p.Rules)
			return err
		})
	}
	return cmd
}

// rulesOf returns the version of a pipeline's SQL rules as text, or "" if the node is too old to say.
func rulesOf(p *pipelineapi.Pipeline) string {
	if p.Rules == 0 {
		return ""
	}
	return "version " + strconv.Itoa(p.Rules)
}
