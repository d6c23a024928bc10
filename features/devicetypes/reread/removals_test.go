package reread

import (
	"fmt"
	"testing"
)

func TestARereadCountsAndAnnouncesTheValuesThatItRemoves(t *testing.T) {
	r := newRig(t)
	r.apply("t: number, h: number", "{select: {t: raw, h: damp}}")
	losing := r.send("a", `{"raw":1,"damp":2}`).Time
	keeping := r.send("a", `{"raw":1,"damp":2,"wet":3}`).Time
	r.apply("t: number, h: number", "{select: {t: raw * 2, h: wet}}")

	r.reread(`{"dryRun":true}`, `"lost":{"h":1}`, "the field h would lose 1 value")
	r.want(r.removals, "[]")

	// Otherwise a crash could leave the rows of a pipeline unprotected.
	r.step = func() error {
		if r.column("h")[0] == nil && len(r.removals) == 0 {
			t.Error("a value is gone before it was announced")
		}
		return nil
	}
	r.reread(`{}`, `"lost":{"h":1}`, "the field h loses 1 value")
	r.want(r.column("h"), "[<nil> 3]")
	for _, removal := range r.removals {
		r.want(fmt.Sprintln(removal.Field, removal.Device, removal.Times.HasMillis(losing), removal.Times.HasMillis(keeping)), "h a true false\n")
	}
}

func TestAnEditOfATypeConcernsOnlyTheReadersOfItsChangedFields(t *testing.T) {
	r := newRig(t)
	reads := func(name string) func(string) bool { return func(field string) bool { return field == name } }
	r.apply("t: number, h: number", "{select: {t: raw, h: damp}}")
	sent := r.send("a", `{"raw":1,"damp":2}`).Time
	before := map[string]string{"t": fmt.Sprint(r.s.Uses(reads("t"))), "h": fmt.Sprint(r.s.Uses(reads("h"))[0].Drivers)}

	r.apply("t: number, h: number", "{select: {t: raw, h: damp * 2}}")
	r.want(r.s.Uses(reads("t")), before["t"])
	if use := r.s.Uses(reads("h"))[0]; !use.Arrived.HasMillis(sent) || fmt.Sprint(use.Devices) != "[a]" || fmt.Sprint(use.Drivers) == before["h"] {
		t.Errorf("a reader of the changed field gets %+v", use)
	}

	r.reread(`{}`)
	if use := r.s.Uses(reads("h"))[0]; !use.Arrived.IsEmpty() {
		t.Errorf("after the reread, the reader gets %+v", use)
	}
}
