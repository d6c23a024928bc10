package devicecmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

func NewMethodCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("method", "Invoke direct methods on devices", newMethodInvokeCmd(a))
}

// methodAnswer is what a device answered.
type methodAnswer struct {
	Status  int             `json:"status"`
	Payload json.RawMessage `json:"payload"`
}

// errMethodStatus is the end of a call that the device itself says has failed.
var errMethodStatus = errors.New("the device responded with an error")

func newMethodInvokeCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "invoke ID [NAME]",
		Short: "Invoke a direct method and print the device's response",
		Long: "Invoke a direct method on a device or module and print the payload of the response. With --json, the command " +
			"prints both the status and the payload.\n\n" +
			"For a device that does not follow Azure's conventions, give --topic and --response-topic instead of NAME. The hub " +
			"publishes the payload on the topic, and the device's next message on the response topic is the response.\n\n" +
			"The exit code is 0 if the device responds with a status below 400. The exit code is 1 if the status is 400 or " +
			"higher, or if the device does not respond.",
		Example: "gemello method invoke sim-0001 reboot --payload '{\"delay\":5}'\n" +
			"gemello method invoke sensor-1 reboot --connect-timeout 30s\n" +
			"gemello method invoke plug-1 --topic cmnd/plug-1/POWER --payload TOGGLE \\\n" +
			"  --response-topic stat/plug-1/RESULT",
	}
	f := cli.AddAdminFlags(a, cmd)
	f.AddPositionFlags(cmd)
	m := addMethodFlags(cmd)
	timeout := cmd.Flags().Duration("timeout", 30*time.Second, "how long to wait for the response, from 5s to 5m")
	module := addModuleFlag(cmd)
	connect := cmd.Flags().Duration("connect-timeout", 0, "how long to wait for an offline device to connect, at most 5m")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		request, err := m.request(a, cmd, args)
		if err != nil {
			return err
		}
		body, err := methodBody(request, *timeout, *connect)
		if err != nil {
			return err
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			answer, err := invokeMethod(ctx, c, twinPath(args[0])+cli.ModulePath(*module), body, *timeout+*connect)
			if err != nil {
				return err
			}
			if f.JSON {
				err = f.PrintJSON(answer)
			} else {
				err = f.PrintRaw(answer.Payload)
			}
			if err == nil && answer.Status >= 400 {
				err = fmt.Errorf("%w: status %d", errMethodStatus, answer.Status)
			}
			return err
		})
	}
	return cmd
}

// methodBody is the request of a call; time-outs are in whole seconds.
func methodBody(request methodRequest, timeout, connect time.Duration) ([]byte, error) {
	for _, t := range []struct {
		flag        string
		value       time.Duration
		least, most time.Duration
	}{{"timeout", timeout, 5 * time.Second, 5 * time.Minute}, {"connect-timeout", connect, 0, 5 * time.Minute}} {
		if t.value < t.least || t.value > t.most || t.value%time.Second != 0 {
			return nil, config.Usagef("method invoke: --%s: invalid value %s; use whole seconds from %s to %s", t.flag, t.value, t.least, t.most)
		}
	}
	return json.Marshal(struct {
		methodRequest
		Response int `json:"responseTimeoutInSeconds"`
		Connect  int `json:"connectTimeoutInSeconds"`
	}{request, int(timeout / time.Second), int(connect / time.Second)})
}

// invokeMethod waits longer than other calls do: as long as the device may take.
func invokeMethod(ctx context.Context, c *cli.AdminClient, twin string, body []byte, limit time.Duration) (methodAnswer, error) {
	var answer methodAnswer
	ctx, cancel := context.WithTimeout(ctx, limit+client.Timeout)
	defer cancel()
	resp, err := c.WithoutTimeout().Request(ctx, http.MethodPost, twin+"/methods", nil, nil, body)
	if err != nil {
		return answer, err
	}
	defer resp.Body.Close()
	if err := json.NewDecoder(io.LimitReader(resp.Body, client.MaxResponseBytes)).Decode(&answer); err != nil {
		return answer, fmt.Errorf("cannot decode the method response from %s: %w", twin, err)
	}
	return answer, nil
}
