package verifycmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// errVerdict makes a verdict that failed exit code 1.
var errVerdict = errors.New("verify failed: the hub lost, duplicated or corrupted data")

func NewVerifyCmd(a *cli.App) *cobra.Command {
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
			"PostgreSQL must be installed. A second log stands for another Kafka cluster, and is killed too. " +
			"Afterwards, tables, files and copied topics must equal their topic, and each twin patch and " +
			"cloud-to-device message must have happened once.\n\n" +
			"--history tests the history and the latest values instead, on one node or on --nodes. Hours and days last only " +
			"seconds, and each round kills, freezes or stops a node while it writes, merges or removes history files. During and " +
			"after the rounds, each device's history, SQL queries and the files of finished days must have every acknowledged " +
			"message once, and the latest values must match the last messages. Meanwhile, the test imports readings and deletes the " +
			"history of a device. The test ends at the first fault that it finds.\n\n" +
			"--alarms tests the alarm rules instead, on three nodes or on --nodes. While devices raise and clear alarms and a user " +
			"acknowledges and clears them, each round kills, freezes or stops a node, usually the node that runs the rules. The events of each " +
			"alarm must alternate between raised and cleared, equal what the devices' messages call for, and agree with the list of " +
			"alarms. Reminders and escalations must go on after a kill. The test ends at the first fault that it finds.\n\n" +
			"--actors tests the actors of pipelines instead, on three nodes or on --nodes. Each round kills, freezes or stops a node, often " +
			"deletes its local state, and sometimes edits a pipeline, while handled messages are deleted from the log after a few seconds. " +
			"Each actor must count every message once and fire each timer once, also after a restore from 8 partitions to 3.\n\n" +
			"--aged tests a hub that is older than its retention, on one node or on --nodes. Records expire after 20 seconds, while " +
			"windows, joins, patterns, chains, actors and alarms must remember them for much longer, and some partitions stay quiet. " +
			"Six rounds, or --rounds, edit pipelines and kill, wipe, add or remove nodes. Every row must come once, with its exact totals. " +
			"Meanwhile, meters upload late readings in any order, and others are imported. A wrong driver is corrected, and its messages are read again. " +
			"In the end, SQL, dashboards and keyed PostgreSQL tables " +
			"must have the totals of punctual delivery. Those tables are checked only if PostgreSQL is installed. " +
			"The test deletes the expired records itself, so with --kafka, set the brokers' log.retention.check.interval.ms to a day.\n\n" +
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
	f := newVerifyFlags(cmd.Flags())
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		f.set, f.Out, f.stderr = cmd.LocalNonPersistentFlags(), a.Stdout, a.Stderr
		test, err := f.selectTest()
		if err != nil {
			return err
		}
		return runFaultTest(ctx, a, test, f)
	}
	return cmd
}

// runFaultTest runs a test in a new directory and prints the verdict. The directory is kept if the test
// fails, or with --keep.
func runFaultTest(ctx context.Context, a *cli.App, test faultTest, f *verifyFlags) (err error) {
	if f.Binary, err = a.Executable(); err != nil {
		return err
	}
	if f.data != "" {
		if err := os.MkdirAll(f.data, 0o700); err != nil {
			return config.Usagef("--data: %v", err)
		}
	}
	if f.Dir, err = os.MkdirTemp(f.data, "gemello-verify-"); err != nil {
		return config.Usagef("--data: %v", err)
	}
	v, err := test.run(ctx, f)
	switch {
	case errors.Is(err, verify.ErrOptions):
		os.RemoveAll(f.Dir)
		return config.Usagef("verify: %v", err)
	case err == nil:
		v.PrintFindings(a.Stdout)
		fmt.Fprintln(a.Stdout, v)
	}
	if err == nil && !v.Passed() {
		err = errVerdict
	}
	if err == nil && !f.keep {
		return os.RemoveAll(f.Dir)
	}
	fmt.Fprintf(a.Stderr, "the test's data and logs are in %s\n", f.Dir)
	return err
}
