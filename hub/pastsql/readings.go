package pastsql

import (
	"bytes"
	"encoding/json"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/payload"
)

// BodyReadings returns the readings of a message that no driver has read. Each JSON object of its body is a reading.
func BodyReadings(body []byte, at int64) (all device.Readings) {
	var decoder payload.Decoder
	decoder.Reset(body)
	batch, _ := decoder.Decode(&payload.Format{}) // a body that is not JSON has no readings

	for i := range batch.Events {
		var object bytes.Buffer
		if json.Compact(&object, batch.Events[i].JSON) == nil && bytes.HasPrefix(object.Bytes(), []byte("{")) {
			all = all.Append(at, object.Bytes())
		}
	}
	return all
}

// AsLatest returns some readings of a row as the latest values see them. Without a driver, those go by the arrival.
func AsLatest(row *history.Row, readings device.Readings) (all device.Readings) {
	switch {
	case len(readings.Original()) > 0:
		return readings
	case len(readings) == 0:
		return BodyReadings(row.Body, 0)
	}

	for r := range readings.All() {
		all = all.Append(0, r.JSON)
	}
	return all
}
