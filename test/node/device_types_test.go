package node

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/features/devicetypes/typeapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/persistence/logtest"
)

const thermostatType = `
devices: tags.model = 'th'
fields:
  temperature: {type: number, max: 80}
  target: {type: number, min: 5, max: 30, write: desired.room.target}
  mode: {type: text, write: desired.room, payload: '{"__t": "c", "mode": {{value}}}'}
  restart: {type: boolean, write: method.restart}
drivers:
  - {when: "$twin.properties.reported.firmware = '1.0'", format: csv, columns: [ts, tempF], time: ts, select: {temperature: (tempF - 32) / 1.8}}
  - {when: $twin.tags.radio = 'lora', format: bytes, decoder: "function decodeUplink(i) { return {data: {temperature: i.bytes[0]}} }"}
  - time: measuredAt
`

func (n historyNode) applyType(name, text string) (answer string) {
	n.T.Helper()
	hubtest.Eventually(n.T, "the gate of types", func() bool {
		var status int
		status, answer = n.Admin("PUT", "/types/"+name, fmt.Sprintf(`{"yaml":%q}`, text))
		return status != http.StatusServiceUnavailable
	})
	return answer
}

func (n historyNode) await(method, path, body string, texts ...string) {
	n.T.Helper()
	var answer string
	defer func() {
		if n.T.Failed() {
			n.T.Logf("%s %s returns %s", method, path, answer)
		}
	}()
	for _, text := range texts {
		hubtest.Eventually(n.T, text+" in "+path, func() bool {
			_, answer = n.Admin(method, path, body)
			return strings.Contains(answer, text)
		})
	}
}

func wantTexts(t *testing.T, answer string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(answer, text) {
			t.Errorf("no %s in %s", text, answer)
		}
	}
}

