package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/verify"
)

// errVerdict makes a verdict that failed exit code 1.
var errVerdict = errors.New("verify failed: the hub lost, duplicated or corrupted data")

func newVerifyCmd(a *app) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Run a crash test that checks for lost or duplicated data",
		Long: "Start a temporary hub, then kill, freeze and replace its nodes while simulated devices send messages. " +
			"Afterwards, check that every acknowledged message is in the log and that every pipeline result is correct. " +
			"Your own hubs are not affected.\n\n" +
			"--twins tests concurrent twin updates from devices and a service instead.\n\n" +
			"--nodes tests a cluster, and adds network partitions, log outages, clock jumps and full disks. Once a network " +
			"partition has lasted 20 seconds, every device must be able to connect to a ready node and receive direct " +
			"methods.\n\n" +
			"--sinks tests the sinks instead, on one node or on --nodes. It starts and restarts a temporary PostgreSQL server, so " +
			"PostgreSQL must be installed. Afterwards, tables and files must equal their topic, and each twin patch and " +
			"cloud-to-device message must have happened once.\n\n" +
			"--history tests the history and the latest values instead, on one node or on --nodes. Hours and days last only " +
			"seconds, and each round kills, freezes or stops a node while it writes, merges or removes history files. During and " +
			"after the rounds, each device's history, SQL queries and the files of finished days must have every acknowledged " +
			"message once, and the latest values must match the last messages. The test ends at the first fault that it finds.\n\n" +
			"--alarms tests the alarm rules instead, on three nodes or on --nodes. While devices raise and clear alarms and a user " +
			"acknowledges them, each round kills, freezes or stops a node, usually the node that runs the rules. The events of each " +
			"alarm must alternate between raised and cleared, equal what the devices' messages call for, and agree with the list of " +
			"alarms. The test ends at the first fault that it finds.\n\n" +
			"--mqtt tests the MQTT broker instead, on three nodes or on --nodes. While devices and a user publish, each round kills, " +
			"freezes or stops a node, or kills the log. Every acknowledged QoS 1 message must reach each persistent subscriber in order, " +
			"the retained messages on every node must be the last ones published, and the wills of clients that stay away must " +
			"arrive. The test ends at the first fault that it finds.\n\n" +
			"--provisioning tests the provisioning service instead. By default, 10,000 devices register at three nodes over MQTT, " +
			"AMQP and HTTPS, and a node is killed in each of five rounds. Afterwards, every device must be assigned, exist once " +
			"and have its initial twin. With --rounds 0, the result shows the rate and duration of registrations without failures.\n\n" +
			"--linked-hubs tests provisioning across three hubs with the weights 1, 1 and 2, on Linux. By default, 4,000 devices " +
			"register, and the hubs must receive about 25%, 25% and 50% of them. Then 200 devices move to another hub, and the provisioning node is killed at " +
			"each step of each move, or at --rounds of its steps. Two hubs must never accept the same device, and each device must " +
			"arrive with its status, tags and desired properties.\n\n" +
			"--edge tests an edge gateway in front of three nodes. While its children send messages, each round kills the gateway or a " +
			"node, cuts the link, leaves the link half open, or stalls the hub's log. Afterwards, every acknowledged message must " +
			"be in the hub's events once, in order, and counted in the window in which the gateway accepted it.\n\n" +
			"--campaign tests an update campaign on three nodes. By default, 200 devices install an update in ten stages, and each " +
			"round kills a node. Afterwards, every device must have had one offer and one outcome, and no stage may have begun " +
			"early.\n\n" +
			"--certificates tests the CA for devices. By default, 10,000 devices enroll at three nodes, and renew their short-lived " +
			"certificates over EST and MQTT in each of the following rounds. Some answers are lost, each round kills a node, and one " +
			"round rotates the CA. No device may ever be locked out, and 5 seconds after a device was revoked, disabled or deleted, " +
			"its connection must have ended and no node may accept its certificates.\n\n" +
			"--break injects a bug on purpose, to prove that the test detects it. The test must then fail.\n\n" +
			"The last line of output is the result. The exit code is 1 if the test failed.",
		Args:    cobra.NoArgs,
		Example: "gemello verify --rounds 5\ngemello verify --provisioning\ngemello verify --history --nodes 3",
	}
	o := verify.Options{}
	var disturb, dir string
	var keep, twins, sinks, history, alarms, mqtt, provisioning, linkedHubs, edge, campaigns, certificates bool
	var patches, moves int
	var cluster clusterFlags
	fs := cmd.Flags()
	fs.IntVar(&o.Rounds, "rounds", 20, "number of rounds; each round injects one failure")
	fs.StringVar(&o.Protocol, "protocol", verify.MQTT, "protocol that the devices use: mqtt or amqp; with --provisioning, also https")
	fs.Uint64Var(&o.Seed, "seed", 1, "random seed for failures, timing and message values")
	fs.StringSliceVar(&o.Kafka, "kafka", nil, "addresses of Kafka brokers to use as the log (default: start a \"gemello log\" process, which is never killed)")
	fs.BoolVar(&o.OneProcess, "one-process", false, "run the node and the log in one process, so that they are killed together")
	fs.StringVar(&o.Fault, "break", "", "name of a bug to inject on purpose, to check that the test detects the bug. The default test accepts ack, fence, commit or shuffle. "+
		"The --twins test accepts ack or notice. The --nodes test accepts ack, notice, fence, route, cut, standby or shuffle. "+
		"The --sinks test accepts position, file or action. The --edge test accepts edge-repeat. "+
		"The --history test accepts history-lose, history-repeat or latest. The --alarms test accepts alarm-state or alarm-repeat. "+
		"The --mqtt test accepts mqtt-ack, mqtt-session, mqtt-retain or mqtt-will. "+
		"The --certificates test accepts certificate-lockout, certificate-accept or certificate-linger")
	fs.BoolVar(&campaigns, "campaign", false, "test that an update campaign makes each offer once and keeps to its stages while nodes are killed")
	fs.BoolVar(&certificates, "certificates", false, "test that devices renew their certificates while nodes are killed and the CA is rotated")
	fs.BoolVar(&edge, "edge", false, "test that an edge gateway delivers each message once while it, the link and the hub fail")
	fs.BoolVar(&sinks, "sinks", false, "test that PostgreSQL, file and action sinks deliver each row exactly once")
	fs.BoolVar(&history, "history", false, "test that the history has each message exactly once, and that the latest values are correct")
	fs.BoolVar(&alarms, "alarms", false, "test that each alarm is raised and cleared exactly once while nodes fail")
	fs.BoolVar(&mqtt, "mqtt", false, "test that MQTT subscribers get each acknowledged message in order while nodes fail")
	fs.BoolVar(&provisioning, "provisioning", false, "test that devices register with the provisioning service while nodes are killed")
	fs.BoolVar(&linkedHubs, "linked-hubs", false, "test that devices are spread over linked hubs, and move between them while a node is killed")
	fs.IntVar(&moves, "moves", 200, "with --linked-hubs, the number of devices that move to another hub")
	fs.BoolVar(&twins, "twins", false, "test concurrent twin updates instead of telemetry")
	fs.IntVar(&patches, "patches", 1000, "with --twins, the total number of patches from devices and the service")
	fs.BoolVar(&o.Compact, "compact", false, "run log compaction on the checkpoint topic once per second during the test")
	fs.BoolVar(&o.HoldFlushes, "hold-flushes", false, "prevent the nodes from flushing their state to disk")
	fs.IntVar(&o.Devices, "devices", 12, "number of simulated devices")
	fs.IntVar(&o.Batch, "batch", 24, "number of messages that each device sends per round")
	fs.DurationVar(&o.Spread, "spread", 600*time.Millisecond, "how long each device takes to send its messages in one round")
	fs.StringVar(&disturb, "disturb", "", "shell command to run while devices are sending, for example to restart a Kafka broker")
	fs.IntVar(&o.DisturbEvery, "disturb-every", 10, "interval, in rounds, between runs of the --disturb command")
	fs.StringVar(&dir, "data", "", "directory for the test's data (default: a temporary directory)")
	fs.BoolVar(&keep, "keep", false, "keep the test's data even if the test passes")
	cluster.add(fs)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := interruptible(cmd.Context())
		defer stop()
		o.Out = a.stdout
		if history {
			if err := checkHistoryFlags(cmd, o.Fault); err != nil {
				return err
			}
			if !cmd.Flags().Changed("nodes") {
				cluster.nodes = 1
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyHistory(ctx, o, cluster.nodes) })
		}
		if alarms {
			if err := applyAlarmFlags(cmd, o.Fault, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyAlarms(ctx, o, cluster.nodes) })
		}
		if mqtt {
			if err := applyMQTTFlags(cmd, o.Fault, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyMQTT(ctx, o, cluster.nodes) })
		}
		if certificates {
			if err := applyCertificateFlags(cmd, &o, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyCertificates(ctx, o, cluster.nodes) })
		}
		if campaigns {
			if err := applyCampaignFlags(cmd, &o, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyCampaign(ctx, o, cluster.nodes) })
		}
		if edge {
			if err := applyEdgeFlags(cmd, o.Fault, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyEdge(ctx, o, cluster.nodes) })
		}
		if linkedHubs {
			if err := applyLinkedHubFlags(cmd, &o, &moves); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyLinkedHubs(ctx, o, moves) })
		}
		if cmd.Flags().Changed("moves") {
			return config.Usagef("--moves requires --linked-hubs")
		}
		if provisioning {
			if err := applyProvisioningFlags(cmd, &o, &cluster.nodes); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifyProvisioning(ctx, o, cluster.nodes) })
		}
		if sinks {
			if err := checkSinkFlags(cmd, o.Fault); err != nil {
				return err
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return verifySinks(ctx, o, cmp.Or(cluster.nodes, 1)) })
		}
		if err := cluster.check(cmd); err != nil {
			return err
		}
		faults, allowed := []fault{"", faultAck, faultFence, faultCommit, faultShuffle}, "ack, fence, commit or shuffle"
		if twins {
			faults, allowed = []fault{"", faultAck, faultNotice}, "ack or notice"
		}
		if cmd.Flags().Changed("nodes") {
			faults, allowed = []fault{"", faultAck, faultNotice, faultFence, faultRoute, faultCut, faultStandby, faultShuffle}, "ack, notice, fence, route, cut, standby or shuffle"
		}
		if !slices.Contains(faults, fault(o.Fault)) {
			return &config.Error{Key: "--break", Value: o.Fault, Allowed: allowed}
		}
		if twins {
			for _, other := range []string{"disturb", "disturb-every", "compact", "hold-flushes", "batch", "spread"} {
				if cmd.Flags().Changed(other) {
					return config.Usagef("--%s cannot be used with --twins", other)
				}
			}
			if !cmd.Flags().Changed("rounds") {
				o.Rounds = 0 // the mode's own number
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) {
				v, err := verify.RunTwins(ctx, verify.TwinsOptions{Options: o, Patches: patches})
				if v == nil {
					return verdict{}, err
				}
				return verdict{v.Passed(), v.Findings, v.String()}, err
			})
		}
		if cmd.Flags().Changed("patches") {
			return config.Usagef("--patches requires --twins")
		}
		if cmd.Flags().Changed("nodes") {
			if !cmd.Flags().Changed("devices") {
				o.Devices = max(o.Devices, cluster.partitions)
			}
			return a.verify(ctx, &o, dir, keep, func() (verdict, error) { return cluster.run(ctx, o) })
		}
		if disturb != "" {
			o.Disturb = func() error {
				c := exec.CommandContext(ctx, "sh", "-c", disturb)
				c.Stdout, c.Stderr = a.stderr, a.stderr
				return c.Run()
			}
		}
		return a.verify(ctx, &o, dir, keep, func() (verdict, error) {
			v, err := verify.Run(ctx, o)
			if v == nil {
				return verdict{}, err
			}
			return verdict{v.Passed(), v.Findings, v.String()}, err
		})
	}
	return cmd
}

