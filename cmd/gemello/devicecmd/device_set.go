package devicecmd

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/printable"
)

func newDeviceSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set ID FIELD=VALUE...", Short: "Set writable fields of a device that has a type", Args: cobra.MinimumNArgs(2),
		Long: "Check each value against its field in the device's type, convert it as the device's driver says, and then write it " +
			"as a desired property, with a direct method, or in a message on the device's MQTT topic. The message for a sensor goes to its gateway.",
		Example: "gemello device set hall target=21",
	}
	f := cli.AddAdminFlags(a, cmd)
	module := addModuleFlag(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		values := map[string]string{}
		for _, arg := range args[1:] {
			name, value, ok := strings.Cut(arg, "=")
			if _, repeated := values[name]; !ok || name == "" || repeated {
				return config.Usagef("%s: invalid argument %s; give each field once, as FIELD=VALUE", cli.CommandName(cmd), config.QuoteValue(arg))
			}
			if err := cli.Typed(name, value); err != nil {
				return err
			}
			values[name] = value
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			var out typeapi.SetResult
			if err := c.Patient().Call(ctx, http.MethodPost, cli.DevicePath(args[0])+"/fields", cli.ModuleParameter(*module), nil, values, &out); err != nil {
				return err
			}
			if f.JSON {
				return f.PrintJSON(out)
			}
			for _, warning := range out.Warnings {
				fmt.Fprintln(a.Stderr, "warning:", config.OneLine(warning))
			}
			for _, field := range out.Fields {
				line := fmt.Sprintf("set %s to %s through %s", field.Name, field.Value, field.Write)
				if field.Sent != string(field.Value) {
					line += cli.UnlessEmpty(" as %s", field.Sent)
				}
				fmt.Fprintln(a.Stdout, printable.Text(line))
				if field.Queued {
					fmt.Fprintln(a.Stderr, printable.Text(fmt.Sprintf("note: the device is offline, so %s waits for it; to take the value back, use gemello device withdraw", field.Name)))
				}
			}
			return nil
		})
	}
	return cmd
}

// deviceType returns the zero value if the device has no type, or if the node is an edge gateway.
func deviceType(ctx context.Context, c *cli.AdminClient, id, module string) (typeapi.DeviceType, error) {
	var out typeapi.DeviceType
	query := url.Values{"clock": {"true"}}
	maps.Copy(query, cli.ModuleParameter(module))
	err := c.Call(ctx, http.MethodGet, cli.DevicePath(id)+"/type", query, nil, nil, &out)
	if status := client.StatusOf(err); status == http.StatusNotFound || status == http.StatusNotImplemented {
		return out, nil
	}
	return out, err
}
