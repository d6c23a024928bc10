package reread

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/devicetypes/driver/script"
)

func TestAnIdleHubReadsNothingAndARestartSurveysNothing(t *testing.T) {
	r := newRig(t)
	r.apply(number, tenths)
	r.send("a", `{"raw":100}`)
	r.slow = true
	r.lead()
	r.reads, r.scans = 0, 0
	edits := r.edits
	r.lead()
	r.want(r.reads, "0")
	r.tag(0, `{"unrelated":1}`)
	r.lead()
	r.want(r.reads, "1")
	r.watcher = nil
	r.lead()
	r.want(fmt.Sprint(r.scans, r.edits-edits, r.warns(0)), "0 0 false")
	r.want(string(rest.Marshal(record{Version: 1, Surveyed: checkpoint{2, 3}})), `{"version":1,"surveyed":{"sum":2,"at":3}}`)
}

func TestASurveyOfANewMemberWarnsIfItRunsOutOfTime(t *testing.T) {
	t.Parallel()
	for _, restart := range []bool{false, true} {
		t.Run(fmt.Sprint("restart=", restart), func(t *testing.T) {
			r := newRig(t)
			r.apply(number, tenths)
			r.send("a", `{"raw":100}`)
			r.send("b", `{"raw":200}`)
			r.lead()
			r.slow = true
			r.tag(1, `{"model":"th"}`)
			if restart {
				r.watcher = nil
			}
			r.lead()
			r.want(fmt.Sprint(r.warns(0, "a"), r.warns(0, "b")), "false true")
			r.want(strings.Contains(fmt.Sprint(r.s.Stale("th")), "may have been"), "true")
			r.reread(`{}`)
			r.want(r.warns(0), "false")
		})
	}
}

func TestTheClockAndRandomValuesOfADecoderAreNotStale(t *testing.T) {
	r := newRig(t)
	engine := script.NewEngine()
	defer engine.Close()
	r.s.Functions = engine
	const decoder = `{format: bytes, decoder: "function decodeUplink(i) { return {data: {t: %d, at: Date.now(), dice: Math.random()}} }"}`
	r.apply(number, fmt.Sprintf(decoder, 1))
	r.skew = 2
	r.send("a", "x")
	r.lead()
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[1] false")
	r.want(r.apply(number, fmt.Sprintf(decoder, 2)), "1")
	r.reread(`{}`)
	r.send("a", "y")
	r.reread(`{"dryRun":true}`)
	r.want(fmt.Sprint(r.column("t"), r.warns(0)), "[2 2] false")
}
