package trial

import (
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// A job from Azure must get the same metadata from the devices and from the events topic.
func TestHubMetadataOfBothKindsOfInput(t *testing.T) {
	const auth = `{"scope":"module","type":"sas","issuer":"iothub","acceptingIpFilterRule":null}`
	const want = `{"ConnectionDeviceId":"d1","ConnectionModuleId":"m1","MessageSource":"Telemetry","AuthGenerationId":"7",` +
		`"InterfaceName":"boiler","CorrelationId":null,"AuthMethod":"{\"scope\":\"module\",\"type\":\"sas\",\"issuer\":\"iothub\",\"acceptingIpFilterRule\":null}"}`
	query := "SELECT "
	for i, name := range []string{"ConnectionDeviceId", "ConnectionModuleId", "MessageSource", "AuthGenerationId", "InterfaceName", "CorrelationId", "AuthMethod"} {
		if i > 0 {
			query += ", "
		}
		query += "GetMetadataPropertyValue(hub, 'IoTHub." + name + "') AS " + name
	}
	for source, pairs := range map[string][]string{
		// An application property must not pass for a system property.
		"devices": {device.HeaderModule, "m1", device.HeaderGeneration, "7", device.HeaderAuth, "module;sas",
			device.HeaderBag, "%24.sub=boiler&correlation-id=forged&iothub-message-source=forged"},
		"routed": {"iothub-connection-device-id", "d1", "iothub-connection-module-id", "m1", "iothub-connection-auth-generation-id", "7",
			"iothub-connection-auth-method", auth, "iothub-message-source", "Telemetry", "dt-subject", "boiler"},
	} {
		record := Record{Arrival: windows.Unset, Key: []byte("d1"), Payload: []byte("{}")}
		for i := 0; i < len(pairs); i += 2 {
			record.Headers = append(record.Headers, partition.Header{Key: pairs[i], Value: []byte(pairs[i+1])})
		}
		d := pipeline.Default()
		d.Name, d.Query = "metadata", query+" INTO out FROM "+source+" hub"
		r, err := Run(Options{Definition: d, Inputs: map[string][]Record{source: {record}}})
		if err != nil {
			t.Fatal(err)
		}
		if rows := r.Outputs["out"]; len(rows) != 1 || string(rows[0].Value) != want {
			t.Errorf("%s: got %+v\nwant %s", source, rows, want)
		}
	}
}
