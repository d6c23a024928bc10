package routeadmin

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/routing"
)

func TestAMessageForAWebhookHasTheFormOfAStoredOne(t *testing.T) {
	at := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	h := func(kv ...string) (list []partition.Header) {
		for i := 0; i < len(kv); i += 2 {
			list = append(list, partition.Header{Key: kv[i], Value: []byte(kv[i+1])})
		}
		return list
	}
	it := webhookItem(&routing.Message{Value: []byte("x"), Time: at.Add(time.Hour), Headers: h(
		"iothub-connection-device-id", "d1", "iothub-enqueuedtime", fmt.Sprint(at.UnixMilli()), "iothub-message-source", "Telemetry",
		"content-type", "text/plain", "app:to", "nobody", "room", "b", "gemello-log-position", "3:42",
	)})
	if it.ID != "3:42" || it.Source != "Telemetry" || !it.Enqueued.Equal(at) || string(it.Body) != "x" {
		t.Errorf("%+v", it)
	}
	for name, want := range map[string]string{"connectionDeviceId": "d1", "contentType": "text/plain", "enqueuedTime": "2026-01-02T03:04:05.0000000Z"} {
		if it.System[name] != want {
			t.Errorf("%s is %q, want %q", name, it.System[name], want)
		}
	}
	if len(it.Properties) != 2 || it.Properties["to"] != "nobody" || it.Properties["room"] != "b" {
		t.Errorf("properties %v", it.Properties)
	}
	if it := webhookItem(&routing.Message{Time: at, Headers: h("iothub-enqueuedtime", "soon")}); !it.Enqueued.Equal(at) {
		t.Errorf("an arrival that can't be read: %v", it.Enqueued)
	}
}
