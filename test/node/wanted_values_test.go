package node

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/hub/hubtest"
)

const convertingType = `{"name":"cooler","devices":"*","fields":[
	{"name":"power","type":"boolean","write":"topic.z/{{deviceId}}/set"},
	{"name":"level","type":"integer","write":"topic.z/{{deviceId}}/set","payload":"level {{value}}"},
	{"name":"label","type":"text","write":"topic.z/{{deviceId}}/label"},
	{"name":"target","type":"number","write":"desired.target"},
	{"name":"defrost","type":"boolean","write":"method.defrost"}],
	"drivers":[{"select":{"target":"(target - 32) / 1.8"},"write":{"target":"target * 1.8 + 32","power":"CASE WHEN power THEN 'ON' ELSE 'OFF' END"}}]}`

func newCoolerRig(t *testing.T) siteRig {
	r := newSiteRig(t)
	r.Must("POST", "/mqtt/rules", `{"devices":"tags.site = 'milan'","publish":["z/#"],"subscribe":["z/#"]}`)
	hubtest.Eventually(t, "the gate of write expressions", func() bool {
		status, _ := r.Admin("PUT", "/types/cooler", convertingType)
		return status == 201
	})
	return r
}

func TestAnOfflineDevicesValuesAreConvertedShownAndWithdrawn(t *testing.T) {
	r := newCoolerRig(t)
	const latest = "GET /devices/milan-1/latest"
	r.Must("PATCH", "/twins/milan-1", `{"properties":{"desired":{"target":50}}}`)
	r.want(200, `POST /devices/milan-1/fields {"target":20,"power":false,"level":1}`, `"sent":"68"`, `"sent":"OFF"`, `"queued":true`)
	r.want(200, `POST /devices/milan-1/fields {"target":21,"power":"on","level":2}`)
	r.want(200, "GET /twins/milan-1", `"target":69.8,`)
	r.want(200, latest, `"wanted":{"value":21,"by":"a-operator"`, `"wanted":{"value":true,`, `"state":"queued"`, `!"value":false`)
	r.want(404, `POST /devices/milan-1/fields {"defrost":true}`)
	r.want(409, "DELETE /devices/milan-1/fields/defrost", "no value of defrost is waiting")

	r.Must("POST", "/devices/rome-1/fields", `{"power":true}`)
	r.want(404, "DELETE /devices/rome-1/fields/power")
	wantTexts(t, r.Must("GET", "/devices/rome-1/latest", ""), `"state":"queued"`)

	r.want(200, "DELETE /devices/milan-1/fields/target", `"value":21`, "which is 50 in the device's own unit", "!may have applied it")
	r.want(200, "GET /twins/milan-1", `"target":50`)
	r.want(200, "DELETE /devices/milan-1/fields/power", "!warnings")
	r.want(200, latest, `!"value":21`, `!"value":true`, `"wanted":{"value":2,`)
	wantTexts(t, r.Must("GET", "/audit?device=milan-1", ""),
		`{"action":"set","fields":{"target":21}}`, `{"action":"withdraw","fields":{"power":true}}`, `{"action":"set","fields":{"defrost":true}},"outcome":"refused"`)

	plug := r.plug("milan-1")
	plug.Subscribe(0, "z/+/set")
	r.wantMessages(plug, "z/milan-1/set=level 2")
	r.await(latest, `"state":"sent"`)
	r.want(409, "DELETE /devices/milan-1/fields/level", "too late")
	publishAll(plug, false, `z/milan-1={"level":2}`, `z/milan-1={"level":3}`)
	r.await(latest, `{"name":"level","value":3,`, "!wanted")
	r.want(200, `POST /devices/milan-1/fields {"target":5}`, "never reported a property")
	r.want(200, "DELETE /devices/milan-1/fields/target", "may have applied it")
}

func TestARenamedFieldsQueuedValueIsNotPassedOverInSilence(t *testing.T) {
	r := newCoolerRig(t)
	const kind = `{"devices":"deviceId = 'milan-1'","priority":9,"fields":[{"name":"%s","type":"integer","write":"topic.z/{{deviceId}}/set"}]}`
	r.Must("PUT", "/types/plug", fmt.Sprintf(kind, "power"))
	r.Must("POST", "/devices/milan-1/fields", `{"power":1}`)
	wantTexts(t, r.Must("PUT", "/types/plug", fmt.Sprintf(kind, "relay")), "the type changes how power is written")
	r.want(409, "DELETE /devices/milan-1/fields/relay", "other messages are still queued", "!too late")
}

