package webhook

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/rows"
)

func testAlert(value string, headers ...eventlog.Header) *alert {
	r := &sinks.Record{
		Topic: "alarms", Partition: 2, Offset: 17, Key: []byte("d1"), Value: []byte(value), Headers: headers,
		Timestamp: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC),
	}
	return newAlert(new(rows.Scanner), &sinks.Partition{HubID: "h", Sink: "pager", SinkID: "s", Number: 2}, r)
}

// Receivers remember IDs, so the ID of a record must not change between releases.
func TestEnvelope(t *testing.T) {
	const head = `{"type":"gemello.row","id":"msg_ab82b6c9e968d79c15570449fc78d265","timestamp":"2030-01-02T03:04:05.000Z","sink":"pager","topic":"alarms","partition":2,"offset":17,"key":"d1",`
	for value, want := range map[string]string{
		`{"a": "<b>", "n": 12345678901234567890}`: `"data":{"a":"<b>","n":12345678901234567890}}`,
		`[1]`: `"data":[1]}`, `too "hot"`: `"data":"too \"hot\""}`, ``: `"data":null}`, "\xff": `"dataBase64":"/w=="}`,
	} {
		if got, err := testAlert(value).envelope(); err != nil || string(got) != head+want {
			t.Errorf("%q: got %s, %v", value, got, err)
		}
	}
	got, err := testAlert(`{"deviceId":"other","t":1}`, eventlog.Header{Key: "iothub-connection-device-id", Value: []byte("d1")}).envelope()
	var post struct{ Data map[string]any }
	if err != nil || json.Unmarshal(got, &post) != nil || post.Data["deviceId"] != "d1" || post.Data["payload_deviceId"] != "other" || post.Data["t"] != 1.0 {
		t.Errorf("a device message: got %s, %v", got, err)
	}
}
