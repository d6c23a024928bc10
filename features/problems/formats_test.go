package problems

import (
	"reflect"
	"testing"
	"time"

	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/nodecall/calltest"
	"github.com/gemello/gemello/internal/warning"
)

func TestTheBytesOfTheCallBetweenNodes(t *testing.T) {
	calltest.Pin(t, healthCall, healthRequest{Unhealthy: true}, `{"unhealthy":true}`)
}

func TestTheBytesOfADismissal(t *testing.T) {
	const stored = `{"version":1,"by":"ops","at":"2030-01-02T03:04:05Z","severity":"minor","affected":1,"events":2,"devices":["d1"]}`
	d := &problemapi.Dismissal{
		Signature: problemapi.Signature{By: "ops", At: time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)},
		Severity:  warning.Minor, Affected: 1, Events: 2, Devices: []string{"d1"},
	}

	if got := string(encodeDismissal(d)); got != stored {
		t.Errorf("got %s", got)
	}
	if got := decodeDismissal([]byte(stored)); !reflect.DeepEqual(got, d) {
		t.Errorf("got %+v", got)
	}
	if got := decodeDismissal([]byte(`{"version":2,"severity":"critical"}`)); got != nil {
		t.Errorf("a later version hides its problem: %+v", got)
	}
}
