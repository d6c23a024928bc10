package reread

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

const number, tenths = "t: number", "{select: {t: raw / 10.0}}"

func TestRereadConvergesAfterAFailureAtAnyStep(t *testing.T) {
	t.Parallel()
	for failAt := range 10 {
		t.Run(fmt.Sprint(failAt), func(t *testing.T) {
			r := newRig(t)
			r.send("a", `{"raw":100}`)
			r.apply("old: number, t: number", "{select: {old: raw, t: raw / 100.0}}")
			r.send("a", `{"raw":200}`)
			r.send("a", `{"raw":900}`)
			r.apply("t: {type: number, max: 80}", tenths)
			steps := 0
			r.step = func() error {
				steps++
				if steps == failAt {
					return errors.New("crash")
				}
				return nil
			}
			r.reread(`{}`, `"state":"done"`)
			r.want(r.column("t"), "[10 20 <nil>]")
			r.want(r.latestOf("a"), `{"raw":900,"t":20.0}`)
			r.want(r.warns(0), "false")
			r.reread(`{}`, `"counts":{"same":3}`)
		})
	}
}

func TestRereadKeepsAndCountsWhatItCannotTrust(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"t":1}`).Time = created - 1
	r.send("a", `{"t":2}`).Partition = history.ImportPartition(1, false)
	r.send("a", `{"t":3}`)
	r.tag(0, `{"gain":10}`)
	r.send("a", `{"t":4}`).Partition = history.ImportPartition(2, true)
	r.send("a", `{"t":5}`)
	r.send("a", `junk`)
	r.send("b", `{"t":6}`)
	r.send("deleted", `{"t":7}`)
	r.tag(0, `{"unrelated":1}`)
	r.apply(number, "{select: {t: t * $twin.tags.gain}}")
	const counts = `"counts":{"changed":2,"keptEarlier":1,"keptFailed":1,"keptImported":1,"keptTwin":1}`
	r.reread(`{"dryRun":true}`, counts, `becomes [{\"t\":50}]`)
	r.want(fmt.Sprint(r.column("t"), r.latestOf("a"), r.warns(0)), `[1 2 3 4 5 6 7]{"t":5}true`)
	r.reread(`{}`, counts)
	r.want(fmt.Sprint(r.column("t"), r.warns(0), r.warns(r.rows[3].Time)), "[1 2 3 40 50 6 7] true false")
	r.reread(`{"presentTwins":true}`)
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[1 2 30 40 50 6 7] false")
}

func TestWarningsCoverOnlyMessagesThatWereReadOtherwise(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"t":21, "raw":100}`)
	r.send("b", `{"raw":200}`)
	second := r.send("a", `{"raw":300}`).Time
	r.want(r.apply(number, "{}"), "0")
	r.want(r.apply(number, tenths), "1")
	r.want(string(r.values[prefix+"th"]), `{"version":1,"stale":{"arrived":{"from":1800000002000,"to":1800000006001},"devices":["a"],"fields":["t"],"measured":{"from":1800000002000,"to":1800000006001}}}`)
	r.send("a", `{"raw":400}`)
	r.want(fmt.Sprint(r.warns(second, "a"), r.warns(second+1), r.warns(0, "b")), "true false false")
	r.reread(fmt.Sprintf(`{"from":"%d"}`, second))
	r.want(fmt.Sprint(r.warns(0), r.warns(second), r.latestOf("a")), `true false{"raw":400,"t":40.0}`)
	r.reread(`{}`)
	r.want(r.apply("t: {type: number, label: Heat}", tenths), "0")
	r.tag(1, `{"model":"th"}`)
	r.lead()
	r.want(fmt.Sprint(r.warns(0, "a"), r.warns(0, "b")), "false true")
}

func TestCancelAndEditEndAJobBeforeItsNextPiece(t *testing.T) {
	t.Parallel()
	for state, end := range map[string]func(*rig){
		Canceled: func(r *rig) { r.call("DELETE", "", 200) },
		Failed:   func(r *rig) { r.apply(number, "{select: {t: raw}}") },
	} {
		t.Run(state, func(t *testing.T) {
			r := newRig(t)
			r.call("POST", "{}", 404)
			r.send("a", `{"raw":100}`)
			r.send("a", `{"raw":200}`)
			r.apply(number, tenths)
			r.call("POST", `{"from":"soon"}`, 400)
			r.step = func() error {
				if r.s.Status("th").Percent == 50 {
					r.call("POST", "{}", 409)
					end(r)
				}
				return nil
			}
			r.reread(`{}`, `"state":"`+state)
			r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[<nil> 20] true")
			r.call("DELETE", "", 404)
		})
	}
}

func TestOverlayRepeatsTheJobsAndIgnoresLaterChanges(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"raw":100}`)
	r.send("b", `{"raw":200}`)
	last := r.send("a", `{"raw":300}`).Time
	log := slices.Clone(r.rows)
	r.apply(number, tenths)
	r.reread(`{}`)
	r.apply(number, "{select: {t: raw}}")
	r.reread(fmt.Sprintf(`{"from":"%d"}`, last))
	r.apply(number, "{select: {t: raw * 7}}")
	r.tag(1, `{"model":"th"}`)
	r.want(r.column("t"), "[10 <nil> 300]")
	read, err := r.s.Overlay(t.Context(), windows.BetweenMillis(0, last))
	r.must(err)
	for i := range log {
		readings, err := read(&log[i], log[i].Time)
		r.must(err)
		r.want(string(readings), string(r.rows[i].Readings))
	}
}

func TestAFailureReplacesAReadingWithoutFields(t *testing.T) {
	r := newRig(t)
	r.send("a", `{"log":"x"}`).Readings = device.Readings(nil).Append(0, []byte(`{"log":"x"}`))
	r.send("a", `{"t":1}`).Readings = device.Readings(nil).Append(0, []byte(`{"t":1}`))
	r.apply(number, "{format: cbor}")

	r.reread(`{}`, `"counts":{"changed":1,"keptFailed":1}`)
	r.want(r.column("t"), "[1]")
}

func TestAMessageFromBeforeATwinChangeIsNoFailureOfTheDriver(t *testing.T) {
	r := newRig(t)
	r.send("a", `of an older firmware`)
	r.tag(0, `{"gain":10}`)
	r.apply(number, "{select: {t: t * $twin.tags.gain}}")

	r.reread(`{"dryRun":true}`, `"counts":{"keptTwin":1}`)
}
