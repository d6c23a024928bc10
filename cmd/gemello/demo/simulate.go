package demo

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/bench/devices"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
)

// simulatePolicy may create devices and connect them.
const simulatePolicy = "iothubowner"

func NewSimulateCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "simulate",
		Short: "Run simulated devices that send telemetry and answer direct methods",
		Long:  "Run simulated devices until you press Ctrl-C. They send temperature and humidity readings over MQTT\nor AMQP, and answer every direct method by echoing its payload. They also report success for\nevery update that a campaign offers, without downloading it, unless you set --fail-updates.\n\nDevices that do not exist yet are created. By default they connect to the node that --data or\n--admin selects; use --hub to connect them to any hub by its connection string.\n\nWith --enrollment-group, the devices register with the provisioning service instead of being\ncreated, over the same protocol. A device that is assigned to another hub does not connect.",
		Args:  cobra.NoArgs,
		Example: "gemello simulate --devices 10 --rate 20\n" +
			"gemello simulate --enrollment-group sensors\n" +
			"gemello simulate --fail-updates 30",
	}
	f := cli.AddAdminFlags(a, cmd)
	o := devices.Options{}
	var hub string
	var duration time.Duration
	fs := cmd.Flags()
	fs.IntVar(&o.Devices, "devices", 10, "number of devices")
	fs.Float64Var(&o.Rate, "rate", 10, "messages per second from all devices together")
	fs.StringVar(&o.Prefix, "prefix", "sim", "prefix of the device IDs")
	secrets := a.SecretFlags("simulate")
	secrets.Add(fs, &hub, "hub", "connection string of a shared access policy, or of a single device with --devices 1")
	fs.StringVar(&o.MQTT, "mqtt", "", "address (host:port) for MQTT over TLS (default: the hub's host name and port 8883)")
	fs.StringVar(&o.Protocol, "protocol", devices.MQTT, "protocol that the devices use: mqtt or amqp")
	fs.StringVar(&o.AMQP, "amqp", "", "address (host:port) for AMQP over TLS (default: the hub's host name and port 5671)")
	fs.StringVar(&o.HTTPS, "https", "", "address (host:port) of the service REST API (default: the hub's host name and port 443)")
	fs.IntVar(&o.FailUpdates, "fail-updates", 0, "percentage of update offers that fail, spread evenly in the order of their arrival")
	fs.BoolVar(&o.FailSilently, "fail-silently", false, "with --fail-updates, a failing device reports \"installing\" and never reports an outcome")
	var group devices.Enrollment
	fs.StringVar(&group.Group, "enrollment-group", "", "enrollment group with symmetric keys in which the devices register before they connect")
	fs.StringVar(&group.Scope, "id-scope", "", "ID scope with which the devices register; required with --hub (default: the hub's ID scope)")
	fs.DurationVar(&duration, "duration", 0, "stop after this long (default: run until interrupted)")
	fs.DurationVar(&o.ReportEvery, "report", 5*time.Second, "how often to print statistics")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := secrets.Read(); err != nil {
			return err
		}
		if err := checkEnrollmentFlags(fs.Changed("enrollment-group"), &group, hub); err != nil {
			return err
		}
		if o.FailSilently && !fs.Changed("fail-updates") {
			return config.Usagef("simulate: --fail-silently requires --fail-updates, which says how many updates fail")
		}
		if group.Group != "" {
			o.Enrollment = &group
		}
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		if duration > 0 {
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, duration)
			defer cancel()
		}
		if err := simulateTarget(ctx, f, hub, &o); err != nil {
			return err
		}
		o.Report = func(s devices.Stats) { printStats(a.Stdout, f.JSON, o.Devices, s) }
		last, err := devices.Run(ctx, o)
		if errors.Is(err, devices.ErrOptions) {
			return config.Usagef("%v", err)
		}
		if errors.Is(err, devices.ErrUnauthorized) {
			return fmt.Errorf("%w; check that the device exists and is enabled and that the key belongs to this device", err)
		}
		if err != nil {
			return err
		}
		printStats(a.Stdout, f.JSON, o.Devices, last)
		return nil
	}
	return cmd
}

