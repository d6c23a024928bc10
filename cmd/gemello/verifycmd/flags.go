package verifycmd

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/faults"
	"github.com/gemello/gemello/hub/config"
)

// verifyFlags holds the flags of all tests of gemello verify.
type verifyFlags struct {
	verify.Options
	nodes, partitions, rate, moves, patches int
	data, with, disturbCommand, nodeConfig  string
	only                                    []string
	cutLasts                                time.Duration
	keep                                    bool

	set    *pflag.FlagSet // the parsed flags, without the global flags
	stderr io.Writer
}

func newVerifyFlags(fs *pflag.FlagSet) *verifyFlags {
	f := &verifyFlags{}
	for _, t := range faultTests() {
		if t.usage != "" {
			fs.Bool(t.flag, false, t.usage)
		}
	}
	fs.IntVar(&f.Rounds, "rounds", 20, "number of rounds; each round injects one failure")
	fs.StringVar(&f.Protocol, "protocol", verify.MQTT, "protocol that the devices use: mqtt or amqp; with --provisioning, also https")
	fs.Uint64Var(&f.Seed, "seed", 1, "random seed for failures, timing and message values")
	fs.StringSliceVar(&f.Kafka, "kafka", nil, "addresses of Kafka brokers to use as the log (default: start a \"gemello log\" process, which is never killed)")
	fs.StringVar(&f.nodeConfig, "node-config", "", "with --aged and --kafka, a configuration file whose log.kafka, log.tls and log.sasl tell the nodes how to reach the same Kafka cluster (default: the nodes use --kafka)")
	fs.BoolVar(&f.OneProcess, "one-process", false, "run the node and the log in one process, so that they are killed together")
	fs.StringVar(&f.Fault, "break", "", "name of a bug to inject on purpose, to check that the test detects the bug. The default test accepts ack, fence, commit or shuffle. "+
		"The --twins test accepts ack or notice. The --nodes test accepts ack, notice, fence, route, cut, standby or shuffle. "+
		"The --sinks test accepts position, file or action. The --set-back test accepts webhook-id or position. The --edge test accepts edge-repeat. "+
		"The --history test accepts history-lose, history-repeat or latest. The --alarms test accepts alarm-state or alarm-repeat. "+
		"The --actors test accepts actor-state or standby. The --aged test accepts snapshot or repair. "+
		"The --mqtt test accepts mqtt-ack, mqtt-session, mqtt-retain or mqtt-will. "+
		"The --certificates test accepts certificate-lockout, certificate-accept or certificate-linger")
	fs.IntVar(&f.moves, "moves", 200, "with --linked-hubs, the number of devices that move to another hub")
	fs.IntVar(&f.patches, "patches", 1000, "with --twins, the total number of patches from devices and the service")
	fs.BoolVar(&f.Compact, "compact", false, "run log compaction on the checkpoint topic once per second during the test")
	fs.BoolVar(&f.HoldFlushes, "hold-flushes", false, "prevent the nodes from flushing their state to disk")
	fs.IntVar(&f.Devices, "devices", 12, "number of simulated devices")
	fs.IntVar(&f.Batch, "batch", 24, "number of messages that each device sends per round")
	fs.DurationVar(&f.Spread, "spread", 600*time.Millisecond, "how long each device takes to send its messages in one round")
	fs.StringVar(&f.disturbCommand, "disturb", "", "shell command to run while devices are sending, for example to restart a Kafka broker")
	fs.IntVar(&f.DisturbEvery, "disturb-every", 10, "interval, in rounds, between runs of the --disturb command")
	fs.StringVar(&f.data, "data", "", "directory for the test's data (default: a temporary directory)")
	fs.BoolVar(&f.keep, "keep", false, "keep the test's data even if the test passes")
	fs.IntVar(&f.nodes, "nodes", 0, "test a cluster of this many nodes (default: test a single node, which is repeatedly replaced by a new node)")
	fs.IntVar(&f.partitions, "partitions", 4, "with --nodes, the number of partitions of the hub. The default of --devices rises to one device per partition")
	fs.StringSliceVar(&f.only, "only", nil, "with --nodes, inject only these kinds of failure: "+strings.Join(verify.ClusterIncidents(), ", ")+
		". For example, cut interrupts network links, slow delays the log's responses, lose kills a node and deletes its stored state, and mix switches nodes to the --with binary (default: all)")
	fs.StringVar(&f.with, "with", "", "with --nodes, test a rolling upgrade from this gemello binary of the last release")
	fs.DurationVar(&f.cutLasts, "cut-lasts", verify.DefaultCut, "with --nodes, the duration of each network partition. Once a network partition has lasted 20 seconds, the test checks that devices can connect")
	fs.IntVar(&f.rate, "rate", 200, fmt.Sprintf("with --nodes, the total number of messages per second. At a rate of %d or more, the test runs only one pipeline query, to save CPU", verify.LoadRate))
	return f
}

// selectTest returns the test that the flags select, after it has checked the other flags and applied
// the test's defaults.
func (f *verifyFlags) selectTest() (faultTest, error) {
	all := faultTests()
	t := all[slices.IndexFunc(all, func(t faultTest) bool {
		return t.flag == "" || f.set.Changed(t.flag) && f.set.Lookup(t.flag).Value.String() != "false"
	})]
	for _, check := range t.checks {
		if err := check(f, t.flag); err != nil {
			return t, err
		}
	}
	for name, value := range t.defaults {
		if flag := f.set.Lookup(name); !flag.Changed {
			if err := flag.Value.Set(value); err != nil {
				return t, fmt.Errorf("cannot set the default of --%s: %w", name, err)
			}
		}
	}
	return t, nil
}

// flagCheck returns a usage error if the flags do not suit the test that the flag named test selects.
type flagCheck func(f *verifyFlags, test string) error

// allowFaults rejects all other values of --break.
func allowFaults(known ...faults.Fault) flagCheck {
	return func(f *verifyFlags, _ string) error {
		if f.Fault == "" || slices.Contains(known, faults.Fault(f.Fault)) {
			return nil
		}
		allowed := string(known[0])
		for i := 1; i < len(known); i++ {
			separator := ", "
			if i == len(known)-1 {
				separator = " or "
			}
			allowed += separator + string(known[i])
		}
		return &config.Error{Key: "--break", Value: f.Fault, Allowed: allowed}
	}
}

// allowFlags rejects all other flags, except those that every test uses.
func allowFlags(names ...string) flagCheck {
	return func(f *verifyFlags, test string) (err error) {
		allowed := append([]string{test, "rounds", "seed", "data", "keep"}, names...)
		f.set.VisitAll(func(flag *pflag.Flag) {
			if flag.Changed && !slices.Contains(allowed, flag.Name) {
				err = config.Usagef("--%s cannot be used with --%s", flag.Name, test)
			}
		})
		return err
	}
}

// rejectFlags rejects the named flags.
func rejectFlags(names ...string) flagCheck {
	return func(f *verifyFlags, test string) error {
		if i := slices.IndexFunc(names, f.set.Changed); i >= 0 {
			return config.Usagef("--%s cannot be used with --%s", names[i], test)
		}
		return nil
	}
}

// rejectFlagsOf rejects flags that belong to another test, and names that test in the error.
func rejectFlagsOf(other string, names ...string) flagCheck {
	return func(f *verifyFlags, _ string) error {
		if i := slices.IndexFunc(names, f.set.Changed); i >= 0 {
			return config.Usagef("--%s requires --%s", names[i], other)
		}
		return nil
	}
}
