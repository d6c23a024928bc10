package trial

import (
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func TestCreationTime(t *testing.T) {
	for bag, want := range map[string]string{
		"%24.ctime=2024-05-01T12%3A00%3A00.250%2B02%3A00": `"2024-05-01T10:00:00.2500000Z"`,
		"%24.ctime=yesterday":                             "null",
		"":                                                "null",
	} {
		record := Record{Arrival: windows.Unset, Key: []byte("d1"), Payload: []byte("{}"), Headers: []partition.Header{{Key: device.HeaderBag, Value: []byte(bag)}}}
		d := pipeline.Default()
		d.Name, d.Query = "created", "SELECT IoTHub.CreationTimeUtc AS a, GetMetadataPropertyValue(d, 'IoTHub.CreationTimeUtc') AS b INTO out FROM devices d"
		r, err := Run(Options{Definition: d, Inputs: map[string][]Record{"devices": {record}}})
		if err != nil {
			t.Fatal(err)
		}
		if rows := r.Outputs["out"]; len(rows) != 1 || string(rows[0].Value) != `{"a":`+want+`,"b":`+want+`}` {
			t.Errorf("%q: got %+v, want %s", bag, rows, want)
		}
	}
}