func TestThreeFormatsGiveTheSameReadingsInACluster(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	address := logtest.Serve(t, logtest.Options{}).Addr()
	start := func(name string) historyNode {
		c := historyConfig(t, address)
		c.Node.Name, c.Cluster.Listen = name, "127.0.0.1:0"
		return startHistoryNode(t, c, hub.Options{})
	}
	a, b := start("a"), start("b")
	for id, tags := range map[string]string{"csv": `{"model":"th"}`, "json": `{"model":"th"}`, "lora": `{"model":"th","radio":"lora"}`, "plain": `{}`} {
		a.Device(id)
		a.Must("PATCH", "/twins/"+id, `{"tags":`+tags+`}`)
	}
	a.Must("PUT", "/pipelines/halves", `{"query":"SELECT deviceId, temperature / 2 AS half, $time INTO halves FROM devices"}`)
	a.Must("PUT", "/alarm-rules/hot", `{"when":"temperature > 34"}`)
	wantTexts(t, a.applyType("th", thermostatType), "the pipeline halves reads temperature, $time", "the alarm rule hot reads temperature", `"warnings":[]`)
	wantTexts(t, a.applyType("tied", "devices: deviceId = 'json'\nfields: {x: text}"), "both select the device json", "th wins")
	wantTexts(t, b.Must("PUT", "/alarm-rules/fire", `{"when":"temperature > 100"}`), "cannot see the values")
	b.Must("GET", "/types", "") // the node catches up

	// The firmware changes between two messages, in both directions.
	at := time.Now().Add(-time.Hour).Truncate(time.Second).UTC()
	conn := b.Connected("csv")
	conn.Subscribe(0, "$iothub/twin/res/#")
	for i, step := range [][2]string{{"1.0", "%d,50"}, {"2.0", `{"measuredAt":%d,"temperature":"11"}`}, {"1.0", "%d,95"}} {
		conn.Send(wiretest.PublishPacket(0, "$iothub/twin/PATCH/properties/reported/?$rid=1", 0, `{"firmware":"`+step[0]+`"}`))
		conn.Next()
		conn.Publish(wiretest.EventsOf("csv"), fmt.Sprintf(step[1], at.Unix()+int64(i)))
	}
	conn.Publish(wiretest.EventsOf("csv"), fmt.Sprintf("%d,113\n%d,unavailable", at.Unix()-60, at.Unix()+60)) // older, and without a value
	a.Message("json", fmt.Sprintf(`{"measuredAt":%q,"temperature":"37","rssi":-70}`, at.Format(time.RFC3339)))
	b.Message("json", `no driver reads this`)
	a.Message("lora", "\x27")
	a.Message("plain", `{"temperature":21}`)

	a.await("GET", "/topics/halves/records?from=start", "", `"half":5,`, `"half":5.5,`, `"half":17.5,`, `"half":22.5,`, `"half":null`, `"half":19.5,`, `"half":10,`,
		`{"deviceId":"json","half":18.5,"$time":"`+at.Format("2006-01-02T15:04:05"))
	b.await("GET", "/devices/csv/latest", "", `"value":"unavailable"`, `["temperature"],"value":35.0,"time":"`+at.Add(2*time.Second).Format("2006-01-02T15:04:05"))
	b.await("GET", "/devices/json/latest", "", `["rssi"],"value":-70`, `["temperature"],"value":37.0`)
	a.await("GET", "/alarms", "", `"total":3`)
	a.await("GET", "/topics/gemello.dead-letter/records?from=start", "", "the type th: ")
	a.await("GET", "/topics/gemello.events/records?from=start", "", "no driver reads this", fmt.Sprintf("%d,95", at.Unix()+2))
	if events := a.Must("GET", "/topics/gemello.events/records?from=start", ""); strings.Contains(events, "readings") {
		t.Errorf("the events topic has readings: %s", events)
	}

	usage := wiretest.AnswerOf[typeapi.Details](a.Node, "GET", "/types/th", "").Usage
	if got := fmt.Sprint(usage.Drivers[0].Devices, usage.Drivers[1].Devices, usage.Drivers[2].Devices, len(usage.Problems)); got != "1 1 1 3" {
		t.Errorf("the usage is %+v", usage)
	}
	wantTexts(t, fmt.Sprintf("%+v", usage.Problems), "Kind:tooOld Field: Count:1", "Kind:unreadable Field: Count:1", "Kind:failed Field:temperature Count:1")
	samples := b.Must("GET", "/type-samples?devices=deviceId+%3D+'lora'", "")
	wantTexts(t, b.Must("POST", "/type-preview", fmt.Sprintf(`{"yaml":%q,%s`, thermostatType, samples[1:])), `"driver":2`, `{"temperature":39.0}`)

	// A tag that another node changes reaches an open connection.
	a.Must("PATCH", "/twins/csv", `{"tags":{"model":null}}`)
	hubtest.Eventually(t, "a message without readings", func() bool {
		conn.Publish(wiretest.EventsOf("csv"), `{"temperature":"raw"}`)
		return strings.Contains(a.Must("GET", "/devices/csv/latest", ""), `["temperature"],"value":"raw"`)
	})

	wantTexts(t, b.Must("POST", "/devices/json/fields", `{"Target":"21","mode":"eco"}`), `"name":"target","value":21,`)
	wantTexts(t, a.Must("GET", "/twins/json", ""), `"room":{"__t":"c","mode":"eco","target":21}`)
	for body, text := range map[string]string{`{"target":31,"mode":"off"}`: "a number from 5 to 30", `{"temperature":1}`: "cannot be set", `{"tagret":6}`: "did you mean"} {
		a.wantRefusal(a.Secret, "POST", "/devices/json/fields", body, http.StatusBadRequest, text)
	}
	a.wantRefusal(a.Secret, "POST", "/devices/json/fields", `{"restart":"on","target":6}`, http.StatusNotFound, "cannot set restart after setting target")
	a.wantRefusal(a.Secret, "POST", "/devices/plain/fields", `{"target":6}`, http.StatusConflict, "has no type")
	wantTexts(t, a.Must("GET", "/twins/json", ""), `"mode":"eco","target":6}`)
}
