package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/config/configtest"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/logtest"
)

func TestTheBrokerOutlastsARestartAFullDiskAndARestore(t *testing.T) {
	slowInParallel(t)
	c := brokerConfig(t)
	wiretest.PresetCertificates(t, c)
	n := startBrokerNode(t, c)
	secret := n.createUser("operator")
	n.app(secret, "sleeper", "queued/#").Leave()
	publisher := n.app(secret, "publisher")
	publishAll(publisher, true, "state/a=on", "state/b=on", "state/b=")
	publishAll(publisher, false, "queued/x=1", "queued/x=2")
	saved := []byte(n.Must("GET", "/backup", ""))
	n.Stop()

	freeFile := configtest.File(t, "free", "0")
	n = brokerNode{startHistoryNode(t, c, hub.Options{FreeFile: freeFile})}
	hubtest.Eventually(t, "the full disk", func() bool { return n.Component("disk").State == api.Unavailable })
	if err := os.Remove(freeFile); err != nil {
		t.Fatal(err)
	}
	hubtest.Eventually(t, "free space", func() bool { return n.Component("disk").State != api.Unavailable })
	sleeper := n.app(secret, "sleeper")
	n.wantMessages(sleeper, "queued/x=1", "queued/x=2")
	sleeper.Subscribe(1, "state/#")
	n.wantMessages(sleeper, "state/a=on")
	if !sleeper.Present || n.Metric("gemello_pubsub_log_resets_total") != 0 || n.Component("mqtt broker").State != api.Available {
		t.Errorf("after a restart, the session is present: %v, and the broker is %+v", sleeper.Present, n.Component("mqtt broker"))
	}
	n.Stop()

	log, server := logtest.Start(t, logtest.Options{Remote: true})
	restore(t, saved, log, 3)
	c = brokerConfig(t, server.Addr())
	c.Log.Partitions = 3
	wiretest.PresetCertificates(t, c)
	n = startBrokerNode(t, c)
	publishAll(n.app(secret, "publisher"), false, "queued/x=3")
	sleeper = n.app(secret, "sleeper", "state/#")
	got := []string{sleeper.Received().Body, sleeper.Received().Body}
	if slices.Sort(got); !slices.Equal(got, []string{"3", "on"}) || n.Metric("gemello_pubsub_lost_total") != 2 {
		t.Errorf("after a restore, the session got %q, and %v messages are lost", got, n.Metric("gemello_pubsub_lost_total"))
	}
}

func TestTheWillsOfAKilledNodeArePublishedUnlessTheirClientsReturn(t *testing.T) {
	slowInParallel(t)
	data := filepath.Join(t.TempDir(), "data")
	wiretest.PresetCertificates(t, wiretest.Config(data))
	start := func() (*wiretest.Process, brokerNode) {
		process := wiretest.StartProcess(t, data, "export "+brokerEnv+"=1")
		info, err := datadir.ReadRunInfo(data)
		if err != nil {
			t.Fatal(err)
		}
		n := &wiretest.Client{Node: &wiretest.Node{T: t, Info: info}, Keys: hubtest.Keys(t)}
		n.Meet()
		t.Cleanup(n.HTTP.CloseIdleConnections)
		n.Owner = n.Policy("iothubowner")
		return process, brokerNode{historyNode{n}}
	}
	process, n := start()
	secret := n.createUser("operator")
	n.app(secret, "watcher", "+/lwt", "+/state").Leave()
	n.Device("back")
	n.Device("lost")
	n.plug("back")
	publishAll(n.plug("lost"), false, "lost/state=on")
	process.Kill()

	_, n = start()
	back := n.plug("back")
	watcher := n.app(secret, "watcher")
	n.wantMessages(watcher, "lost/state=on", "lost/lwt=gone")
	publishAll(back, false, "back/state=on") // both wills would have been due together
	n.wantMessages(watcher, "back/state=on")
	hubtest.Eventually(t, "the will as telemetry", func() bool {
		return slices.ContainsFunc(n.Records("gemello.events"), func(r wiretest.Record) bool { return r.Key == "lost" && r.Headers["iothub-MessageType"] == "Will" })
	})
}

