package fleetcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/api/conditions"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/updates/campaignapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
)

func NewCampaignCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("campaign", "Roll out a firmware update to many devices in stages",
		newCampaignCreateCmd(a), newCampaignListCmd(a),
		newCampaignCallCmd(a, "show", "Show a campaign's progress, and why it has halted or what it waits for", ""),
		newCampaignRowsCmd(a),
		newCampaignCallCmd(a, "next", "Begin a campaign's next stage at once",
			"The failure limit still applies. The command also continues a campaign that halted because too few devices of a stage succeeded."),
		newCampaignCallCmd(a, "pause", "Stop making offers and beginning stages",
			"Devices that already have the offer can still install the update."),
		newCampaignResumeCmd(a),
		newCampaignCallCmd(a, "cancel", "End a campaign and withdraw its offers",
			"Devices that are already installing can finish. A cancelled campaign cannot be resumed."))
}

func campaignPath(id string) string { return "/campaigns/" + url.PathEscape(id) }

// campaignCommand returns a command whose argument is the ID of an existing campaign.
func campaignCommand(a *cli.App, name, short, more string) (*cobra.Command, *cli.AdminFlags) {
	cmd := &cobra.Command{
		Use: name + " ID", Short: short, Args: cobra.ExactArgs(1),
		ValidArgsFunction: a.Complete(cli.Listing{Path: "/campaigns", List: "campaigns", Name: "id"}),
	}
	if more != "" {
		cmd.Long = short + ". " + more
	}
	return cmd, cli.AddAdminFlags(a, cmd)
}

// flagMistake turns a mistake in a request's field into a usage error that names the field's flag.
func flagMistake(cmd *cobra.Command, err error) error {
	if field, ok := errors.AsType[*campaignapi.FieldError](err); ok {
		return config.Usagef("%s: %s", cli.CommandName(cmd), field.ForFlags())
	}
	return err
}

func newCampaignCreateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "create ID",
		Short: "Create a campaign that offers an image to devices in stages",
		Long: "Create a campaign that offers an image to devices in stages. The first stage begins at once. " +
			"The next stage begins when half of the current stage has succeeded, none of its devices is installing, and --wait has passed since then.\n\n" +
			"Add the image first with \"gemello update add\". To see the size of each stage without creating the campaign, use --dry-run.",
		Args: cobra.ExactArgs(1),
		Example: "gemello campaign create fw-2.0 --where '*' --stages 20,10%,100% --dry-run\n" +
			"gemello campaign create fw-2.0 --update firmware:2.0 \\\n" +
			"  --where \"tags.site = 'a'\" --stages 5,10%,100% --wait 1h",
	}
	f, fs, r := cli.AddAdminFlags(a, cmd), cmd.Flags(), campaignapi.DefaultRequest()
	fs.StringVar(&r.Update, "update", "", "image to install, as NAME:VERSION (required)")
	fs.StringVar(&r.Where, "where", "", "condition that selects the devices, such as \"tags.site = 'a'\", or * for all devices (required)")
	fs.StringVar(&r.Confirm, "confirm", "", "`condition` that a device's twin must match within --install-time before its reported success counts, such as \"properties.reported.version = '2.0'\"")
	fs.StringVar(&r.Stages, "stages", r.Stages, "how many devices, or what share, have had the offer by the end of each stage")
	fs.Float64Var(&r.HaltAbove, "halt-above", r.HaltAbove, "halt when more than this percentage of the devices that began have failed; 0 halts at the first failure")
	fs.StringVar(&r.Wait, "wait", r.Wait, "`duration` to wait before the next stage")
	fs.StringVar(&r.InstallTime, "install-time", r.InstallTime, "`duration` after which a device that is still installing has failed")
	fs.StringVar(&r.OfferTime, "offer-time", r.OfferTime, "`duration` after which an offer that a device has not begun is withdrawn")
	fs.IntVar(&r.Rate, "rate", 0, "maximum number of offers per second (default: no limit)")
	dryRun := fs.Bool("dry-run", false, "only print the number of devices and the size of each stage")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		id := args[0]
		if _, err := r.Definition(*dryRun); err != nil {
			return flagMistake(cmd, err)
		}
		f.WarnAbout("", conditions.Target, r.Where)
		f.WarnAbout("--confirm: ", conditions.Confirm, r.Confirm)
		if *dryRun {
			var plan campaignapi.Plan
			call := cli.Call{Method: http.MethodPost, Path: "/campaign-plan", Body: r, Into: &plan}
			return f.CallAndPrint(call, func() error { return printCampaignPlan(a.Stdout, &plan) })
		}

		call := cli.Call{Method: http.MethodPut, Path: campaignPath(id), Body: r, Into: new(campaignapi.Campaign)}
		return f.CallAndPrint(call, func() error {
			_, err := fmt.Fprintf(a.Stdout, "created campaign %s; to see its progress, run: %s\n", id, f.OnSameNode(shellword.Gemello("campaign", "show")).Operands(id))
			return err
		})
	}
	return cmd
}

