package devicecmd

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pasttime"
)

func NewTwinCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("twin", "Read and update device twins", newTwinGetCmd(a), newTwinPatchCmd(a), newTwinPeriodsCmd(a), newTwinLogCmd(a), newTwinDiffCmd(a))
}

func newTwinGetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "get ID", Short: "Print the current or an earlier version of a twin as JSON", Args: cobra.ExactArgs(1),
		Example:     "gemello twin get sensor-1",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	at := cmd.Flags().String("at", "", "print the twin as it was at this time"+cli.TimeUsage)
	version := cmd.Flags().Int64("at-version", 0, "print this version of the twin")
	module := addModuleFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		q := url.Values{}
		if err := cli.SetTime(q, "at", *at, time.Now()); err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			if *at == pasttime.Start {
				if err := setTwinStart(ctx, c, args[0], q, "at"); err != nil {
					return err
				}
			}
			var twin json.RawMessage
			if *version != 0 {
				q.Set("version", strconv.FormatInt(*version, 10))
			}
			if err := c.Call(ctx, "GET", twinPath(args[0])+cli.ModulePath(*module), q, nil, nil, &twin); err != nil {
				return err
			}
			return f.PrintRaw(twin)
		})
	}
	return cmd
}

func newTwinPatchCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "patch ID [JSON | @FILE | -]",
		Short: "Update a twin's tags and desired properties with a JSON patch",
		Args:  cobra.RangeArgs(1, 2),
		Example: "gemello twin patch sensor-1 '{\"tags\":{\"site\":\"a\"}}'\n" +
			"gemello twin patch sensor-1 --desired '{\"rate\":5}'\n" +
			"gemello twin patch flat-1 --tags '{\"tenant\":\"B\"}' --since 2026-12-15",
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	f.AddPositionFlags(cmd)
	desired := cmd.Flags().String("desired", "", "JSON patch for the desired properties")
	tags := cmd.Flags().String("tags", "", "JSON patch for the tags")
	etag := cmd.Flags().String("if-match", "", "apply the patch only if the twin still has this ETag")
	dates := addDateFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		patch, err := twinPatch(a, "twin patch", args[1:], *desired, *tags)
		if err != nil {
			return err
		}

		backdating, err := dates.backdating(cmd, patch)
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var header http.Header
			if *etag != "" {
				header = http.Header{"If-Match": {`"` + *etag + `"`}}
			}
			if backdating != nil {
				return backdate(ctx, f, c, device.Ref{Device: args[0], Module: *module}, header, backdating)
			}

			var twin json.RawMessage
			if err := c.Call(ctx, "PATCH", twinPath(args[0])+cli.ModulePath(*module), nil, header, patch, &twin); err != nil {
				return err
			}
			return f.PrintRaw(twin)
		})
	}
	return cmd
}

// twinPatch builds the patch from the argument, or from the two flags.
func twinPatch(a *cli.App, what string, arg []string, desired, tags string) (json.RawMessage, error) {
	if (len(arg) == 1) == (desired != "" || tags != "") {
		return nil, config.Usagef("%s: specify the patch either as a JSON argument or with the flags --desired and --tags", what)
	}
	if len(arg) == 1 {
		patch, err := a.JSONObject(what, arg[0])
		if err != nil {
			return nil, err
		}
		return patch, cli.CheckTwinPatch(what, patch)
	}
	var patch struct {
		Tags       json.RawMessage `json:"tags,omitempty"`
		Properties *struct {
			Desired json.RawMessage `json:"desired"`
		} `json:"properties,omitempty"`
	}
	var err error
	if tags != "" {
		if patch.Tags, err = a.JSONObject(what+": --tags", tags); err != nil {
			return nil, err
		}
	}
	if desired != "" {
		patch.Properties = &struct {
			Desired json.RawMessage `json:"desired"`
		}{}
		if patch.Properties.Desired, err = a.JSONObject(what+": --desired", desired); err != nil {
			return nil, err
		}
	}
	return json.Marshal(patch)
}

func twinPath(id string) string { return "/twins/" + url.PathEscape(id) }
