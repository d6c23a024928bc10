package bridge

import (
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/eclipse/paho.golang/paho"
)

const (
	tasmota = "tele/{deviceId}/SENSOR"
	zigbee  = "zigbee2mqtt/{deviceId}"
)

func with311(o *Options) { o.Protocol = MQTT311 }

func withClientID(id string) func(*Options) { return func(o *Options) { o.ClientID = id } }

// newSessionTest starts a parallel test that waits for sessions to end, which takes a second or more.
func newSessionTest(t *testing.T) (*hub, *broker) {
	b := newBroker(t, "")
	t.Parallel()
	return newHub(t), b
}

func TestEachBridgeOnEachNodeHasItsOwnSession(t *testing.T) {
	h, b := newHub(t), newBroker(t, "")
	for _, name := range []string{"a", "b"} {
		h.start(name, h.bridge(b, "tasmota", tasmota), h.bridge(b, "zigbee", zigbee))
	}
	h.awaitSessions("hub:tasmota:a", "hub:zigbee:a", "hub:tasmota:b", "hub:zigbee:b")
	b.publish("tele/plug/SENSOR", numbers(0, 20)...)
	b.publish("zigbee2mqtt/lamp", numbers(0, 20)...)
	h.expect(slices.Concat(messagesOf("plug", 0, 20), messagesOf("lamp", 0, 20))...)
	if b.resume(legacyClientID) {
		t.Error("a new hub has used the client ID of earlier releases")
	}
}

func TestBridgesWithOneSubscriptionPassMessagesToEachOther(t *testing.T) {
	h, b := newHub(t), newBroker(t, "")
	all := func(o *Options) { o.Filter = "#" }
	h.start("a", h.bridge(b, "tasmota", tasmota, all), h.bridge(b, "zigbee", zigbee, all)).await(Connected)
	b.publish("tele/plug/SENSOR", numbers(0, 10)...)
	h.expect(messagesOf("plug", 0, 10)...)
}

func TestTwoBridgesCannotShareAClientID(t *testing.T) {
	var bridges []*Bridge
	for _, name := range []string{"one", "two"} {
		o := options()
		o.Name, o.ClientID = name, "same"
		b, err := New(o)
		if err != nil {
			t.Fatal(err)
		}
		bridges = append(bridges, b)
	}
	if _, err := NewManager(ManagerOptions{}, bridges...); err == nil || !strings.Contains(err.Error(), "bridges one and two") {
		t.Errorf("the error is %v", err)
	}
}

func TestAChangedBridgeLeavesNothingBehind(t *testing.T) {
	for name, c := range map[string]struct {
		before, after func(*Options)
		session, gone string
	}{
		"template":            {func(*Options) {}, func(o *Options) { o.Template = "tele/{deviceId}/{kind}" }, "hub:x:a", ""},
		"template with 3.1.1": {with311, func(o *Options) { o.Protocol, o.Template = MQTT311, "tele/{deviceId}/#" }, "hub:x", ""},
		"group":               {withClientID("mine"), func(o *Options) { o.ClientID, o.Group = "mine", "other" }, "mine", ""},
		"address and group":   {func(o *Options) { o.Broker = strings.Replace(o.Broker, "127.0.0.1", "localhost", 1) }, func(o *Options) { o.Group = "other" }, "hub:x:a", ""},
		"name":                {func(*Options) {}, func(o *Options) { o.Name = "y" }, "hub:y:a", "hub:x:a"},
		"client ID":           {withClientID("mine"), func(*Options) {}, "hub:x:a", "mine"},
		"protocol to 3.1.1":   {func(*Options) {}, with311, "hub:x", "hub:x:a"},
		"protocol to 5":       {with311, func(*Options) {}, "hub:x:a", "hub:x"},
	} {
		t.Run(name, func(t *testing.T) {
			h, b := newSessionTest(t)
			h.start("a", h.bridge(b, "x", tasmota, c.before)).await(Connected).stop()
			b.publish("tele/plug/SENSOR", numbers(0, 5)...)
			h.start("a", h.bridge(b, "x", tasmota, c.after))
			h.expect(messagesOf("plug", 0, 5)...)
			h.awaitSessions(c.session)
			b.publish("tele/plug/SENSOR", numbers(5, 10)...)
			h.expect(messagesOf("plug", 5, 10)...)
			if c.gone != "" && b.resume(c.gone) {
				t.Errorf("the broker still has the session %s", c.gone)
			}
		})
	}
}