func TestASensorsValueIsWithdrawnFromItsGatewaysQueue(t *testing.T) {
	r := newCoolerRig(t)
	const latest = "GET /devices/milan-2/latest"
	r.Must("PUT", "/mqtt/sensors/zigbee", `{"via":"milan-1","template":"z/{deviceId}"}`)
	r.Must("POST", "/mqtt/sensors/zigbee/assignments", `{"name":"hall","deviceId":"milan-2"}`)
	r.Must("POST", "/mqtt/sensors/zigbee/assignments", `{"name":"vault","deviceId":"rome-1"}`)
	r.Must("POST", "/devices/milan-1/fields", `{"level":9}`)
	r.want(403, "DELETE /devices/milan-1/fields/level") // the gateway is shared with Rome
	r.Must("DELETE", "/devices/milan-1/commands", "")
	r.want(200, "GET /devices/milan-1/latest", `"state":"failed"`, "removed from the queue")

	r.want(200, `POST /devices/milan-2/fields {"power":false}`)
	r.want(200, `POST /devices/milan-2/fields {"power":true}`)
	r.Must("POST", "/devices/rome-1/fields", `{"power":false}`)
	r.want(200, latest, `"wanted":{"value":true,`, `"state":"queued"`, "!milan-1")
	r.want(200, "GET /devices/milan-1/latest", `!"queued"`)
	r.want(200, "DELETE /devices/milan-2/fields/power", "!milan-1")
	r.want(200, latest, "!wanted")

	gateway := r.plug("milan-1")
	gateway.Subscribe(0, "z/+/set")
	r.want(200, `POST /devices/milan-2/fields {"level":4}`)
	r.wantMessages(gateway, "z/vault/set=OFF", "z/hall/set=level 4")
	r.await(latest, `"state":"sent"`)
	publishAll(gateway, false, `z/hall={"level":4}`, `z/hall={"level":5}`)
	r.await(latest, `{"name":"level","value":5,`, "!wanted")
	if trail := r.Must("GET", "/audit?device=milan-2", ""); !strings.Contains(trail, `{"action":"withdraw","fields":{"power":true}}`) {
		t.Errorf("the sensor's audit trail is %s", trail)
	}
}

func TestALargeValueIsSentWholeButShownInShort(t *testing.T) {
	r := newCoolerRig(t)
	text := strings.Repeat("<", 50_000)
	r.want(200, `POST /devices/milan-1/fields {"power":true}`)
	r.want(200, `POST /devices/milan-1/fields {"label":"`+text+`"}`)
	for _, path := range []string{"/devices/milan-1/latest", "/audit?device=milan-1"} {
		if answer := r.Must("GET", path, ""); len(answer) > 10_000 || !strings.Contains(answer, "… (50000 bytes") {
			t.Errorf("%s has %d bytes: %.2000s", path, len(answer), answer)
		}
	}
	r.want(200, "DELETE /devices/milan-1/fields/power", "!warnings")
	plug := r.plug("milan-1")
	plug.Subscribe(0, "z/#")
	r.wantMessages(plug, "z/milan-1/label="+text)
}

func TestASensorsQueuedWritesEndWithItsAssignment(t *testing.T) {
	const rule, assignments = "/mqtt/sensors/zigbee", "/mqtt/sensors/zigbee/assignments"
	r := newCoolerRig(t)
	r.Must("PUT", "/mqtt/sensors/other", `{"via":"milan-1","template":"y/{deviceId}"}`)
	r.Must("POST", "/mqtt/sensors/other/assignments", `{"name":"vault","deviceId":"rome-1"}`)
	r.Must("POST", "/devices/rome-1/fields", `{"power":true}`)
	r.Device("spare")
	for _, end := range [][3]string{
		{"DELETE", assignments + "?name=hall"},
		{"POST", assignments, `{"name":"hall","deviceId":"spare"}`},
		{"POST", assignments, `{"name":"attic","deviceId":"milan-2"}`},
		{"PUT", rule, `{"via":"spare","template":"z/{deviceId}"}`},
		{"DELETE", rule},
		{"DELETE", "/devices/milan-2"},
	} {
		r.Must("PUT", rule, `{"via":"milan-1","template":"z/{deviceId}"}`)
		r.Must("POST", assignments, `{"name":"hall","deviceId":"milan-2"}`)
		r.want(200, `POST /devices/milan-2/fields {"power":true,"level":1}`)
		r.Must("PUT", rule, `{"via":"milan-1","template":"z/{deviceId}","ignore":["z/bridge"]}`)
		r.Must("POST", assignments, `{"name":"hall","deviceId":"milan-2"}`)
		wantTexts(t, r.Must("GET", "/devices/milan-1/commands", ""), "z/hall/set")

		r.Must(end[0], end[1], end[2])
		if end[1] == "/devices/milan-2" { // the node's own sweep may be the first to end the assignment
			hubtest.Eventually(t, "the removal", func() bool { return !strings.Contains(r.Must("GET", "/devices/milan-1/commands", ""), "hall") })
		} else {
			r.want(200, "GET /devices/milan-2/latest", `"state":"failed"`, `!"state":"queued"`)
			r.want(200, "DELETE /devices/milan-2/fields/power", "nothing was waiting")
		}
		if queue := r.Must("GET", "/devices/milan-1/commands", ""); strings.Contains(queue, "hall") || !strings.Contains(queue, "z/vault/set") {
			t.Fatalf("after %q, the queue is %s", end, queue)
		}
	}
}

func TestAValueThatIsRoundedOnItsWayOutIsConfirmed(t *testing.T) {
	r := newCoolerRig(t)
	const latest = "GET /devices/milan-1/latest"
	r.Must("PUT", "/types/cooler", `{"name":"cooler","devices":"*","fields":[{"name":"bright","type":"number","write":"topic.z/{{deviceId}}/set"}],
		"drivers":[{"select":{"bright":"brightness / 2.54"},"write":{"bright":"ROUND(bright * 2.54, 0)"}}]}`)
	plug := r.plug("milan-1")
	plug.Subscribe(0, "z/+/set")
	r.want(200, `POST /devices/milan-1/fields {"bright":33}`)
	r.wantMessages(plug, "z/milan-1/set=84")
	publishAll(plug, false, `z/milan-1={"brightness":83}`)
	r.await(latest, `"value":32.67`, `"state":"sent"`)
	publishAll(plug, false, `z/milan-1={"brightness":84}`)
	r.await(latest, `"value":33.07`, "!wanted")
}
