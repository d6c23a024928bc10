package windows

import "testing"

func TestALeadAdvancesASharedWatermarkAtMostToTheArrival(t *testing.T) {
	const a, late, disorder = Hour, Minute, 2 * Second
	limited := Leads{Limited: true, From: Unset}
	for name, c := range map[string]struct {
		leads      Leads
		mode       TimeMode
		lead, want Tick
	}{
		"behind":            {limited, ByEvent, -Second, a - Second - disorder},
		"on time":           {limited, ByEvent, 0, a - disorder},
		"a second":          {limited, ByEvent, Second, a - disorder},
		"more":              {limited, ByEvent, Second + 1, a - late},
		"a timeline by key": {limited, ByEventPerKey, Minute, a + Minute - disorder},
		"without a limit":   {Leads{}, ByEvent, Minute, a + Minute - disorder},
		"during a switch":   {Leads{Limited: true, From: a + Second}, ByEvent, Minute, a + Second},
	} {
		line, key := NewTimeline(Policy{Late: late, OutOfOrder: disorder, Early: Hour, Leads: c.leads}, c.mode), []byte("k")
		if ts, v := line.Admit(key, a+c.lead, a); ts != a+c.lead || v != (Verdict{}) || line.Watermark(key) != c.want {
			t.Errorf("%s: the time %s with %+v, and the watermark %s, want %s", name, ts, v, line.Watermark(key), c.want)
		}
	}
}
