package tracker

import (
	"testing"

	"github.com/gemello/gemello/windows/remark"
)

func TestAClearingReadingIsLateOnlyIfItIsOlderThanTheRaisingValues(t *testing.T) {
	for measured, want := range map[int]int{800: 1, 1001: 0, 1700: 0} {
		h := newHarness(t, Options{}, hot("10m"))
		h.send(1000, "a", "hot")
		h.advance(1800)

		var kinds []remark.Kind
		report := func(e remark.Event) { kinds = append(kinds, e.Kind) }
		values := func() []byte { return []byte(`{"t":20}`) }
		h.Observe(h.Rule("hot"), &Observation{
			Key: "a", Arrival: at(1801), Measured: at(measured), When: False, Clear: True,
			Values: values, Present: values, Remarks: report,
		})

		if len(kinds) != want {
			t.Errorf("a reading of second %d has the remarks %v, want %d", measured, kinds, want)
		}
	}
}
