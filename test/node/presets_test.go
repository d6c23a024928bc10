package node

import (
	"os"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/sensors/sensorapi"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// firmwareMessage is a line of testdata/firmware.txt.
type firmwareMessage struct{ topic, payload, deviceID, reading string }

func firmwareMessages(t *testing.T) (all []firmwareMessage) {
	text, err := os.ReadFile("testdata/firmware.txt")
	if err != nil {
		t.Fatal(err)
	}

	for line := range strings.Lines(string(text)) {
		fields := strings.Split(strings.TrimSpace(line), " | ")
		if len(fields) == 1 {
			continue
		}
		m := firmwareMessage{deviceID: fields[0], topic: fields[1], payload: fields[2], reading: fields[len(fields)-1]}
		all = append(all, m)
	}
	return all
}

func TestThePresetsTakeOnlyTheReadingsOfTheirFirmware(t *testing.T) {
	slowInParallel(t)

	for _, via := range []string{"login/*", "mosquitto"} {
		t.Run(via, func(t *testing.T) {
			c := brokerConfig(t)
			c.MQTT.WrapValues = true
			n := startBrokerNode(t, c)
			n.Must("POST", "/mqtt/logins", importedLogin)
			n.Device("mosquitto")
			n.Must("POST", "/mqtt/rules", `{"device":"mosquitto","publish":["#"]}`)
			for _, rules := range sensorapi.Presets() {
				for _, r := range rules {
					r.Via = via
					n.Must("PUT", "/mqtt/sensors/"+r.Name, string(rest.Marshal(r)))
				}
			}

			hello := sharedHello("firmware")
			if via == "mosquitto" {
				hello = wiretest.Hello{ID: "firmware", User: via, Password: n.Keys.Primary.Reveal()}
			}
			firmware, app := n.admitted(hello), n.admitted(sharedHello("app"))
			app.Subscribe(1, "#")

			// One write, so that the rules meet the new names together.
			all, want := firmwareMessages(t), map[string]string{}
			var packets []byte
			for _, m := range all {
				packets = append(packets, rawmqtt.Publish{Topic: m.topic, Body: m.payload}.Encode(rawmqtt.V311)...)
				if m.deviceID != "-" && (m.deviceID != "mosquitto" || via == "mosquitto") {
					want[m.deviceID] += m.reading
				}
			}
			firmware.Send(packets)

			for _, m := range all {
				if got := app.Received(); got.Topic != m.topic || got.Body != m.payload {
					t.Fatalf("a subscriber got %+v, want %+v", got, m)
				}
			}
			n.wantTelemetry(want)

			for _, path := range []string{"/mqtt/topics", "/mqtt/sensors", "/refusals"} {
				if answer := n.Must("GET", path, ""); strings.Contains(answer, "hunter2") {
					t.Errorf("%s shows a password: %s", path, answer)
				}
			}
		})
	}
}