// allowOnly rejects all flags except the one that selects a test, and those that the test uses.
func allowOnly(cmd *cobra.Command, test string, flags ...string) (err error) {
	cmd.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if f.Changed && f.Name != test && !slices.Contains(flags, f.Name) {
			err = config.Usagef("--%s cannot be used with --%s", f.Name, test)
		}
	})
	return err
}

// verdict is the end of a run of either kind.
type verdict struct {
	passed   bool
	findings []string
	text     string
}

// verify runs in a directory that is removed unless something is to be looked
// at; it sets Binary and Dir of o before.
func (a *app) verify(ctx context.Context, o *verify.Options, dir string, keep bool, run func() (verdict, error)) (err error) {
	if o.Binary, err = os.Executable(); err != nil {
		return err
	}
	if dir != "" {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return config.Usagef("--data: %v", err)
		}
	}
	if o.Dir, err = os.MkdirTemp(dir, "gemello-verify-"); err != nil {
		return config.Usagef("--data: %v", err)
	}
	v, err := run()
	switch {
	case errors.Is(err, verify.ErrOptions):
		os.RemoveAll(o.Dir)
		return config.Usagef("verify: %v", err)
	case err == nil:
		for _, f := range v.findings {
			fmt.Fprintf(a.stdout, "  %s\n", f)
		}
		fmt.Fprintln(a.stdout, v.text)
	}
	if err == nil && !v.passed {
		err = errVerdict
	}
	if err == nil && !keep {
		return os.RemoveAll(o.Dir)
	}
	fmt.Fprintf(a.stderr, "the test's data and logs are in %s\n", o.Dir)
	return err
}
