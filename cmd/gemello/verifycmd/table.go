package verifycmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os/exec"
	"strings"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/actorsim"
	"github.com/gemello/gemello/bench/verify/agedsim"
	"github.com/gemello/gemello/bench/verify/alarmsim"
	"github.com/gemello/gemello/bench/verify/campaignsim"
	"github.com/gemello/gemello/bench/verify/certificatesim"
	"github.com/gemello/gemello/bench/verify/edgesim"
	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/bench/verify/historysim"
	"github.com/gemello/gemello/bench/verify/mqttsim"
	"github.com/gemello/gemello/bench/verify/provisioningsim"
	"github.com/gemello/gemello/bench/verify/sinksim"
)

// faultTest is one of the tests of gemello verify.
type faultTest struct {
	flag     string            // selects the test; empty for the default test
	usage    string            // declares flag as a Boolean flag with this help text
	checks   []flagCheck       // the first error is reported
	defaults map[string]string // by flag, where the test differs from the flag's own default
	run      func(context.Context, *verifyFlags) (verdict, error)
}

// verdict is the result of a test that ran without an error.
type verdict interface {
	Passed() bool
	PrintFindings(io.Writer)
	String() string
}

// faultTests returns all tests. The first test whose flag is given runs, so the tests that accept
// --nodes come before the test that --nodes selects, and the default test comes last.
func faultTests() []faultTest {
	noMoves := rejectFlagsOf("linked-hubs", "moves")
	noConfig := rejectFlagsOf("aged", "node-config")
	noCluster := rejectFlagsOf("nodes", "only", "with", "rate", "cut-lasts", "partitions")
	return []faultTest{{
		flag:     "history",
		usage:    "test that the history has each message exactly once, and that the latest values are correct",
		checks:   []flagCheck{allowFaults(faults.HistoryLose, faults.HistoryRepeat, faults.Latest), allowFlags("nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "1"},
		run:      withNodes(historysim.Run),
	}, {
		flag:     "alarms",
		usage:    "test that each alarm is raised and cleared exactly once while nodes fail",
		checks:   []flagCheck{allowFaults(faults.AlarmState, faults.AlarmRepeat), allowFlags("nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "3"},
		run:      withNodes(alarmsim.Run),
	}, {
		flag:     "actors",
		usage:    "test that actors get each row and timer exactly once, and keep their state while nodes fail and in a restore",
		checks:   []flagCheck{allowFaults(faults.ActorState, faults.Standby), allowFlags("nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "3"},
		run:      withNodes(actorsim.Run),
	}, {
		flag:     "aged",
		usage:    "test that results stay exact while nodes fail in a hub that is older than its retention",
		checks:   []flagCheck{allowFaults(faults.Snapshot, faults.Repair), allowFlags("nodes", "kafka", "node-config", "break")},
		defaults: map[string]string{"nodes": "1", "rounds": "6"},
		run:      verifyAged,
	}, {
		flag:     "mqtt",
		usage:    "test that MQTT subscribers get each acknowledged message in order while nodes fail",
		checks:   []flagCheck{allowFaults(faults.MQTTAck, faults.MQTTSession, faults.MQTTRetain, faults.MQTTWill), allowFlags("nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "3"},
		run:      withNodes(mqttsim.Run),
	}, {
		flag:     "certificates",
		usage:    "test that devices renew their certificates while nodes are killed and the CA is rotated",
		checks:   []flagCheck{allowFaults(faults.CertificateLockout, faults.CertificateAccept, faults.CertificateLinger), allowFlags("devices", "nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "3", "devices": "10000", "rounds": "4"},
		run:      withNodes(certificatesim.Run),
	}, {
		flag:     "campaign",
		usage:    "test that an update campaign makes each offer once and keeps to its stages while nodes are killed",
		checks:   []flagCheck{allowFlags("devices", "nodes", "kafka")},
		defaults: map[string]string{"nodes": "3", "devices": "200"},
		run:      withNodes(campaignsim.Run),
	}, {
		flag:     "edge",
		usage:    "test that an edge gateway delivers each message once while it, the link and the hub fail",
		checks:   []flagCheck{allowFaults(faults.EdgeRepeat), allowFlags("devices", "nodes", "kafka", "break")},
		defaults: map[string]string{"nodes": "3"},
		run:      withNodes(edgesim.Run),
	}, {
		flag:     "linked-hubs",
		usage:    "test that devices are spread over linked hubs, and move between them while a node is killed",
		checks:   []flagCheck{allowFlags("devices", "moves")},
		defaults: map[string]string{"devices": "4000", "rounds": "0"}, // 0 kills at every step
		run:      verifyLinkedHubs,
	}, {
		flag:     "provisioning",
		usage:    "test that devices register with the provisioning service while nodes are killed",
		checks:   []flagCheck{noMoves, allowFlags("devices", "protocol", "nodes", "kafka")},
		defaults: map[string]string{"nodes": "3", "devices": "10000", "rounds": "5", "protocol": ""}, // all protocols
		run:      withNodes(provisioningsim.RunFleet),
	}, {
		flag:     "set-back",
		usage:    "test that sinks, the history, alarms and the MQTT broker handle each message after the log has lost its newest records; needs PostgreSQL",
		checks:   []flagCheck{allowFaults(faults.WebhookID, faults.Position), allowFlags("nodes", "break")},
		defaults: map[string]string{"nodes": "1", "rounds": "3"},
		run:      withNodes(sinksim.RunSetBack),
	}, {
		flag:   "sinks",
		usage:  "test that PostgreSQL, file, Kafka and action sinks deliver each row exactly once",
		checks: []flagCheck{noMoves, allowFaults(faults.Position, faults.File, faults.Action), allowFlags("nodes", "kafka", "break")},
		run:    verifySinks,
	}, {
		flag: "nodes",
		checks: []flagCheck{
			noMoves, noConfig, rejectFlags("twins", "patches", "one-process", "compact", "hold-flushes", "batch", "spread", "disturb", "disturb-every"),
			allowFaults(faults.Ack, faults.Notice, faults.Fence, faults.Route, faults.Cut, faults.Standby, faults.Shuffle),
		},
		run: verifyCluster,
	}, {
		flag:  "twins",
		usage: "test concurrent twin updates instead of telemetry",
		checks: []flagCheck{
			noMoves, noConfig, noCluster, allowFaults(faults.Ack, faults.Notice),
			rejectFlags("disturb", "disturb-every", "compact", "hold-flushes", "batch", "spread"),
		},
		defaults: map[string]string{"rounds": "0"}, // the test chooses the number
		run:      verifyTwins,
	}, {
		checks: []flagCheck{noMoves, noConfig, noCluster, allowFaults(faults.Ack, faults.Fence, faults.Commit, faults.Shuffle), rejectFlagsOf("twins", "patches")},
		run:    verifyOneNode,
	}}
}

// withNodes adapts a test that takes the common options and the number of nodes.
func withNodes[V verdict](run func(context.Context, verify.Options, int) (V, error)) func(context.Context, *verifyFlags) (verdict, error) {
	return func(ctx context.Context, f *verifyFlags) (verdict, error) { return run(ctx, f.Options, f.nodes) }
}

func verifyLinkedHubs(ctx context.Context, f *verifyFlags) (verdict, error) {
	if !f.set.Changed("moves") {
		f.moves = min(f.moves, f.Devices)
	}
	return provisioningsim.RunLinked(ctx, f.Options, f.moves)
}

func verifyAged(ctx context.Context, f *verifyFlags) (verdict, error) {
	return agedsim.Run(ctx, agedsim.Options{Options: f.Options, Nodes: f.nodes, NodeConfig: f.nodeConfig})
}

func verifySinks(ctx context.Context, f *verifyFlags) (verdict, error) {
	return sinksim.Run(ctx, f.Options, cmp.Or(f.nodes, 1))
}

func verifyCluster(ctx context.Context, f *verifyFlags) (verdict, error) {
	if !f.set.Changed("devices") {
		f.Devices = max(f.Devices, f.partitions)
	}
	o := verify.ClusterOptions{Options: f.Options, Nodes: f.nodes, Partitions: f.partitions, Rate: f.rate, With: f.with, CutLasts: f.cutLasts}
	for _, kind := range f.only {
		o.Only = append(o.Only, verify.Incident(kind))
	}
	v, err := verify.RunCluster(ctx, o)
	if v != nil && len(v.History) > 0 {
		fmt.Fprintln(f.Out, strings.Join(v.History, "\n"))
	}
	return v, err
}

func verifyTwins(ctx context.Context, f *verifyFlags) (verdict, error) {
	return verify.RunTwins(ctx, verify.TwinsOptions{Options: f.Options, Patches: f.patches})
}

func verifyOneNode(ctx context.Context, f *verifyFlags) (verdict, error) {
	if f.disturbCommand != "" {
		f.Disturb = func() error {
			c := exec.CommandContext(ctx, "sh", "-c", f.disturbCommand)
			c.Stdout, c.Stderr = f.stderr, f.stderr
			return c.Run()
		}
	}
	return verify.Run(ctx, f.Options)
}