func TestAClusterPassesMessagesAlthoughItsFirstNodeHasNoBroker(t *testing.T) {
	slowInParallel(t)
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	start := func(name string, broker bool) brokerNode {
		c := brokerConfig(t, server.Addr())
		c.Node.Name, c.Cluster.Listen, c.MQTT.Broker = name, "127.0.0.1:0", broker
		if broker {
			c.Cluster.Weight = 0 // so the node without a broker owns all partitions
		}
		return startBrokerNode(t, c)
	}
	a, b, c := start("a", false), start("b", true), start("c", true)
	secret := a.createUser("operator")
	subscriber, publisher := b.app(secret, "subscriber", "t/#"), c.app(secret, "publisher")
	publishAll(publisher, true, "t/x=1")
	b.wantMessages(subscriber, "t/x=1")
	subscriber.Leave()
	hasSaved := func(n brokerNode) bool { return n.Metric("gemello_pubsub_saves_total") > 0 }
	hubtest.Eventually(t, "a save by a node with a broker", func() bool { return hasSaved(b) || hasSaved(c) })
	if !hasSaved(b) { // Either node can get the lease, and the leader is the node to stop.
		b, c = c, b
	}
	publisher.Leave()

	b.Stop()
	publisher = c.app(secret, "publisher")
	publishAll(publisher, true, "t/y=2")
	subscriber = c.app(secret, "subscriber")
	c.wantMessages(subscriber, "t/y=2")
	subscriber.Leave()

	// Retention overtakes the session, but not the saved state.
	publishAll(publisher, false, "t/z=lost")
	bounds, err := log.PartitionOffsets(t.Context(), brokerLog, 0)
	if err != nil {
		t.Fatal(err)
	}
	publishAll(publisher, false, "t/z=kept")
	c.Must("GET", "/backup", "") // which waits for a save
	if err := log.DeleteRecords(t.Context(), brokerLog, 0, bounds.High); err != nil {
		t.Fatal(err)
	}
	d := start("d", true) // whose cache does not have the message
	subscriber = d.app(secret, "subscriber")
	d.wantMessages(subscriber, "t/z=kept")
	if lost := d.Metric("gemello_pubsub_lost_total"); lost != 1 {
		t.Errorf("%v messages are counted as lost, want 1", lost)
	}
	subscriber.Subscribe(1, "t/+")
	d.wantMessages(subscriber, "t/x=1", "t/y=2")
	if topics := a.Must("GET", "/topics", ""); strings.Contains(topics, "mqtt-") {
		t.Errorf("the node without a broker lists %s", topics)
	}
}

func TestAChangedRetentionAppliesToTheBrokersLog(t *testing.T) {
	slowInParallel(t)
	log, server := logtest.Start(t, logtest.Options{Remote: true})
	c := brokerConfig(t, server.Addr())
	wiretest.PresetCertificates(t, c)
	for _, step := range []struct {
		set       bool
		size, has int64
	}{{false, 1 << 30, 1 << 30}, {true, 2 << 30, 2 << 30}, {false, 1 << 30, 2 << 30}} {
		if c.MQTT.RetentionBytes, c.Origin = config.Size(step.size), map[string]string{}; step.set {
			c.Origin["mqtt.retention_bytes"] = "a flag"
		}
		n := startBrokerNode(t, c)
		var has int64
		hubtest.Eventually(t, "the broker's log", func() (known bool) {
			topics, _ := log.DescribeConfigs(t.Context(), brokerLog)
			has, known = topics[brokerLog].Number(eventlog.ConfigRetentionBytes)
			return known
		})
		if has != step.has {
			t.Errorf("%+v: the topic has %d", step, has)
		}
		n.Stop()
	}
}
