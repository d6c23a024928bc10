package provisioncmd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/enrollment/document"
)

var listedRegistrations = cli.Listing{Path: "/registrations", List: "registrations", Name: "registrationId", Paged: true}

func NewRegistrationCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("registration", "Show, list and delete the registrations of devices",
		newRegistrationShowCmd(a), newRegistrationListCmd(a), newRegistrationDeleteCmd(a))
}

func registrationPath(id string) string { return "/registrations/" + url.PathEscape(id) }

func newRegistrationShowCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "show ID", Short: "Show which hub a device was assigned to, or why it was not", Args: idArgs(cobra.ExactArgs(1)),
		Example:     "gemello registration show sensor-1",
		Annotations: cli.ReadOnly(),
	}
	cmd.ValidArgsFunction = a.Complete(listedRegistrations)
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		var r document.Registration
		call := cli.Call{Method: http.MethodGet, Path: registrationPath(args[0]), Into: &r, Subject: "the node's response"}
		return f.CallAndPrint(call, func() error {
			var failure string
			if r.ErrorCode != 0 {
				failure = fmt.Sprintf("%s (%d)", r.ErrorMessage, r.ErrorCode)
			}
			return cli.PrintPairs(a.Stdout, [][2]string{
				{"registration", r.RegistrationID}, {"status", r.Status}, {"substatus", r.Substatus}, {"error", failure},
				{"group", r.GroupID}, {"attestation", r.Attestation}, {"device", r.DeviceID}, {"hub", r.AssignedHub},
				{"why this hub", r.AllocationReason}, {"payload", string(r.Payload)},
				{"created", r.Created}, {"updated", r.Updated}, {"etag", strings.Trim(r.ETag, `"`)},
			})
		})
	}
	return cmd
}

func newRegistrationListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List registrations", Args: cobra.NoArgs,
		Example:     "gemello registration list --group sensors",
		Annotations: cli.ReadOnly(),
	}
	l := cli.AddListFlags(a, cmd, "registration", listedRegistrations.Path, listedRegistrations.List)
	group := cmd.Flags().String("group", "", "list only the registrations of this enrollment group")
	cmd.RunE = func(*cobra.Command, []string) error {
		if *group != "" {
			l.Query = url.Values{"group": {*group}}
		}
		return cli.PrintList(l, "REGISTRATION\tSTATUS\tGROUP\tDEVICE\tHUB\tUPDATED", func(w cli.Table, r *document.Registration) {
			w.Printf("%s\t%s\t%s\t%s\t%s\t%s\n", r.RegistrationID, r.Status, cmp.Or(r.GroupID, "-"), cmp.Or(r.DeviceID, "-"), cmp.Or(r.AssignedHub, "-"), r.Updated)
		})
	}
	return cmd
}

func newRegistrationDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete ID...", Short: "Delete registrations, but not their devices", Args: idArgs(cobra.MinimumNArgs(1)),
		Example: "gemello registration delete sensor-1",
	}
	cmd.Long = "Delete registrations. Their devices stay in the hub and can still connect. A registration stays with the " +
		"enrollment group that made it, so delete the registration of a device that changes to another group."
	cmd.ValidArgsFunction = a.Complete(listedRegistrations)
	f := cli.AddAdminFlags(a, cmd)
	cmd.RunE = func(_ *cobra.Command, args []string) error {
		return f.DeleteEach("registration", args, registrationPath)
	}
	return cmd
}
