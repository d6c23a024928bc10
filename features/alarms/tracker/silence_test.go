package tracker

import (
	"testing"

	"github.com/gemello/gemello/windows"
)

const hour = 3600

func TestSilence(t *testing.T) {
	h := newHarness(t, Options{}, silent("1m"))
	h.DeviceChanged("never", at(-500))
	h.send(10, "once", "null")
	h.DeviceCreated("new", at(30))
	h.advance(59)
	h.want()
	h.advance(75)
	h.want("never raised 60", "once raised 70")
	h.send(95, "new", "null") // before the watermark has reached its deadline
	h.send(96, "once", "null")
	h.DeviceDeleted("never", at(97))
	h.want("new raised 90", "new cleared 95", "once cleared 96", "never cleared 97 device-deleted")
	h.advance(1000)
	h.want("new raised 155", "once raised 156")
}

func TestAnOutageRaisesNoSilence(t *testing.T) {
	for _, c := range []struct {
		silent    string
		lastClock windows.Tick
		back, due int
	}{
		{"10m", at(20), 5 * hour, 5*hour + 600},
		{"24h", at(20), 3 * hour, 27 * hour}, // the stored bound is an eighth of the time ahead
		{"24h", at(26 * hour), 27 * hour, 29 * hour},
		{"24h", at(20), 72 * hour, 96 * hour},
		{"24h", windows.Unset, 30 * hour, 54 * hour},
	} {
		h := newHarness(t, Options{}, silent(c.silent))
		h.send(0, "d", "null")
		h.restart(c.lastClock, c.back)
		h.restart(at(c.back), c.back) // a short outage must not shorten the grace
		h.DeviceChanged("d", at(c.back))
		h.advance(c.due - 1)
		h.want()
		if h.advance(c.due); len(h.events) != 1 {
			t.Errorf("%+v: %d alarms are raised", c, len(h.events))
		}
	}
}

func TestRegularMessagesAreRarelyStored(t *testing.T) {
	for d, want := range map[string]int{"10m": 0, "8h": 8} {
		h, records := newHarness(t, Options{}, silent(d)), 0
		for minute := range 8 * 60 {
			h.send(60*minute, "d", "null")
			_, written := h.Take()
			records += len(written)
		}
		if records != want {
			t.Errorf("silent for %s: %d records, want %d", d, records, want)
		}
	}
}

func TestKeysOfARuleSurviveARestart(t *testing.T) {
	r := silent("1m")
	r.Key = "site"
	h := newHarness(t, Options{}, r)
	h.send(1, "milan", "null")
	h.restart(at(2), 3)
	h.advance(100)
	h.want("milan raised 63")
}

func TestSilenceFollowsTheSelectedDevices(t *testing.T) {
	selected := map[string]bool{"a": true}
	r := silent("1m")
	r.Devices = "tags.site = 'milan'"
	h := newHarness(t, Options{Selects: func(_ *Rule, id string) bool { return selected[id] }}, r)
	h.DeviceChanged("a", at(0))
	h.DeviceChanged("b", at(0))
	h.advance(100)
	selected["a"], selected["b"] = false, true
	h.DeviceChanged("a", at(110))
	h.DeviceChanged("b", at(110))
	h.advance(1000)
	h.want("a raised 60", "a cleared 110 device-not-selected", "b raised 110")
}

func TestASilenceDuringAMuteIsMutedHoweverFarTheWatermarkJumps(t *testing.T) {
	h := newHarness(t, Options{}, silent("1m"))
	h.send(1, "a", "null")
	if err := h.Mute("silent", "a", at(100), at(2)); err != nil {
		t.Fatal(err)
	}
	h.advance(200)
	h.want("a raised 61 muted")
}

func TestADeletionInAnotherPartitionDoesNotLetStragglersIn(t *testing.T) {
	h := newHarness(t, Options{}, silent("1m"))
	h.DeviceDeleted("a", at(10))
	h.DeviceDeleted("b", at(1000))
	h.send(11, "a", "null")
	h.advance(2000)
	h.want()
}
