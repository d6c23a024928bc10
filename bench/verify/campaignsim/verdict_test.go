package campaignsim

import (
	"testing"
	"time"
)

func TestTheVerdictDetectsEachMistake(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(1000+second, 0) }
	device := func(offer, installing, succeeded int64) *history {
		return &history{offers: []time.Time{at(offer)}, installing: at(installing), succeeded: at(succeeded)}
	}
	type counts struct{ lost, doubled, early, wrong int }
	for name, c := range map[string]struct {
		spoil func(h map[string]*history, rows map[string][]string)
		want  counts
	}{
		"no mistake":              {func(map[string]*history, map[string][]string) {}, counts{}},
		"a late device":           {func(h map[string]*history, _ map[string][]string) { h["b"] = device(1, 20, 21) }, counts{}},
		"no offer":                {func(h map[string]*history, _ map[string][]string) { delete(h, "c") }, counts{lost: 1}},
		"two offers":              {func(h map[string]*history, _ map[string][]string) { h["a"].offers = append(h["a"].offers, at(9)) }, counts{doubled: 1}},
		"the wait is cut short":   {func(h map[string]*history, _ map[string][]string) { h["c"] = device(6, 8, 9) }, counts{early: 1}},
		"a device is installing":  {func(h map[string]*history, _ map[string][]string) { h["b"] = device(1, 2, 20) }, counts{early: 1}},
		"too many in first stage": {func(h map[string]*history, _ map[string][]string) { h["c"] = device(2, 3, 4) }, counts{early: 1}},
		"an outcome is missing":   {func(_ map[string]*history, rows map[string][]string) { rows["a"] = []string{"installing"} }, counts{wrong: 1}},
		"a bystander":             {func(h map[string]*history, _ map[string][]string) { h["x"] = device(8, 9, 10) }, counts{wrong: 1}},
	} {
		histories := map[string]*history{"a": device(0, 1, 4), "b": device(1, 2, 5), "c": device(7, 8, 9)}
		rows := map[string][]string{"a": {"succeeded"}, "b": {"succeeded"}, "c": {"succeeded"}}
		c.spoil(histories, rows)
		var v Verdict
		v.judgeDevices([]string{"a", "b", "c"}, histories, rows)
		v.judgeStages(histories, []int{2, 3}, 2*time.Second)
		if got := (counts{v.Lost, v.Doubled, v.Early, v.Wrong}); got != c.want || v.Passed() != (c.want == counts{}) {
			t.Errorf("%s: %s %q, want %+v", name, &v, v.Findings, c.want)
		}
	}
}