// newCampaignCallCmd returns the command show, or a command whose admin call has the same name.
func newCampaignCallCmd(a *cli.App, name, short, more string) *cobra.Command {
	cmd, f := campaignCommand(a, name, short, more)
	cmd.Example = shellword.Gemello("campaign", name, "fw-2.0").String()
	if name == "show" {
		cmd.Annotations = cli.ReadOnly()
	}
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var campaign campaignapi.Campaign
		call := cli.Call{Method: http.MethodGet, Path: campaignPath(args[0]), Into: &campaign}
		if name != "show" {
			call.Method = http.MethodPost
			call.Path += "/" + name
		}
		return f.CallAndPrint(call, func() error { return printCampaign(a.Stdout, &campaign) })
	}
	return cmd
}

func newCampaignResumeCmd(a *cli.App) *cobra.Command {
	cmd, f := campaignCommand(a, "resume", "Continue a paused or halted campaign",
		"If the campaign has halted because too many devices failed, raise the limit with --halt-above.")
	cmd.Example = "gemello campaign resume fw-2.0\ngemello campaign resume fw-2.0 --halt-above 20"
	limit := cmd.Flags().Float64("halt-above", 0, "new limit for the percentage of failed devices (default: keep the limit)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var r campaignapi.Resumption
		if cmd.Flags().Changed("halt-above") {
			r.HaltAbove = limit
		}
		if err := r.Check(); err != nil {
			return flagMistake(cmd, err)
		}

		var campaign campaignapi.Campaign
		call := cli.Call{Method: http.MethodPost, Path: campaignPath(args[0]) + "/resume", Body: r, Into: &campaign}
		return f.CallAndPrint(call, func() error { return printCampaign(a.Stdout, &campaign) })
	}
	return cmd
}

// statusQuery returns the parameters that limit a list to one status, if status is not empty.
func statusQuery(status string) url.Values {
	if status == "" {
		return nil
	}
	return url.Values{"status": {status}}
}

func newCampaignListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List campaigns, newest first", Args: cobra.NoArgs,
		Example:     "gemello campaign list --status halted",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	status := cmd.Flags().String("status", "", "list only campaigns with this status: running, paused, halted, completed or cancelled")
	cmd.RunE = func(*cobra.Command, []string) error {
		var list campaignapi.List
		call := cli.Call{
			Method: http.MethodGet,
			Path:   "/campaigns",
			Query:  statusQuery(*status),
			Into:   &list,
			JSON:   &list.Campaigns,
		}
		return f.CallAndPrint(call, func() error {
			return printCampaignList(a.Stdout, list.Campaigns)
		})
	}
	return cmd
}

func newCampaignRowsCmd(a *cli.App) *cobra.Command {
	cmd, f := campaignCommand(a, "rows", "Print the state of each device in a campaign as JSON lines", "")
	cmd.Example = "gemello campaign rows fw-2.0 --status failed"
	cmd.Annotations = cli.ReadOnly()
	status := cmd.Flags().String("status", "",
		"print only devices with this status: waiting, offered, installing, succeeded, failed, unreached, skipped or cancelled")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			pages := client.Pages{Path: campaignPath(args[0]) + "/rows", Member: "rows", Query: statusQuery(*status)}
			return f.PrintRows(func(visit func(json.RawMessage) error) error {
				return c.Each(ctx, pages, visit)
			})
		})
	}
	return cmd
}
