package historysim

import (
	"context"
	"fmt"
	"net/http"
	"time"
)

// typedDevice has a type, and sends CSV. The ledger of edits has its messages, so they also show that
// replacing a file keeps the readings of other devices.
const typedDevice = "typed"

// firstMeasured is when the entry with the number 0 was measured, in Unix seconds.
const firstMeasured = 1_600_000_000

func typedBody(number int) string { return fmt.Sprintf("%d,%d", number, firstMeasured+number) }

// reading is what a driver has made of a message.
type reading struct {
	Time   time.Time
	Values struct{ Doubled int }
}

// applyType must be called before the device sends.
func (r *run) applyType(ctx context.Context) error {
	return r.hub.Call(ctx, http.MethodPut, "/types/counter", nil, map[string]any{
		"name": "counter", "devices": fmt.Sprintf("deviceId = '%s'", typedDevice),
		"fields": []map[string]string{{"name": "doubled", "type": "integer"}},
		"drivers": []map[string]any{{
			"format": "csv", "columns": []string{"counted", "ts"}, "time": "ts", "select": map[string]string{"doubled": "2 * counted"},
		}},
	}, nil)
}

// checkReadings notes the messages of the typed device that lack their reading.
func (l *editLedger) checkReadings(v *Verdict, place string, rows []row) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, r := range rows {
		e := l.byBody[r.body]
		if e == nil || e.device != typedDevice {
			continue
		}
		if len(r.readings) != 1 || r.readings[0].Values.Doubled != 2*e.number || r.readings[0].Time.Unix() != int64(firstMeasured+e.number) {
			v.Findings.Note(&v.Wrong, "%s: the message %q of %s has the readings %v", place, r.body, typedDevice, r.readings)
		}
	}
}
