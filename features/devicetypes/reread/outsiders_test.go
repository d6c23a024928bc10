package reread

import (
	"fmt"
	"github.com/gemello/gemello/windows"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
)

func (r *rig) deleteFirstDevice() {
	doc := r.docs[0]
	remains, err := doc.Twin.Remains(doc.Identity.Created(), r.now).MarshalBinary()
	r.must(err)
	r.remains, r.docs = map[string][]byte{doc.Identity.DeviceID: remains}, r.docs[1:]
}

func TestARereadReachesDeletedAndRetypedDevices(t *testing.T) {
	for name, leave := range map[string]func(*rig){
		"deleted": (*rig).deleteFirstDevice,
		"retyped": func(r *rig) { r.tag(0, `{"model":"other"}`) },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.apply(number, "{select: {t: raw * $twin.tags.gain}}")
			r.send("a", `{"raw":100}`)
			r.tag(0, `{"gain":3}`)
			r.send("a", `{"raw":100}`)
			log := slices.Clone(r.rows)
			leave(r)

			r.want(r.apply(number, "{select: {t: raw * $twin.tags.gain / 10.0}}"), "1")
			r.reread(`{}`, `"counts":{"changed":2}`)
			r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[20 30] false")

			read, err := r.s.Overlay(t.Context(), windows.SpanOfMillis(0, r.now.UnixMilli()))
			r.must(err)
			readings, err := read(&log[0], log[0].Time)
			r.must(err)
			r.want(string(readings), string(r.rows[0].Readings))
		})
	}
}

func TestARereadLeavesTheReadingsOfAnotherTypeUnlessItNamesTheDevice(t *testing.T) {
	r := newRig(t)
	r.apply(number, tenths)
	row := r.send("a", `{"raw":70}`)
	row.Readings = device.Readings(nil).AppendReading(device.Reading{JSON: []byte(`{"t":4.0}`), FirstField: 1, Type: []byte("other")})
	r.tag(0, `{"model":"th"}`)

	r.reread(`{}`, `"counts":{"keptType":1}`)
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[4] false")

	r.reread(`{"devices":["a"]}`, `"counts":{"changed":1}`)
	r.want(r.column("t"), "[7]")
}

func TestNamingADeletedDeviceRereadsItsOlderReadings(t *testing.T) {
	r := newRig(t)
	r.unnamed = true
	r.apply(number, "{select: {t: raw}}")
	r.send("a", `{"raw":200}`).Key = []byte("deleted")
	r.send("a", `{"raw":300}`)

	r.apply(number, tenths)
	r.reread(`{}`, "gemello type reread th --device deleted")
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[200 30] true")

	r.reread(`{"devices":["deleted"]}`)
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[20 30] false")
}

func TestARereadKeepsCorrections(t *testing.T) {
	r := newRig(t)
	r.apply(number, "{select: {t: raw}}")
	r.send("a", `{"raw":100}`)
	r.voided = r.send("a", `{"raw":9000}`).Time
	r.latest["a"] = nil

	r.apply(number, tenths)
	r.reread(`{}`, `"changed":2`)
	r.want(fmt.Sprint(r.column("t"), r.latestOf("a"), len(r.removals)), `[10]{"raw":100,"t":10.0}0`)

	if original := device.Readings(r.rows[1].Readings).Original(); !strings.Contains(string(original), `"t":900.0`) {
		t.Errorf("an undo would bring back %s", original)
	}
}

func TestAnErasureRemovesTheExamplesOfItsDevice(t *testing.T) {
	r := newRig(t)
	r.apply(number, "{select: {t: raw}}")
	r.send("a", `{"raw":4711}`)
	r.apply(number, tenths)
	r.reread(`{"dryRun":true}`, "4711")

	r.must(r.s.Forget(t.Context(), "a"))
	if stored := string(r.values[prefix+"th"]); strings.Contains(stored, "4711") {
		t.Errorf("the setting still has the reading: %s", stored)
	}
}
