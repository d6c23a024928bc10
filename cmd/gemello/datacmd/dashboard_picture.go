package datacmd

import (
	"context"
	"fmt"
	"net/http"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/features/dashboards/dashboardapi"
	"github.com/gemello/gemello/features/dashboards/definition"
	"github.com/gemello/gemello/hub/config"
)

// picturePath returns the path of a dashboard's picture in the admin API.
func picturePath(cmd *cobra.Command, dashboard, picture string) (string, error) {
	if err := definition.CheckPictureName(picture); err != nil {
		return "", config.Usagef("%s: %v", cli.CommandName(cmd), err)
	}
	path, err := dashboardPath(cmd, dashboard)
	return path + "/pictures/" + picture, err
}

func newDashboardUploadCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "upload NAME PICTURE FILE", Short: "Store a picture for a dashboard's map", Args: cobra.ExactArgs(3),
		Long: "Store a PNG or JPEG file, such as a floor plan, for the maps of a dashboard that have 'picture: PICTURE'. " +
			"Apply the dashboard first, because an upload deletes the dashboard's other pictures that no map shows.",
		Example: "gemello dashboard upload plant ground-floor plan.png",
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := picturePath(cmd, args[0], args[1])
		if err != nil {
			return err
		}
		var picture catalog.Picture
		if picture.Data, err = os.ReadFile(args[2]); err == nil {
			err = picture.Check()
		}
		if err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if err := c.Call(ctx, http.MethodPut, path, nil, nil, picture, nil); err != nil {
				return err
			}
			var d dashboardapi.Response
			if c.Call(ctx, http.MethodGet, "/dashboards/"+args[0], nil, nil, nil, &d) == nil && !catalog.Shows(&d.Dashboard, args[1]) {
				fmt.Fprintf(a.Stderr, "warning: no map of %s shows this picture, so the next upload deletes it; give a map 'picture: %s'\n", args[0], args[1])
			}
			warnOfDashboard(a, &d)
			if f.JSON {
				return f.PrintJSON(map[string]string{"uploaded": args[1]})
			}
			_, err := fmt.Fprintf(a.Stdout, "uploaded %s\n", args[1])
			return err
		})
	}
	return cmd
}

func newDashboardDownloadCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "download NAME PICTURE", Short: "Write a dashboard's picture to standard output", Args: cobra.ExactArgs(2),
		Example:     "gemello dashboard download plant ground-floor > plan.png",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path, err := picturePath(cmd, args[0], args[1])
		if err != nil {
			return err
		}

		var picture catalog.Picture
		call := cli.Call{Method: http.MethodGet, Path: path, Into: &picture, JSON: &picture}
		return f.CallAndPrint(call, func() error {
			_, err := a.Stdout.Write(picture.Data)
			return err
		})
	}
	return cmd
}
