package accesscmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func NewAuditCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "audit [--device ID] [--since TIME] [--actor A]", Short: "Show who requested which change, and whether the hub accepted it", Args: cobra.NoArgs,
		Example: "gemello audit --since 2h\n" +
			"gemello audit --device sensor-1 --since start",
		Annotations: cli.ReadOnly(),
	}
	cmd.Long = "Show who requested which change, oldest first. The hub accepted a request unless its line ends with " +
		"\"refused\" and the reason, or with \"outcome unknown\"."
	f := cli.AddAdminFlags(a, cmd)
	device := cmd.Flags().String("device", "", "show only changes to this device")
	actor := cmd.Flags().String("actor", "", "show only changes made by this actor, such as admin, policy:service or sso:ana@example.com")
	since := cmd.Flags().String("since", "24h", "show changes since this time"+cli.TimeUsage)
	limit := cmd.Flags().Int("limit", 0, "maximum number of changes to print, oldest first (default: no limit)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if *limit < 0 {
			return config.Usagef("invalid value %d for --limit; use a positive number, or 0 for no limit", *limit)
		}
		q := url.Values{}
		if err := cli.SetTime(q, "since", *since, time.Now()); err != nil {
			return err
		}
		for name, v := range map[string]string{"device": *device, "actor": *actor} {
			if v != "" {
				q.Set(name, v)
			}
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			return auditTrail(ctx, c, q, *limit, func(line []byte) error {
				if f.JSON {
					_, err := fmt.Fprintf(a.Stdout, "%s\n", printable.JSON(line))
					return err
				}
				var l struct {
					Time, Kind, Object, Actor, Credential, Address string
					Outcome, Refused                               string
					Detail                                         json.RawMessage
				}
				if err := json.Unmarshal(line, &l); err != nil {
					return fmt.Errorf("cannot decode the audit log: %w", err)
				}
				text := fmt.Sprintf("%s  %-12s  %s  by %s%s%s%s%s\n", cli.VisibleArgs([]any{l.Time, l.Kind, l.Object,
					cmp.Or(l.Actor, "the hub"), cli.UnlessEmpty(" (%s)", l.Credential), cli.UnlessEmpty(" from %s", l.Address),
					cli.UnlessEmpty("  %s", detailText(l.Kind, l.Detail)), outcomeText(l.Outcome, l.Refused)})...)
				_, err := fmt.Fprint(a.Stdout, cli.Wrap(text, cli.TerminalWidth(a.Stdout), "  "))
				return err
			})
		})
	}
	return cmd
}

// settingChangeText says what was done to a setting, such as "delete users/ana". The name of the
// setting alone does not tell, because all users or all policies share one name. The text is empty
// for an entry without such a detail.
func settingChangeText(detail json.RawMessage) string {
	var change struct{ Action, Object string }
	if json.Unmarshal(detail, &change) != nil || change.Action == "" {
		return ""
	}
	return change.Action + " " + change.Object
}

// detailText returns what an audit line's detail adds to its kind and object.
func detailText(kind string, detail json.RawMessage) string {
	switch kind {
	case device.KindCertificate:
		return certificateChangeText(detail)
	case device.KindTwin, device.KindCommand, device.KindWanted:
		return fieldChangeText(detail)
	}
	return settingChangeText(detail)
}

// fieldChangeText describes a write of typed fields, such as "set target=21", or returns "".
func fieldChangeText(detail json.RawMessage) string {
	var change struct {
		Action, Sensor string
		Fields         map[string]json.RawMessage
	}
	if json.Unmarshal(detail, &change) != nil {
		return ""
	}
	text := change.Action
	for _, name := range slices.Sorted(maps.Keys(change.Fields)) {
		text += fmt.Sprintf(" %s=%s", name, change.Fields[name])
	}
	return text + cli.UnlessEmpty(" of the sensor %s", change.Sensor)
}

// outcomeText marks a request unless the hub accepted it.
func outcomeText(outcome, reason string) string {
	switch outcome {
	case "accepted":
		return ""
	case "refused":
		return "  refused: " + reason
	}
	return "  outcome unknown"
}

// auditPage is how many changes are asked for at a time.
const auditPage = 1000

// auditTrail reads the trail page by page; limit 0 is none.
func auditTrail(ctx context.Context, c *cli.AdminClient, q url.Values, limit int, visit func(line []byte) error) error {
	for n := 0; ; {
		page := auditPage
		if limit > 0 {
			page = min(page, limit-n)
		}
		q.Set("limit", strconv.Itoa(page))
		var more struct{ Next, Since string }
		err := c.Follow(ctx, "/audit", q, func(line []byte) error {
			if bytes.HasPrefix(line, []byte(`{"next":`)) {
				return json.Unmarshal(line, &more)
			}
			n++
			return visit(line)
		})
		if err != nil || more.Next == "" || limit > 0 && n >= limit {
			return err
		}
		q.Set("after", more.Next)
		q.Set("since", more.Since)
	}
}

// certificateChangeText describes the detail of an audit line about a device's certificates.
func certificateChangeText(detail json.RawMessage) string {
	var change struct {
		Action, Via, Presented, Expired string
		Certificate                     *cli.DeviceCertificate
	}
	if json.Unmarshal(detail, &change) != nil {
		return ""
	}
	switch {
	case change.Certificate == nil && change.Presented != "":
		return "first use of the certificate with thumbprint " + change.Presented
	case change.Certificate == nil:
		return change.Action
	case change.Presented != "":
		change.Action = "renew"
	}
	return change.Action + cli.UnlessEmpty(" after expiry (expired at %s)", change.Expired) + cli.UnlessEmpty(" via %s", change.Via) + ": " + change.Certificate.SerialAndExpiry()
}
