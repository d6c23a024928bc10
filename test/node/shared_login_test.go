package node

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/pubsub/loginapi"
	"github.com/gemello/gemello/features/pubsub/rightsapi"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

// importedLogin is the body that imports the user mqtt-user with the password "password".
const importedLogin = `{"passwordFile":"mqtt-user:$argon2id$v=19$m=256,t=2,p=1$c29tZXNhbHQ$nf65EOgLrQMR/uIPnA4rEsF5h7TKyQwu9U1bMCHGi/4\n"}`

func sharedHello(clientID string) wiretest.Hello {
	return wiretest.Hello{ID: clientID, User: "mqtt-user", Password: "password"}
}

// admitted waits for the broker, and fails if a client is refused for good.
func (n brokerNode) admitted(h wiretest.Hello) (f *wiretest.Frames) {
	n.T.Helper()
	const unavailable = 3
	hubtest.Eventually(n.T, "a connection of "+h.ID, func() bool {
		var err error
		f, err = n.Dial(h) // a login's client is told to try again by a closed connection
		if err != nil {
			return false
		}

		conn := f.Conn
		n.T.Cleanup(func() { conn.Close() })
		return f.Code != unavailable
	})
	if f.Code != 0 {
		n.T.Fatalf("%s: CONNACK %d", h.ID, f.Code)
	}
	return f
}

func (n brokerNode) wantRefused(h wiretest.Hello) {
	n.T.Helper()
	if code := n.Answered(h).Code; code < 4 {
		n.T.Errorf("%s as %q with %q: CONNACK %d", h.ID, h.User, h.Password, code)
	}
}

// wantTelemetry waits until the joined bodies of each device's messages are exactly those of want.
func (n brokerNode) wantTelemetry(want map[string]string) {
	n.T.Helper()
	hubtest.Eventually(n.T, fmt.Sprint("the telemetry ", want), func() bool {
		got := map[string]string{}
		for _, r := range n.Records("gemello.events") {
			if r.Headers["iothub-message-source"] == "Telemetry" {
				got[r.Key] += strings.Trim(string(r.Value), `"`)
			}
		}
		return maps.Equal(got, want)
	})
}

func TestASharedLoginIsAGatewayOnEveryNode(t *testing.T) {
	slowInParallel(t)
	_, server := logtest.Start(t, logtest.Options{Remote: true})
	start := func(name string) brokerNode {
		c := brokerConfig(t, server.Addr())
		c.Node.Name, c.Cluster.Listen = name, "127.0.0.1:0"
		return startBrokerNode(t, c)
	}
	a, b, c := start("a"), start("b"), start("c")

	a.Must("POST", "/mqtt/logins", importedLogin)
	a.Must("PUT", "/mqtt/sensors/plugs", `{"via":"login/mqtt-user","template":"tele/{deviceId}/+","create":5}`)
	a.Must("PUT", "/types/plug", `{"name":"plug","devices":"*","fields":[{"name":"relay","type":"text","write":"topic.cmnd/{{deviceId}}/POWER"}]}`)
	b.Must("GET", "/mqtt/sensors", "") // reads the rule

	hello := sharedHello("plug")
	hello.Will, hello.WillBody = "tele/p/LWT", "Offline"
	plug := b.admitted(hello)
	plug.Subscribe(1, "cmnd/p/#")

	sleeping := sharedHello("app")
	sleeping.Persist = true
	app := c.admitted(sleeping)
	app.Subscribe(1, "tele/#", "other")
	app.Leave()

	publishAll(plug, false, "tele/p/SENSOR=1", "other=2", "devices/p/messages/events/=3")
	hubtest.Eventually(t, "a write", func() bool {
		status, _ := c.Admin("POST", "/devices/p/fields", `{"relay":"ON"}`)
		return status == 200
	})
	b.wantMessages(plug, "cmnd/p/POWER=ON")

	app = a.admitted(sleeping)
	a.wantMessages(app, "tele/p/SENSOR=1", "other=2")

	// A takeover on another node publishes the will before the new connection's messages.
	c.Must("GET", "/mqtt/sensors", "")
	next := c.admitted(sharedHello("plug"))
	plug.Ended()
	a.wantTelemetry(map[string]string{"p": "1Offline"})
	publishAll(next, false, "tele/p/LWT=Online")

	a.wantMessages(app, "tele/p/LWT=Offline", "tele/p/LWT=Online")
	a.wantTelemetry(map[string]string{"p": "1OfflineOnline"})

	// Neither the new hash nor another import of the file disconnects anybody.
	hubtest.Eventually(t, "the new hash", func() bool {
		return wiretest.AnswerOf[loginapi.List](b.Node, "GET", "/mqtt/logins", "").Logins[0].Password == "set"
	})
	if answer := b.Must("POST", "/mqtt/logins", importedLogin); !strings.Contains(answer, "unchanged") {
		t.Errorf("the second import gives %s", answer)
	}
	next.Ping()

	b.Must("PUT", "/mqtt/logins/mqtt-user", `{"password":"another"}`)
	next.Ended()
	app.Ended()
	c.wantRefused(sharedHello("plug"))
	next = c.admitted(wiretest.Hello{ID: "plug", User: "mqtt-user", Password: "another"})

	a.Must("DELETE", "/mqtt/logins/mqtt-user", "")
	next.Ended()
	if answer := a.Must("GET", "/mqtt/sensors/plugs", ""); !strings.Contains(answer, "was deleted") || strings.Contains(answer, "assignments") {
		t.Errorf("the rule of a deleted login is %s", answer)
	}
}