// simulateTarget says whom to connect to: the node that run.json or --admin
// names, or the hub of a connection string. A node on this machine lends its
// ports and its CA to a connection string that names one of its host names.
func simulateTarget(ctx context.Context, f *cli.AdminFlags, target string, o *devices.Options) error {
	ca := f.CA
	var run *datadir.RunInfo
	if target == "" {
		c, err := f.Client()
		if err != nil {
			return err
		}
		defer c.Close()
		if target, err = c.ConnectionString(ctx, cli.CredentialOf{Policy: simulatePolicy}); err != nil {
			return err
		}
		if o.Enrollment != nil {
			if err := readEnrollment(ctx, c, o.Enrollment); err != nil {
				return err
			}
		}
		o.Registry = adminRegistry{c}.call
		run = c.Run
	} else if r, err := datadir.ReadRunInfo(f.Data); err == nil {
		run = r
	}
	cs, err := credential.ParseConnectionString(target)
	if err != nil {
		return config.Usagef("simulate: --hub: %v; print a valid connection string with: %s", err, shellword.Gemello("connection-string", "--policy", simulatePolicy))
	}
	o.Connection = cs
	if run != nil && slices.Contains(run.Hostnames, cs.HostName) {
		lendPorts(run, o)
		if o.Enrollment != nil {
			o.Enrollment.Hostnames = append(o.Enrollment.Hostnames, run.Hostnames...)
		}
		if ca == "" {
			ca = run.CA
		}
	}
	var tlsConfig *tls.Config
	if tlsConfig, err = cli.ClientTLS(ca); err != nil {
		return err
	}
	o.TLS = tlsConfig
	return nil
}

// adminRegistry calls the registry by the admin interface, which is there when the hub's
// HTTPS is off.
type adminRegistry struct{ client *cli.AdminClient }

func (r adminRegistry) call(ctx context.Context, method, id string, body []byte) (status int, answer []byte, err error) {
	var header http.Header
	var send any
	if method == http.MethodPut {
		header, send = cli.CreateOnly(), json.RawMessage(body)
	}
	var out json.RawMessage
	err = r.client.Call(ctx, method, cli.DevicePath(id), nil, header, send, &out)
	if refused := (*client.Error)(nil); errors.As(err, &refused) {
		return refused.Status, refused.Body, nil
	}
	return http.StatusOK, out, err
}

// lendPorts takes the addresses of a node on this machine where none is given.
func lendPorts(run *datadir.RunInfo, o *devices.Options) {
	for _, p := range []struct {
		name string
		addr *string
	}{{"mqtts", &o.MQTT}, {"amqps", &o.AMQP}, {"https", &o.HTTPS}} {
		if addrs := run.Listen[p.name]; *p.addr == "" && len(addrs) > 0 {
			*p.addr = cli.Reachable(addrs[0])
		}
	}
}

func printStats(w io.Writer, asJSON bool, total int, s devices.Stats) {
	if asJSON {
		optional := ""
		if s.Registered > 0 {
			optional = fmt.Sprintf(`,"registered":%d,"elsewhere":%d`, s.Registered, s.Elsewhere)
		}
		if s.Offers > 0 {
			optional += fmt.Sprintf(`,"offers":%d,"failedUpdates":%d`, s.Offers, s.FailedUpdates)
		}
		fmt.Fprintf(w, `{"seconds":%.1f,"devices":%d,"connected":%d,"acked":%d,"rate":%.1f,"failed":%d,"behind":%d,"reconnects":%d,"methods":%d%s}`+"\n",
			s.Elapsed.Seconds(), total, s.Connected, s.Acked, s.Rate(), s.Failed, s.Behind, s.Reconnect, s.Methods, optional)
		return
	}
	parts := []string{
		fmt.Sprintf("%6.1fs", s.Elapsed.Seconds()),
		fmt.Sprintf("%d/%d connected", s.Connected, total),
		fmt.Sprintf("%d acknowledged (%.1f/s)", s.Acked, s.Rate()),
	}
	for _, p := range []struct {
		n    int64
		what string
	}{
		{int64(s.Registered), "registered"}, {int64(s.Elsewhere), "assigned to other hubs"},
		{s.Failed, "failed"}, {s.Behind, "behind"}, {s.Reconnect, "reconnects"}, {s.Methods, "methods answered"},
		{s.Offers, "updates offered"}, {s.FailedUpdates, "updates failed"},
	} {
		if p.n > 0 {
			parts = append(parts, strconv.FormatInt(p.n, 10)+" "+p.what)
		}
	}
	fmt.Fprintln(w, strings.Join(parts, "  "))
}
