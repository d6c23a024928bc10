package node

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestAnUnknownUserNameIsAnonymousOnANamedNetwork(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("POST", "/mqtt/logins", importedLogin)
	n.Must("POST", "/users", `{"name":"ann","role":"viewer"}`)
	n.Device("lamp")
	tasmota := wiretest.Hello{ID: "plug", User: "DVES_USER", Password: "DVES_PASS"}

	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":["192.0.2.0/24"]}`)
	n.wantRefused(tasmota)
	n.wantRefused(wiretest.Hello{ID: "nameless", User: wiretest.None, Password: wiretest.None})
	hubtest.Eventually(t, "the advice for a client without a name", func() bool {
		return strings.Contains(n.Must("GET", "/refusals", ""), "--anonymous")
	})

	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":["127.0.0.0/8"],"allTopics":true}`)
	plug, shelly := n.admitted(tasmota), n.admitted(wiretest.Hello{ID: "shelly", User: "My Shelly", Password: wiretest.None})
	shelly.Subscribe(1, "t")
	publishAll(plug, false, "t=1")
	n.wantMessages(shelly, "t=1")

	n.wantRefused(wiretest.Hello{ID: "x", User: "mistyped", Password: strings.Repeat("A", 43) + "="}) // a device's key
	for _, name := range []string{"mqtt-user", "ann", "lamp", "host/x/"} {
		n.wantRefused(wiretest.Hello{ID: "x", User: name, Password: "wrong"})
	}
	tasmota.Socket = "/mqtt"
	n.wantRefused(tasmota)
}

func TestASensorRuleOfALoginReservesItsFirstLevel(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("POST", "/mqtt/logins", importedLogin)
	n.Device("zigbee2mqtt")
	n.Device("gateway")
	rights := func() string { return n.Must("GET", "/mqtt/rights?device=zigbee2mqtt&topic=zigbee2mqtt/lock/set", "") }

	n.Must("PUT", "/mqtt/sensors/own", `{"via":"gateway","template":"zigbee2mqtt/{deviceId}"}`)
	if got := rights(); strings.Contains(got, `"allowed":false`) {
		t.Errorf("with the rule of a device, the rights are %s", got)
	}

	n.Must("PUT", "/mqtt/sensors/shared", `{"via":"login/*","template":"zigbee2mqtt/{deviceId}"}`)
	if got := rights(); strings.Contains(got, `"allowed":true`) || !strings.Contains(got, "sensor rule shared") {
		t.Errorf("with the rule of a login, the rights are %s", got)
	}
}

func TestTheAuditTrailSaysWhatALoginAdmits(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("PUT", "/mqtt/logins/lan", `{"password":"hunter2"}`)
	n.Must("PUT", "/mqtt/logins/lan", `{"anonymous":["10.0.0.0/8","192.0.2.0/24"]}`)
	n.Must("POST", "/mqtt/logins", importedLogin)

	var trail string
	for _, want := range []string{`lan password=changed"`, `lan anonymous=10.0.0.0/8,192.0.2.0/24"`, `mqtt-user password=changed"`} {
		hubtest.Eventually(t, want, func() bool {
			trail = n.Must("GET", "/audit", "")
			return strings.Contains(trail, want)
		})
	}
	if strings.Contains(trail, "hunter2") || strings.Contains(trail, "argon2") {
		t.Errorf("the trail has a secret: %s", trail)
	}
}

func TestAQueueOfALoginFollowsTheRuleForItsClientID(t *testing.T) {
	slowInParallel(t)
	n := startBrokerNode(t, brokerConfig(t))
	n.Must("POST", "/mqtt/logins", importedLogin)
	n.Must("POST", "/mqtt/rules", `{"login":"mqtt-user","publish":["to/#"],"subscribe":["to/{clientId}"]}`)

	sleeping := sharedHello("a")
	sleeping.Persist = true
	a := n.admitted(sleeping)
	a.Subscribe(1, "to/+")
	a.Leave()

	publishAll(n.admitted(sharedHello("b")), false, "to/b=1", "to/a=2")
	n.wantMessages(n.admitted(sleeping), "to/a=2")
}
