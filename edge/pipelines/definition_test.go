package pipelines

import (
	"testing"

	core "github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql/pipeline"
)

func TestAnActorWhoseStateOutlivesItsDeviceGetsAWarning(t *testing.T) {
	for keys, want := range map[string]bool{
		"deviceId":                        true,
		"tool, IoTHub.ConnectionDeviceId": true,
		"deviceId, IoTHub.ConnectionDeviceGenerationId": false,
		"site": false,
	} {
		d := pipeline.Default()
		d.Name, d.Messages, d.Functions = "p", true, `{"f":"function onMessage(self, row) {}"}`
		d.Query = "SELECT * INTO o FROM actor.f(readings PARTITION BY " + keys + ")"
		if _, err := core.Compile(&d, true); err != nil {
			t.Fatal(err)
		}
		if got := inheritedState(&d); (got != "") != want {
			t.Errorf("%s: the warning is %q", keys, got)
		}
	}
}