func TestASharedLoginHasOnlyItsOwnRights(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("POST", "/mqtt/logins", importedLogin)
	n.Must("PUT", "/mqtt/sensors/all", `{"via":"login/*","template":"tele/{deviceId}","create":5}`)

	// A device of the login's name signs in with its key, and the login cannot speak for it.
	n.Device("mqtt-user")
	key := n.Keys.Primary.Reveal()
	publishAll(n.admitted(wiretest.Hello{ID: "x", User: "mqtt-user", Password: key}), false, "mqtt-user/x=own")

	longID := strings.Repeat("é", 5000)
	client, twin := n.admitted(sharedHello(longID+"1")), n.admitted(sharedHello(longID+"2"))
	refused := twin.Subscribe(1, "devices/mqtt-user/messages/devicebound/#", "$iothub/twin/res/#", "$iothub/methods/POST/#")
	if slices.ContainsFunc(refused, func(code byte) bool { return code < 0x80 }) {
		t.Errorf("Azure's filters got the codes %v", refused)
	}
	twin.Subscribe(1, "#")
	publishAll(client, false, "$iothub/twin/GET/?$rid=1=", "devices/mqtt-user/messages/events/=forged", "tele/mqtt-user=forged", "tele/a=1")
	n.wantMessages(twin, "tele/mqtt-user=forged", "tele/a=1")

	n.Must("POST", "/mqtt/rules", `{"login":"mqtt-user","publish":["own"],"subscribe":["#"]}`)
	publishAll(client, false, "other=2", "own=2", "tele/b=3")
	n.wantMessages(twin, "own=2", "tele/b=3")

	// Without its rule, the open connection may publish only what the sensor rule matches.
	rule := wiretest.AnswerOf[rightsapi.List](n.Node, "GET", "/mqtt/rules", "").Rules[0]
	n.Must("DELETE", "/mqtt/rules/"+rule.ID, "")
	publishAll(client, false, "own=4", "tele/b=4")
	n.Must("POST", "/mqtt/rules", `{"login":"mqtt-user","subscribe":["+"]}`)
	n.Must("POST", "/mqtt/rules", `{"login":"mqtt-user","publish":["end"]}`)
	publishAll(client, false, "end=5")
	n.wantMessages(twin, "end=5")
	n.wantTelemetry(map[string]string{"mqtt-user": "own", "a": "1", "b": "34"})

	n.wantRefused(wiretest.Hello{ID: "x", User: "mqtt-user", Password: "wrong"})
	n.wantRefused(wiretest.Hello{ID: "x", User: "mqtt-user", Password: wiretest.None})
}

func TestAnonymousClientsComeOnlyFromNamedNetworks(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	anonymous := wiretest.Hello{User: wiretest.None, Password: wiretest.None}
	n.wantRefused(anonymous)

	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":["192.0.2.0/24"]}`)
	n.wantRefused(anonymous)

	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":["127.0.0.0/8"],"allTopics":true}`)
	first, second := n.admitted(anonymous), n.admitted(anonymous)
	second.Subscribe(1, "t")
	publishAll(first, false, "t=1")
	n.wantMessages(second, "t=1")

	n.wantRefused(wiretest.Hello{User: wiretest.None, Password: wiretest.None, Socket: "/mqtt"})
	n.wantRefused(wiretest.Hello{User: "lan", Password: wiretest.None})
	if status, answer := n.Admin("PUT", "/mqtt/logins/other", `{"anonymous":["127.0.0.0/8"]}`); status != 409 {
		t.Errorf("a second login for the network: %d %s", status, answer)
	}

	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":[],"password":"secret"}`)
	first.Ended()
	n.wantRefused(anonymous)
}

func TestASharedLoginOutlastsARestore(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("PUT", "/mqtt/logins/mqtt-user", `{"password":"password","allTopics":true}`)
	n.Must("PUT", "/mqtt/logins/closed", `{"password":"password"}`)
	n.Must("PUT", "/mqtt/sensors/plugs", `{"via":"login/mqtt-user","template":"tele/{deviceId}","create":1}`)
	publishAll(n.admitted(sharedHello("plug")), true, "tele/p=1")
	saved := []byte(n.Must("GET", "/backup", ""))
	n.Stop()

	log, server := logtest.Start(t, logtest.Options{Remote: true})
	restore(t, saved, log, 3)
	c := brokerConfig(t, server.Addr())
	c.Log.Partitions = 3
	n = startBrokerNode(t, c)

	plug := n.admitted(sharedHello("plug"))
	plug.Subscribe(1, "tele/#")
	n.wantMessages(plug, "tele/p=1")
	publishAll(plug, false, "tele/p=2")
	n.wantTelemetry(map[string]string{"p": "2"})
	if closed := wiretest.AnswerOf[loginapi.List](n.Node, "GET", "/mqtt/logins", "").Logins[0]; !closed.IsNothing() {
		t.Errorf("the restored login is %+v", closed)
	}
}
