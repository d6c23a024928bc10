package devices

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// correction returns the record that replaces the values of a message that has arrived just now.
func (f *timedFleet) correction(ref device.Ref, wrong, right string) string {
	doc, err := f.core.Get(ref)
	f.must(err)
	c := latest.Correction{Generation: doc.Identity.GenerationID, Oldest: f.now.Millis()}
	c.Wrong, _ = new(latest.Merger).Merge(nil, 1, []byte(wrong), c.Oldest)
	c.Right, _ = new(latest.Merger).Merge(nil, 1, []byte(right), c.Oldest)
	body, err := json.Marshal(c)
	f.must(err)
	return string(body)
}

func TestRereadYieldsToWhatHappenedAfterItsMessage(t *testing.T) {
	t.Parallel()
	ref := device.Ref{Device: "d"}
	for name, c := range map[string]struct {
		between func(*timedFleet)
		want    string
	}{
		"nothing":         {func(*timedFleet) {}, `{"new":1,"t":25}`},
		"a bad record":    {func(f *timedFleet) { f.record(device.KindReread, ref, `{"right":"AAAA"}`) }, `{"new":1,"t":25}`},
		"a newer message": {func(f *timedFleet) { f.record(device.KindTelemetry, ref, `{"t":77}`) }, `{"new":1,"t":77}`},
		"deleted history": {func(f *timedFleet) { f.record(KindForget, ref, "") }, ""},
		"a new device": {func(f *timedFleet) {
			f.send(device.KindDelete, ref)
			f.send(device.KindIdentity, ref)
		}, ""},
	} {
		f := newTimedFleet(t)
		f.core.SwitchLatest(1)
		f.send(device.KindIdentity, ref)
		f.record(device.KindTelemetry, ref, `{"t":77,"old":1}`)
		body := f.correction(ref, `{"t":77,"old":1}`, `{"t":25,"new":1}`)
		f.now += windows.Second
		c.between(f)
		for range 2 {
			f.record(device.KindReread, ref, body)
			got, err := f.core.Latest(ref)
			f.must(err)
			if text, _ := got.Values.Find(nil); text != c.want {
				t.Errorf("after %s: got %s, want %s", name, text, c.want)
			}
		}
	}
}

func TestStoredFormsOfCorrectionsAndDeletions(t *testing.T) {
	t.Parallel()
	f, ref := newTimedFleet(t), device.Ref{Device: "d"}
	f.now = 1_800_000_000 * windows.Second
	f.send(device.KindIdentity, ref)
	f.record(KindForget, ref, "")
	forgotten, _ := f.core.values.get("Fd")
	f.send(device.KindDelete, ref)
	left, _ := f.core.values.get("Fd")
	body, _ := json.Marshal(latest.Correction{Generation: "g", Oldest: 1, Right: latest.Values{1}})
	if got := fmt.Sprintf("%x %v %s", forgotten, left, body); got != `0180c0e285e368 [] {"generation":"g","oldest":1,"wrong":null,"right":"AQ=="}` {
		t.Error(got)
	}
}
