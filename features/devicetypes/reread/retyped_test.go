package reread

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
)

// retypedRig has one message that another driver has read, and one from after the sender got its present type.
func retypedRig(t *testing.T, first string) *rig {
	r := newRig(t)
	r.unnamed = true
	r.apply(number, "{select: {t: celsius}}")
	r.send("a", first)
	r.tag(0, `{"model":"other"}`)
	r.apply(number, tenths)
	r.tag(0, `{"model":"th"}`)
	r.send("a", `{"raw":50}`)
	return r
}

func TestRereadDoesNotEraseTheReadingsOfAnEarlierType(t *testing.T) {
	r := retypedRig(t, `{"celsius":4}`)
	log := slices.Clone(r.rows)
	r.reread(`{}`, `"counts":{"keptTwin":1,"same":1}`)
	r.want(r.column("t"), "[4 5]")

	read, err := r.s.Overlay(t.Context(), windows.SpanOfMillis(0, r.now.UnixMilli()))
	r.must(err)
	readings, err := read(&log[0], log[0].Time)
	r.must(err)
	r.want(string(readings), string(log[0].Readings))

	r.reread(`{"presentTwins":true}`)
	r.want(r.column("t"), "[<nil> 5]")
}

func TestRereadCorrectsAWrongTypeAndNamesTheDevice(t *testing.T) {
	r := retypedRig(t, `{"celsius":4,"raw":70}`)
	r.reread(`{}`, "a may have had another type before")
	r.want(r.column("t"), "[7 5]")
}

func TestARenameRemovesNoValueOfAnEarlierType(t *testing.T) {
	r := retypedRig(t, `{"celsius":4}`)
	r.apply("air: number", "{select: {air: raw / 10.0}}")
	r.reread(`{}`, `"lost":{"t":1}`)
	r.want(r.column("t"), "[4 <nil>]")
}
