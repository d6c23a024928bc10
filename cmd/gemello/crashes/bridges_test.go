package crashes_test

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/internal/freeport"
)

// startMosquitto runs a broker until the test ends, and returns its address.
func startMosquitto(t *testing.T) string {
	t.Helper()
	if _, err := os.Stat("/proc/net/tcp"); err != nil {
		t.Skip("test/mosquitto.sh needs Linux")
	}
	address, err := freeport.Loopback()
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(address)
	script := exec.Command("../../../test/mosquitto.sh", port)
	out, err := script.Output()
	if script.ProcessState.ExitCode() == 127 {
		t.Skip("mosquitto is not installed; apt-get install mosquitto")
	}
	if err != nil {
		t.Fatal(err)
	}
	pid, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		t.Fatal(err)
	}
	broker, err := os.FindProcess(pid)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = broker.Kill() }) // fails only if the broker has ended by itself
	return "127.0.0.1:" + port
}

// publishReadings publishes the readings from to to-1 with QoS 1, spread evenly over the topics.
// It calls halfway when the broker has acknowledged half of them.
func publishReadings(t *testing.T, broker string, topics []string, from, to int, halfway func()) {
	t.Helper()
	conn, err := net.Dial("tcp", broker)
	if err != nil {
		t.Fatal(err)
	}
	c := paho.NewClient(paho.ClientConfig{Conn: packets.NewThreadSafeConn(conn), PacketTimeout: hubtest.Patience})
	if _, err := c.Connect(t.Context(), &paho.Connect{ClientID: "publisher", CleanStart: true, KeepAlive: 60}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Disconnect(&paho.Disconnect{}) }()
	var acknowledged atomic.Int64
	var publishing errgroup.Group
	publishing.SetLimit(16)
	for i := from; i < to; i++ {
		publishing.Go(func() error {
			_, err := c.Publish(t.Context(), &paho.Publish{Topic: topics[i%len(topics)], QoS: 1, Payload: fmt.Appendf(nil, `{"reading":%d}`, i)})
			if acknowledged.Add(1) == int64(to-from)/2 {
				halfway()
			}
			return err
		})
	}
	if err := publishing.Wait(); err != nil {
		t.Fatal(err)
	}
}

// awaitReadings waits until the hub has the readings 0 to n-1, and returns its number of readings.
func awaitReadings(t *testing.T, p *cmdtest.Program, n int) (total int) {
	t.Helper()
	cmdtest.Poll(t, fmt.Sprintf("the hub has %d different readings", n), func() bool {
		_, stdout, _ := p.Run(t, "", "tail", "--telemetry", "--values", "--from", "start", "--follow=false")
		lines := strings.Fields(stdout)
		total = len(lines)
		slices.Sort(lines)
		return len(slices.Compact(lines)) == n
	})
	return total
}

// bridgesOf returns the states of the node's bridges, or nil if the node does not answer.
func bridgesOf(t *testing.T, p *cmdtest.Program) []api.BridgeStatus {
	var status api.Status
	if _, stdout, _ := p.Run(t, "", "status", "--json"); json.Unmarshal([]byte(stdout), &status) != nil {
		return nil
	}
	return status.Bridges
}

func TestThreeNodesBridgeEachMessageOnceAndSurviveAKill(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	const messages = 10_000
	broker, dir := startMosquitto(t), t.TempDir()
	key := configtest.File(t, "hub.key", strings.Repeat("k", 32))
	_, seed := cmdtest.StartLogProgram(t, dir)
	bridges := fmt.Sprintf(`[
		{name: tasmota, broker: "mqtt://%[1]s", template: "tele/{deviceId}/SENSOR"},
		{name: zigbee, broker: "mqtt://%[1]s", template: "zigbee2mqtt/{deviceId...}", replace_invalid: _},
		{name: shelly, broker: "mqtt://%[1]s", template: "shellies/{deviceId}/#", protocol: 3.1.1}]`, broker)
	topics := []string{"tele/plug/SENSOR", "zigbee2mqtt/Living room/lamp", "shellies/relay/status"}
	var nodes []*cmdtest.Program
	for _, name := range []string{"a", "b", "c"} {
		address, err := freeport.Loopback()
		if err != nil {
			t.Fatal(err)
		}
		p := cmdtest.Shell{}.StartProgram(t, filepath.Join(dir, name), "serve", "--node.name", name, "--kafka", seed, "--secrets.key_file", key,
			"--log.partitions", "2", "--cluster.listen", address, "--bridges", bridges,
			"--listeners.mqtts=", "--listeners.amqps=", "--listeners.https=", "--listeners.mqtt", "127.0.0.1:0", "--listeners.admin", "127.0.0.1:0")
		cmdtest.AwaitNode(t, p.Data)
		nodes = append(nodes, p)
	}
	for _, p := range nodes {
		p.Says(t, `^available(?s:.*)nodes: 3; (?s:.*)tasmota: connected(?s:.*)zigbee: connected(?s:.*)shelly: (connected|standby \(running on node .\))`, "status")
	}
	for _, id := range []string{"plug", "Living_room_lamp", "relay"} {
		nodes[0].Must(t, "device", "create", id)
	}

	publishReadings(t, broker, topics, 0, messages, func() {})
	total := awaitReadings(t, nodes[0], messages)
	// An overloaded machine can make a node look dead. That is a fault, which allows duplicates.
	undisturbed := !slices.ContainsFunc(nodes, func(p *cmdtest.Program) bool {
		return p.Output.Find(`(draining an old session|cannot store a message)`) != ""
	})
	if t.Logf("without faults: %d messages published, %d stored", messages, total); total != messages && undisturbed {
		t.Errorf("the hub has %d readings, want each of %d once", total, messages)
	}

	// The victim is the node that runs the bridge with MQTT 3.1.1. It never returns.
	var victim *cmdtest.Program
	hubtest.Eventually(t, "each node has a share, and one node runs the last bridge", func() bool {
		var active []*cmdtest.Program
		for _, p := range nodes {
			states := bridgesOf(t, p)
			if len(states) != 3 || states[0].Messages == 0 || states[1].Messages == 0 {
				return false
			}
			if states[2].State == "connected" {
				active, victim = append(active, p), p
			}
		}
		return len(active) == 1
	})
	publishReadings(t, broker, topics, messages, 2*messages, victim.Kill)
	survivor := nodes[slices.IndexFunc(nodes, func(p *cmdtest.Program) bool { return p != victim })]
	t.Logf("with a kill: %d more messages published, %d more stored", messages, awaitReadings(t, survivor, 2*messages)-total)

	publishReadings(t, broker, []string{"zigbee2mqtt/Living room lamp"}, -1, 0, func() {})
	survivor.Says(t, `Living room lamp\\" and \\"Living room/lamp\\" both map to Living_room_lamp.*"reason":"name_collision"`,
		"tail", "gemello.dead-letter", "--values", "--from", "start", "--follow=false")
}
