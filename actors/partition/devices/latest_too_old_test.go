package devices

import (
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

func TestReadingsThatAreTooOldAreCountedForTheirSender(t *testing.T) {
	t.Parallel()
	f, ref := newTimedFleet(t), device.Ref{Device: "d"}
	f.core.SwitchLatest(1)
	f.send(device.KindIdentity, ref)
	check := func(readings string, want int64) {
		t.Helper()
		f.record(device.KindTelemetry, ref, "", partition.Header{Key: device.HeaderReadings, Value: []byte(readings + "\n")})
		if got, err := f.core.Latest(ref); err != nil || got.TooOld.Count != want {
			t.Errorf("after %s: got %+v and %v, want the count %d", readings, got.TooOld, err, want)
		}
	}
	check(`[5000,{"a":1,"b":1}]`, 0)
	check(`[5000,{"a":2}]`, 0)
	check(`[1000,{"other":1}]`, 0)
	check(`[1000,{"a":3,"b":3}]`+"\n"+`[2000,{"a":{"x":1}}]`+"\n"+`[6000,{"a":4}]`, 2)
	f.send(device.KindDelete, ref)
	f.send(device.KindIdentity, ref)
	check(`[1000,{"a":1}]`, 0)
}