func TestTheMessagesOfARemovedBridgeBecomeDeadLetters(t *testing.T) {
	h, b := newSessionTest(t)
	h.start("a", h.bridge(b, "tasmota", tasmota), h.bridge(b, "zigbee", zigbee)).await(Connected).stop()
	b.publish("zigbee2mqtt/lamp", "1")
	h.start("a", h.bridge(b, "tasmota", tasmota))
	h.awaitSessions("hub:tasmota:a")
	if letters := h.awaitLetters(1); letters[0].Topic != "zigbee2mqtt/lamp" || b.resume("hub:zigbee:a") {
		t.Errorf("the session remains, or its message is lost: %+v", letters)
	}
}

func TestTheSessionOfEarlierReleasesIsDrainedAndEnded(t *testing.T) {
	h, b := newSessionTest(t)
	b.resume(legacyClientID, "$share/gemello/tele/+/SENSOR", "$share/gemello/zigbee2mqtt/+", "$share/gemello/forgotten/+")
	b.publish("tele/plug/SENSOR", numbers(0, 100)...)
	b.publish("zigbee2mqtt/lamp", numbers(0, 100)...)
	h.upgraded = true
	small := func(o *Options) { o.MaxInflight = 8 }
	h.start("a", h.bridge(b, "tasmota", tasmota, small), h.bridge(b, "zigbee", zigbee, small))
	h.awaitSessions("hub:tasmota:a", "hub:zigbee:a")
	h.expect(slices.Concat(messagesOf("plug", 0, 100), messagesOf("lamp", 0, 100))...)
	if b.resume(legacyClientID) {
		t.Error("the broker still has the old session")
	}
}

func TestTheOldSessionEndsEvenIfAnUnknownSubscriptionStaysBusy(t *testing.T) {
	h, b := newSessionTest(t)
	b.resume(legacyClientID, "$share/gemello/forgotten/+")
	b.publish("forgotten/plug", "1") // on a busy machine, the session can end before the first tick
	h.upgraded = true
	n := h.start("a", h.bridge(b, "x", tasmota)).await(Connected)
	tick := time.NewTicker(2 * emptyPoll)
	defer tick.Stop()
	eventually(t, "the old session has ended", func() bool {
		<-tick.C
		b.publish("forgotten/plug", "1")
		return !strings.Contains(string(n.Ledger()), string(stateEnding))
	})
	if letters := h.awaitLetters(1); letters[0].Topic != "forgotten/plug" || b.resume(legacyClientID) {
		t.Errorf("the session remains, or its messages are lost: %+v", letters)
	}
}

func TestAnInheritedSessionDeliversNothingTwice(t *testing.T) {
	h, b := newSessionTest(t)
	b.resume("mine", "$share/gemello/+/+/SENSOR")
	b.publish("tele/plug/SENSOR", "queued")
	h.upgraded = true
	h.start("a", h.bridge(b, "x", tasmota, withClientID("mine"))).await(Connected)
	h.expect("plug queued")
	b.publish("tele/plug/SENSOR", numbers(0, 5)...)
	h.expect(messagesOf("plug", 0, 5)...)
	if b.resume(legacyClientID) {
		t.Error("a bridge with its own client ID has used the default one")
	}
}

func TestAnotherNodeEndsTheSessionOfAMissingNode(t *testing.T) {
	h, b := newSessionTest(t)
	h.start("a", h.bridge(b, "x", tasmota))
	gone := h.start("b", h.bridge(b, "x", tasmota), h.bridge(b, "only-on-b", zigbee)).await(Connected)
	h.awaitSessions("hub:x:a", "hub:x:b", "hub:only-on-b:b")
	gone.crash()
	b.publish("tele/plug/SENSOR", numbers(0, 20)...)
	b.publish("zigbee2mqtt/lamp", "1")
	gone.stop()
	h.awaitSessions("hub:x:a", "hub:only-on-b:b")
	h.expect(messagesOf("plug", 0, 20)...)
	if b.resume("hub:x:b") {
		t.Error("the broker still has the session of the missing node")
	}
	h.start("b", h.bridge(b, "only-on-b", zigbee))
	h.expect("lamp 1")
}

func TestTheLastLeavingNodeKeepsItsSubscription(t *testing.T) {
	h, b := newSessionTest(t)
	first, last := h.start("a", h.bridge(b, "x", tasmota)), h.start("b", h.bridge(b, "x", tasmota))
	h.awaitSessions("hub:x:a", "hub:x:b")
	h.with(func() { h.leaving["a"] = true })
	first.await(Standby)
	h.with(func() { h.leaving["b"] = true })
	last.await(Standby)
	h.awaitSessions("hub:x:b")
	first.stop()
	last.stop()
	b.publish("tele/plug/SENSOR", numbers(0, 10)...)
	h.start("c", h.bridge(b, "x", tasmota))
	h.expect(messagesOf("plug", 0, 10)...)
}

