package node

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// The gateway milan-1 has the sensors "Hall way" in Milan and "vault" in Rome.
func TestALimitedOperatorReachesOnlyTheGroupsSensors(t *testing.T) {
	r := newSiteRig(t)
	admin := func(status int, method, path, body, text string) {
		t.Helper()
		if got, answer := r.Admin(method, path, body); got != status || !strings.Contains(answer, text) {
			t.Fatalf("%s %s: %d %s\nwant %d with %q", method, path, got, answer, status, text)
		}
	}
	assign := func(name, id string) {
		r.Must("POST", "/mqtt/sensors/zigbee/assignments", `{"name":"`+name+`","deviceId":"`+id+`"}`)
	}
	const rule, command = `{"via":"milan-1","template":"z/{deviceId}"}`, `{"body":"1","mqttTopic":"z/vault/set"}`
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.site = 'milan'","publish":["z/#"],"subscribe":["z/#"]}`)
	r.Must("PUT", "/types/lamp", `{"name":"lamp","devices":"*","fields":[{"name":"level","type":"integer","write":"topic.z/{{deviceId}}/set"}]}`)
	r.want(403, "PUT /mqtt/sensors/zigbee "+rule)
	admin(200, "PUT", "/mqtt/sensors/zigbee", rule, "may create none")
	admin(200, "PUT", "/mqtt/sensors/zz", rule, "the rule zigbee comes first")
	admin(200, "PUT", "/mqtt/sensors/zigbee", rule, "takes topics of the rule zz")
	r.Must("DELETE", "/mqtt/sensors/zz", "")
	admin(404, "GET", "/mqtt/sensors/zz", "", "does not exist")
	assign("Hall way", "milan-2")
	r.Device("milan-3")
	r.move("milan-3", "milan")
	gateway, other := r.plug("milan-1"), r.plug("milan-3")
	gateway.Subscribe(1, "z/+/set")
	other.Subscribe(1, "z/+/set", "milan-3/end")
	app := r.app(r.secret, "app", "#")

	// The group has all sensors of the gateway.
	publishAll(gateway, false, "z/Hall way=1")
	r.wantMessages(app, "z/Hall way=1")
	r.want(201, `POST /devices/milan-1/commands {"body":"2","mqttTopic":"z/all/set"}`)
	r.wantMessages(gateway, "z/all/set=2")
	r.want(400, "POST /devices/milan-2/commands "+command, "without a direct connection")

	// The gateway is shared with Rome.
	assign("vault", "rome-1")
	r.want(200, "GET /sensors", `["milan-2"]`)
	admin(200, "GET", "/sensors", "", `["milan-2","rome-1"]`)
	r.Must("POST", "/devices/rome-1/fields", `{"level":3}`)
	r.wantMessages(gateway, "z/vault/set=3")
	for _, request := range []string{
		"POST /devices/milan-1/commands " + command, "GET /devices/milan-1/commands", "DELETE /devices/milan-1/commands",
		`POST /twins/milan-1/methods {"methodName":"m","mqttTopic":"z/vault/set","mqttResponseTopic":"z/vault"}`,
		`POST /devices/milan-1/fields {"level":1}`, `POST /mqtt/publish {"topic":"z/vault/set","body":"1"}`,
		"DELETE /devices/milan-1", "PUT /devices/cellar {}",
	} {
		r.want(403, request, "!rome")
	}
	r.want(200, `PUT /jobs/send {"type":"scheduleCloudToDeviceMessage","queryCondition":"deviceId != 'milan-3'","cloudToDeviceMessage":`+command+`}`)
	r.await("GET /jobs/send", `"failedCount":2`)
	publishAll(gateway, true, "z/vault=4")
	publishAll(r.plug("rome-1"), false, "rome-1/x=0") // a sensor may also have a connection of its own
	admin(201, "POST", "/devices/rome-1/commands", `{"body":"x"}`, "")
	other.Send(wiretest.PublishPacket(0, "milan-3/end", 0, "5"))
	r.wantMessages(app, "milan-3/end=5")
	r.wantMessages(other, "milan-3/end=5") // and none of the gateway's messages before
	for _, path := range []string{"/devices/milan-1/events", "/topics/gemello.device-log/records?from=start", "/mqtt/topics?retained=true"} {
		hubtest.Eventually(t, "the vault in "+path, func() bool { return strings.Contains(r.Must("GET", path, ""), "vault") })
		r.want(200, "GET "+path, "!vault")
	}
	r.want(200, "GET /devices/milan-1/sensors", "!zigbee")
	r.want(200, "GET /devices/milan-2/sensors", `"via":"milan-1"`)

	// The group has only the sensor.
	r.move("milan-1", "rome")
	r.want(200, "GET /devices/milan-2/sensors", "Hall way", "!milan-1")
	r.want(200, `POST /devices/milan-2/fields {"level":6}`, "!milan-1")
	r.wantMessages(gateway, "z/Hall way/set=6")
	for _, name := range []string{"vault/x", "+", "#"} {
		assign(name, "milan-2")
		r.want(400, `POST /devices/milan-2/fields {"level":7}`, "cannot be a level")
	}

	// A new device with the gateway's ID gets no writes.
	r.Must("DELETE", "/devices/milan-1", "")
	r.Device("milan-1")
	r.want(200, "GET /devices/milan-2/sensors", "!name")
}

func TestMistakesInASensorRuleAreNamed(t *testing.T) {
	r := newSiteRig(t)
	want := func(method, body, text string) {
		t.Helper()
		if answer := r.Must(method, "/mqtt/sensors/zigbee", body); !strings.Contains(answer, text) {
			t.Fatalf("%s %s: %s\nwant %q", method, body, answer, text)
		}
	}
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.site = 'milan'","publish":["z/#"]}`)
	gateway := r.plug("milan-1")
	publishAll(gateway, false, "z/cellar=1")
	hubtest.Eventually(t, "the connection", func() bool { return strings.Contains(r.Must("GET", "/devices/milan-1", ""), `"Connected"`) })
	want("PUT", `{"via":"milan-1","create":5,"template":"typo/{deviceId}"}`, `"created","effects"`) // without warnings
	publishAll(gateway, false, "z/cellar=2")
	want("GET", "", `[\"z/cellar\"]; check --template`)

	const rule = `{"via":"milan-1","create":5,"template":"z/{deviceId}"`
	want("PUT", rule+`}`, "updated")
	publishAll(gateway, false, "z/cellar=3", "z/floor/hall=4")
	want("GET", "", `"created":1,"outcomes"`) // without problems
	want("GET", "", `"names":["z/floor/hall"]`)
	want("PUT", rule+`,"prefix":"z-"}`, "such as cellar, keep their IDs")
	want("PUT", rule+`,"prefix":"z-","tags":{"floor":1}}`, "keep their tags")
	want("PUT", rule+`,"prefix":"z-","tags":{"floor":1}}`, `{"result":"unchanged","effects":`) // without warnings
	r.Must("PUT", "/devices/edge", `{"capabilities":{"iotEdge":true}}`)
	want("PUT", `{"via":"edge","template":"z/{deviceId}"}`, "through an edge gateway")
}
