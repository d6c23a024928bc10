package datacmd

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/features/dashboards/dashboardapi"
	"github.com/gemello/gemello/features/dashboards/dashfile"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

func NewDashboardCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("dashboard", "Keep the console's dashboards as YAML files",
		newDashboardApplyCmd(a), newDashboardExportCmd(a), newDashboardListCmd(a), newDashboardDeleteCmd(a),
		newDashboardUploadCmd(a), newDashboardDownloadCmd(a))
}

// dashboardPath returns the path of a dashboard in the admin API.
func dashboardPath(cmd *cobra.Command, name string) (string, error) {
	if err := definition.CheckName(name); err != nil {
		return "", config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	return "/dashboards/" + name, nil
}

func newDashboardApplyCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "apply FILE...", Short: "Create or replace dashboards from YAML files", Args: cobra.ArbitraryArgs,
		Long: "Create or replace one dashboard for each YAML file, or for standard input if FILE is -. " +
			"A dashboard without a name is named after its file. The command checks all files and their queries before it applies any of them.",
		Example: "gemello dashboard apply fleet.yaml\n" +
			"gemello dashboard apply --check dashboards/*.yaml",
	}
	f := cli.AddAdminFlags(a, cmd)
	check := cmd.Flags().Bool("check", false, "only check the files, which needs no hub")
	f.AddDryRun()
	flagged := cmd.Flags().StringArrayP("file", "f", nil, "same as FILE")
	cmd.RunE = func(cmd *cobra.Command, files []string) error {
		if files = append(*flagged, files...); len(files) == 0 {
			return config.Usagef("%s: give a YAML file, or - for standard input", cli.CommandName(cmd))
		}
		all, err := readDashboards(a, files)
		if err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		if *check {
			f.DryRun = false // a check has results, and no effects
			return applyFiles(f, all, func(d *definition.Dashboard) (appliedFile, error) {
				return appliedFile{Name: d.Name, Result: "valid"}, nil
			})
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			return applyFiles(f, all, func(d *definition.Dashboard) (appliedFile, error) { return applyDashboard(ctx, f, c, d) })
		})
	}
	return cmd
}

func readDashboards(a *cli.App, files []string) (all []*definition.Dashboard, _ error) {
	fileOf := map[string]string{}
	for _, file := range files {
		name, text, err := a.ReadText(file, textfile.HashComments)
		if err != nil {
			return nil, err
		}
		d, err := dashfile.Parse(name, text)
		if err != nil {
			return nil, err
		}
		if other, ok := fileOf[d.Name]; ok {
			return nil, fmt.Errorf("%s and %s both have the dashboard %s; rename one of them", other, name, d.Name)
		}
		all, fileOf[d.Name] = append(all, d), name
	}
	return all, nil
}

// applyDashboard stores a dashboard, and prints its warnings.
func applyDashboard(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient, d *definition.Dashboard) (appliedFile, error) {
	var after dashboardapi.Response
	path, out := "/dashboards/"+d.Name, appliedFile{Name: d.Name, Result: resource.Updated}
	effects, err := f.Edit(ctx, c, http.MethodPut, path, nil, d, &after)
	if err != nil {
		return out, err
	}
	warnOfDashboard(f.App, &after)
	if len(effects) > 0 {
		out.Result, out.Effects = effects[0].Result, effects
	}
	return out, nil
}

func warnOfDashboard(a *cli.App, d *dashboardapi.Response) {
	for _, warning := range d.Warnings {
		fmt.Fprintln(a.Stderr, "warning:", config.OneLine(warning))
	}
}

func newDashboardExportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "export NAME", Short: "Print a dashboard as a YAML file", Args: cobra.ExactArgs(1),
		Aliases:     []string{"show"},
		Long:        "Print a dashboard as a YAML file. With 'dashboard show', comments also say where the dashboard came from and what it reads.",
		Example:     "gemello dashboard export fleet > fleet.yaml",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := dashboardPath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var d dashboardapi.Response
			if err := c.Call(ctx, http.MethodGet, path, nil, nil, nil, &d); err != nil {
				return err
			}
			if d.HiddenPanels > 0 {
				fmt.Fprintf(a.Stderr, "warning: the export lacks %d of the panels, because you may not read their data\n", d.HiddenPanels)
			}
			if f.JSON {
				return f.PrintJSON(d.Dashboard)
			}
			if cmd.CalledAs() == "show" {
				for _, row := range c.Links(ctx, resource.Dashboard.Named(d.Name)) {
					fmt.Fprintf(a.Stdout, "# %s: %s\n", row[0], row[1])
				}
			}
			text, err := dashfile.Format(&d.Dashboard)
			if err == nil {
				_, err = a.Stdout.Write(text)
			}
			return err
		})
	}
	return cmd
}

func newDashboardListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the dashboards", Args: cobra.NoArgs,
		Example:     "gemello dashboard list",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(*cobra.Command, []string) error {
		var out struct{ Dashboards []dashboardapi.Summary }
		call := cli.Call{Method: http.MethodGet, Path: "/dashboards", Into: &out, JSON: &out.Dashboards}
		return f.CallAndPrint(call, func() error {
			w := cli.NewTable(a.Stdout)
			fmt.Fprintln(w, "NAME\tTITLE\tPANELS\tUPDATED")
			for _, d := range out.Dashboards {
				w.Printf("%s\t%s\t%d\t%s\n", d.Name, d.Title, d.Panels, d.Updated.Format(time.RFC3339))
			}
			return w.Flush()
		})
	}
	return cmd
}

func newDashboardDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a dashboard", Args: cobra.ExactArgs(1),
		Example: "gemello dashboard delete fleet",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddDryRun()
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := dashboardPath(cmd, args[0])
		if err != nil {
			return err
		}
		return f.DeleteResource(path, nil, args[0])
	}
	return cmd
}