func TestABridgeWithoutItsOwnSessionRunsOnOneNodeAtATime(t *testing.T) {
	for name, changes := range map[string][2][]func(*Options){
		"MQTT 3.1.1":                   {{with311}, {with311}},
		"MQTT 3.1.1 with explicit IDs": {{with311, withClientID("a")}, {with311, withClientID("b")}},
		"one explicit ID":              {{withClientID("mine")}, {withClientID("mine")}},
	} {
		t.Run(name, func(t *testing.T) {
			h, b := newSessionTest(t)
			active := h.start("a", h.bridge(b, "x", tasmota, changes[0]...)).await(Connected)
			standby := h.start("b", h.bridge(b, "x", tasmota, changes[1]...)).await(Standby)
			if s := standby.manager.Status()[0]; s.ActiveNode != "a" {
				t.Errorf("the status on standby is %+v", s)
			}
			b.publish("tele/plug/SENSOR", numbers(0, 5)...)
			h.expect(messagesOf("plug", 0, 5)...)

			active.crash()
			b.publish("tele/plug/SENSOR", numbers(5, 10)...)
			active.stop()
			standby.await(Connected)
			h.expect(messagesOf("plug", 5, 10)...)

			active = h.start("a", h.bridge(b, "x", tasmota, changes[0]...)).await(Standby)
			h.with(func() { h.leaving["b"] = true })
			active.await(Connected)
		})
	}
}

func TestRetainedMessagesAreNotImportedAgain(t *testing.T) {
	forEachProtocol(t, func(t *testing.T, protocol func(*Options)) {
		h, b := newHub(t), newBroker(t, "")
		b.send(&paho.Publish{Topic: "tele/plug/SENSOR", QoS: 1, Retain: true, Payload: []byte("old")})
		h.start("a", h.bridge(b, "x", tasmota, protocol)).await(Connected)
		b.send(&paho.Publish{Topic: "tele/plug/SENSOR", QoS: 1, Retain: true, Payload: []byte("new")})
		h.expect("plug new")
	})
}

func TestAHugeMessageOverMQTT311IsOneDeadLetter(t *testing.T) {
	h, b := newHub(t), newBroker(t, "")
	n := h.start("a", h.bridge(b, "x", tasmota, with311)).await(Connected)
	b.publish("tele/plug/SENSOR", strings.Repeat("x", 4<<20), "next")
	h.expect("plug next")
	if letters := h.awaitLetters(1); len(letters) != 1 || letters[0].Reason != ReasonTooLarge || len(letters[0].Body) > n.bridges[0].maxPacket() {
		t.Errorf("%d dead letters, the first with the reason %s and %d bytes", len(letters), letters[0].Reason, len(letters[0].Body))
	}
}

func TestABrokerWithoutMQTT5IsNamedWithTheRemedy(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	defer serving.Wait()
	defer listener.Close()
	serving.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			_, _ = conn.Write([]byte{0x20, 2, 0, 1}) // CONNACK of MQTT 3.1.1: unacceptable protocol version
			_, _ = io.Copy(io.Discard, conn)
			conn.Close()
		}
	})
	o := options()
	o.Broker = "mqtt://" + listener.Addr().String()
	if s := newHub(t).start("a", o).await(Disconnected).manager.Status()[0]; !strings.Contains(s.Cause, use311) {
		t.Errorf("the cause is %q", s.Cause)
	}
}

func TestTwoNamesNeverShareADevice(t *testing.T) {
	h, b := newHub(t), newBroker(t, "")
	mapping := func(ids map[string]string) Options {
		return h.bridge(b, "x", "z/{deviceId...}", func(o *Options) { o.ReplaceInvalid, o.DeviceIDs = "_", ids })
	}
	n := h.start("a", mapping(nil)).await(Connected)
	b.publish("z/Living room/lamp", "1")
	h.expect("Living_room_lamp 1")
	n.stop()

	n = h.start("a", mapping(nil)).await(Connected)
	b.publish("z/Living room lamp", "2")
	b.publish("z/Living_room_lamp", "3")
	for _, letter := range h.awaitLetters(2) {
		if letter.Reason != ReasonNameCollision || !strings.Contains(letter.Err.Error(), `and "Living room/lamp" both map to Living_room_lamp`) {
			t.Errorf("dead letter with the reason %s: %v", letter.Reason, letter.Err)
		}
	}
	if s := n.manager.Status()[0]; s.Rejected != 2 || !strings.HasPrefix(s.LastRejection, "name_collision: ") {
		t.Errorf("the status is %+v", s)
	}
	n.stop()

	h.start("a", mapping(map[string]string{"Living room/lamp": "lamp"})).await(Connected)
	b.publish("z/Living room/lamp", "4")
	b.publish("z/Living room lamp", "5")
	h.expect("lamp 4", "Living_room_lamp 5")
}
