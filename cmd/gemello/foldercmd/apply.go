package foldercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/resourceapi"
	"github.com/gemello/gemello/cmd/folder"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

// run is one call of diff or apply.
type run struct {
	*cli.AdminFlags
	prune     bool
	allowLoss []string

	changed []*resource.Effect
	results map[string]int
	warned  []string // two steps can have the same warning, such as a type and its alarm rule
}

func newRun(a *cli.App, cmd *cobra.Command, body func(*run, context.Context, *cli.AdminClient, *folder.Folder) error) *run {
	r := &run{AdminFlags: cli.AddAdminFlags(a, cmd), changed: []*resource.Effect{}, results: map[string]int{}}
	cmd.Args = cobra.ExactArgs(1)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return withFolder(a, args[0], false, func(f *folder.Folder) error {
			if len(f.Errors) > 0 {
				return report(a, f)
			}
			return r.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error { return body(r, ctx, c, f) })
		})
	}
	return r
}

// NewDiffCmd returns the command diff.
func NewDiffCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "diff DIR",
		Short: "Show what applying a folder would change, and at what cost",
		Long: "Compare a folder with the hub, and print what gemello apply --prune would change, lose and break. The output " +
			"has no secrets and no values of variables.\n\n" +
			"The exit code is 0 if the hub matches the folder, 3 if there are changes, and 1 or 2 after an error.",
		Example:     "gemello diff hub",
		Annotations: cli.ReadOnly(),
	}
	r := newRun(a, cmd, (*run).diff)
	r.DryRun = true
	cmd.Flags().BoolVar(&r.prune, "prune", true, "include the resources that this folder has applied and no longer has")
	return cmd
}

// NewApplyCmd returns the command apply.
func NewApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "apply DIR",
		Short: "Make the hub match a folder",
		Long: "Check a folder, run its test cases, and then create or update its resources, each after those that it reads. " +
			"If a check fails, nothing changes. Repeat the command to complete an interrupted run.\n\n" +
			"A whole value ${NAME} in a file is replaced with the environment variable " + folder.VariablePrefix + "NAME.",
		Example: "gemello apply hub\ngemello apply hub --prune --allow-loss pipeline/hourly",
	}
	r := newRun(a, cmd, (*run).apply)
	r.AddDryRun()
	cmd.Flags().BoolVar(&r.prune, "prune", false, "delete the resources that this folder has applied and no longer has")
	cmd.Flags().StringSliceVar(&r.allowLoss, "allow-loss", nil, "resources whose data may be deleted or restarted, such as pipeline/hourly,topic/old")
	return cmd
}

func (r *run) diff(ctx context.Context, c *cli.AdminClient, f *folder.Folder) error {
	plan, err := folder.NewPlan(ctx, c.Client, f, r.prune)
	if err := cmp.Or(err, report(r.App, f)); err != nil {
		return err
	}
	if err := r.printPlan(plan); err != nil || len(r.changed) == 0 {
		return err
	}
	return cli.ErrDiffers
}

func (r *run) apply(ctx context.Context, c *cli.AdminClient, f *folder.Folder) error {
	switch {
	case r.prune && f.Name == "":
		return config.Usagef("--prune needs to know what this folder has applied; give the folder a name in its hub.yaml")
	case r.prune && len(f.Items) == 0:
		return config.Usagef("%s has no resources, so --prune would delete all that it has applied; check the folder, or delete the resources with their own commands", f.Dir)
	}
	plan, err := folder.NewPlan(ctx, c.Client, f, r.prune)
	if err != nil {
		return err
	}
	if len(f.Errors) == 0 {
		runCases(ctx, f, r.App.Stderr)
		f.Errors = append(f.Errors, plan.Refusals(r.allowLoss)...)
	}
	if err := report(r.App, f); err != nil {
		return err
	}
	if r.DryRun {
		return r.printPlan(plan)
	}
	return cmp.Or(plan.Apply(ctx, r.printStep), r.printSummary())
}

func (r *run) printPlan(plan *folder.Plan) error {
	for _, s := range plan.Steps {
		r.printStep(s)
	}
	return r.printSummary()
}

func (r *run) printStep(s *folder.Step) {
	r.results[s.Result]++
	if s.Result != resource.Unchanged {
		r.changed = append(r.changed, &s.Effect)
	}
	if s.Result != resource.Unchanged && !r.JSON {
		result := s.Result
		if r.DryRun {
			result = "would be " + result
		}
		fmt.Fprintln(r.App.Stdout, printable.Text(s.Title()), result)
		cli.PrintChanges(r.App.Stdout, &s.Effect, true)
	}
	for _, warning := range slices.Concat(s.Warnings, s.Breaks) {
		if !slices.Contains(r.warned, warning) {
			r.warned = append(r.warned, warning)
			r.App.Warn(warning)
		}
	}
}

// printSummary prints nothing for an empty diff, as other diff commands do.
func (r *run) printSummary() (err error) {
	switch n := r.results; {
	case r.JSON:
		err = r.PrintJSON(resourceapi.Effects{Effects: r.changed})
	case !r.DryRun:
		_, err = fmt.Fprintf(r.App.Stdout, "%d created, %d updated, %d deleted, %d unchanged\n", n[resource.Created], n[resource.Updated], n[resource.Deleted], n[resource.Unchanged])
	}
	return err
}
