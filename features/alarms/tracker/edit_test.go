package tracker

import (
	"testing"

	"github.com/gemello/gemello/device/alarm"
)

func TestWhatWasDueBeforeAnEditHappensAlthoughTheWatermarkTrails(t *testing.T) {
	h := newHarness(t, Options{}, hot("10s"), silent("15s"))
	h.send(1, "a", "hot")
	edited := hot("10s")
	edited.When = "t > 40"
	h.apply(20, edited)
	h.apply(20, silent("1h"))
	h.want("a raised 11", "a raised 16")
}

func TestWhatAnEditMakesDueIsMutedAsOfTheEdit(t *testing.T) {
	h := newHarness(t, Options{}, timed("1h", ""))
	h.send(1, "a", "hot")
	if err := h.Mute("hot", "", at(50), at(2)); err != nil {
		t.Fatal(err)
	}
	h.apply(100, timed("10s", ""))
	h.advance(100)
	h.want("a raised 11")
}

func TestALongerSilenceAfterARestartIsNotRaisedEarly(t *testing.T) {
	h := newHarness(t, Options{}, silent("10m"))
	h.send(50*hour, "a", "null")
	h.restart(at(50*hour), 50*hour+1)
	h.DeviceChanged("a", at(0))
	h.apply(50*hour+2, silent("24h"))
	h.advance(74 * hour)
	h.want()
	h.advance(75 * hour)
	h.want("a raised 266401")
}

func TestTheGraceOfAnOutageFitsEachVersionOfARule(t *testing.T) {
	h := newHarness(t, Options{})
	h.restart(at(0), 1000)
	h.apply(10, silent("1h")) // was stored during the outage
	h.DeviceChanged("a", at(10))
	h.advance(4000)
	h.want()

	h.restart(at(4000), 4000)
	h.DeviceChanged("a", at(10))
	h.apply(4001, silent("1m"))
	h.advance(5000)
	h.want("a raised 4060")
}

func TestAnotherLongRuleDoesNotAddToTheDelayOfARestart(t *testing.T) {
	h := newHarness(t, Options{}, silent("16h"))
	h.send(0, "a", "null")
	h.restart(at(3*hour), 3*hour)
	h.apply(3*hour, alarm.Rule{Name: "shorter", Silent: "8h"})
	h.finish(func() bool { return h.DeleteRule("shorter", at(3*hour)) })
	h.restart(at(6*hour), 6*hour)
	h.advance(30 * hour)
	h.want("a raised 64800")
}
