package tracker

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

func TestConditionsRaiseAndClear(t *testing.T) {
	for _, c := range []struct {
		name, holdFor, messages string // one message every 10 s
		want                    []string
	}{
		{"between the conditions nothing changes", "", "cool hot hot warm hot cool warm", []string{"d raised 10", "d cleared 50"}},
		{"the raising condition wins", "", "both both cool", []string{"d raised 0", "d cleared 20"}},
		{"NULL keeps an alarm", "", "hot null reset", []string{"d raised 0", "d cleared 20"}},
		{"a timer needs no further message", "25s", "hot", []string{"d raised 25"}},
		{"NULL keeps a timer", "25s", "hot null null cool", []string{"d raised 25", "d cleared 30"}},
		{"a false condition stops a timer", "25s", "hot warm hot", []string{"d raised 45"}},
		{"the clearing condition stops a timer", "25s", "hot reset", nil},
		{"a message at the end of the timer comes after the alarm", "10s", "hot cool", []string{"d raised 10", "d cleared 10"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			for _, restarts := range []bool{false, true} {
				h := newHarness(t, Options{}, hot(c.holdFor))
				for i, m := range strings.Fields(c.messages) {
					if h.send(10*i, "d", m); restarts {
						h.restart(at(10*i), 10*i)
					}
				}
				h.advance(1000)
				h.want(c.want...)
			}
		})
	}
}

func TestNormalMessagesLeaveNoState(t *testing.T) {
	h := newHarness(t, Options{}, hot("1m"))
	h.send(1, "a", "cool")
	h.send(2, "b", "hot")
	h.send(3, "b", "warm")
	if h.Used() != 0 || !h.Rule("hot").Idle() || h.NextDeadline("") != windows.Unlimited || strings.Count(h.dump(), "\n") != 1 {
		t.Errorf("%d bytes are used, and the records are:\n%s", h.Used(), h.dump())
	}
}

func TestAlarmHasTheNewestValuesThatHeld(t *testing.T) {
	h := newHarness(t, Options{}, hot("30s"))
	h.send(1, "d", "hot")
	h.send(2, "d", "hot")
	h.advance(31)
	h.send(40, "d", "hot")
	if got := string(h.List(Filter{}, at(50)).Alarms[0].Values); got != `{"n":2}` {
		t.Errorf("the values are %s", got)
	}
}

func TestEventTime(t *testing.T) {
	t.Run("an upload of old readings is judged by their times", func(t *testing.T) {
		h := newHarness(t, Options{}, timed("5m", ""))
		for i, m := range strings.Fields("hot hot cool hot hot hot hot cool") {
			h.send(10_000, "d", m, 100*i)
		}
		h.want("d raised 600", "d cleared 700")
	})
	t.Run("stale and early readings are ignored", func(t *testing.T) {
		h := newHarness(t, Options{}, timed("", ""))
		h.send(10, "d", "cool", 10)
		h.send(11, "d", "hot", 5)
		h.send(12, "d", "hot", 313)
		h.send(13, "slow", "hot", 5)
		if h.want("slow raised 5"); h.Rule("hot").Ignored() != (Ignored{Late: 1, Early: 1}) {
			t.Errorf("ignored: %+v", h.Rule("hot").Ignored())
		}
	})
	t.Run("readings are sorted within the tolerance", func(t *testing.T) {
		h := newHarness(t, Options{}, timed("", "10s"))
		h.send(100, "d", "cool", 10)
		h.send(101, "d", "hot", 5)
		h.restart(at(101), 101)
		h.advance(104)
		h.want()
		h.advance(105)
		h.want("d raised 5")
		h.advance(110)
		h.want("d cleared 10")
	})
	t.Run("the clock of a key runs on without messages", func(t *testing.T) {
		h := newHarness(t, Options{}, timed("1m", ""))
		h.send(1000, "d", "hot", 0)
		h.advance(1064)
		h.want()
		h.advance(1065)
		h.want("d raised 60")
		h.send(1070, "d", "cool", 50)
		h.want("d cleared 60")
	})
}

func TestEditsKeepAlarms(t *testing.T) {
	h := newHarness(t, Options{}, hot("1m"))
	h.send(0, "active", "hot")
	h.send(50, "waiting", "hot")
	h.advance(60)
	h.apply(70, hot("10s"))
	h.advance(70)
	h.want("active raised 60", "waiting raised 70")

	h.send(71, "stopped", "hot")
	edited := hot("10s")
	edited.When = "t > 40"
	h.apply(72, edited)
	h.advance(100)
	h.send(101, "active", "cool")
	h.want("active cleared 101")

	edited.Key = "site"
	h.apply(102, edited)
	h.want("waiting cleared 102 rule-changed")
}

func TestDeletionsClearAlarms(t *testing.T) {
	h := newHarness(t, Options{}, hot(""))
	h.send(1, "a", "hot")
	h.send(1, "b", "hot")
	h.DeviceDeleted("a", at(2))
	h.restart(at(2), 2)
	h.send(3, "a", "hot")
	h.want("a raised 1", "b raised 1", "a cleared 2 device-deleted")
	h.DeviceCreated("a", at(4))
	h.send(5, "a", "hot")
	h.finish(func() bool { return h.SetRule(alarm.Stored{Rule: hot(""), Created: at(6).Time()}, at(6)) })
	h.want("a raised 5", "a cleared 6 rule-deleted", "b cleared 6 rule-deleted")
	h.finish(func() bool { return h.DeleteRule("hot", at(7)) })
	if h.dump() != "" || h.Used() != 0 {
		t.Errorf("%d bytes are used, and the records are:\n%s", h.Used(), h.dump())
	}
}

func TestAVersionOfARuleBringsItsMuteOnce(t *testing.T) {
	h := newHarness(t, Options{}, hot(""))
	s := h.Rule("hot").Stored
	s.Applied, s.MutedUntil = at(1).Time(), at(100).Time()
	h.SetRule(s, at(1))
	h.send(2, "d", "hot")
	if err := h.Mute("hot", "", at(3), at(3)); err != nil {
		t.Fatal(err)
	}
	h.restart(at(3), 3)
	h.SetRule(s, at(3))
	h.send(4, "d", "cool")
	h.want("d raised 2 muted", "d cleared 4")
}

func TestAcknowledgeAndMute(t *testing.T) {
	h := newHarness(t, Options{}, hot(""))
	if _, err := h.Acknowledge(nil, "hot", "d", "ana", "", at(0)); !errors.Is(err, ErrNotActive) {
		t.Errorf("without an alarm: %v", err)
	}
	if err := h.Mute("cold", "", at(9), at(0)); !errors.Is(err, ErrNoRule) {
		t.Errorf("without a rule: %v", err)
	}
	if err := h.Mute("hot", "d", at(10), at(0)); err != nil {
		t.Fatal(err)
	}
	h.send(1, "d", "hot")
	h.send(1, "other", "hot")
	for _, note := range []string{"on the way", "again"} {
		h.restart(at(2), 2)
		if a, err := h.Acknowledge(nil, "hot", "d", "ana", note, at(2)); err != nil || a.Note != "on the way" || !a.Muted {
			t.Fatalf("%+v, %v", a, err)
		}
	}
	h.send(10, "d", "cool")
	if err := h.Mute("hot", "", at(20), at(11)); err != nil {
		t.Fatal(err)
	}
	h.restart(at(11), 11)
	h.send(12, "d", "hot")
	h.want("d raised 1 muted", "other raised 1", "d acknowledged 2 muted", "d cleared 10", "d raised 12 muted")
	if s := h.Status(at(12))[0]; s.Active != 2 || s.Unacknowledged != 2 || s.Muted != 2 {
		t.Errorf("%+v", s)
	}
}

func TestFlapping(t *testing.T) {
	h := newHarness(t, Options{}, hot(""))
	for i := range alarm.FlapRaises - 1 {
		h.send(i, "d", "hot")
		h.send(i, "d", "cool")
	}
	h.restart(at(5), 5)
	h.events = nil
	h.send(10, "d", "hot")
	h.send(3600, "d", "cool")
	h.want("d raised 10 flapping", "d cleared 3600")
}

func TestListPagesInOrder(t *testing.T) {
	urgent := hot("")
	urgent.Name, urgent.Severity = "urgent", alarm.Critical
	h := newHarness(t, Options{}, hot(""), urgent)
	for i := range 20 {
		h.send(i/2, fmt.Sprintf("d%02d", i), "hot")
	}
	h.send(30, "d19", "cool")
	names := func(f Filter) (list []string) {
		for range 100 {
			page := h.List(f, at(40))
			for _, a := range page.Alarms {
				list = append(list, a.Rule+" "+a.Key)
			}
			if f.After = page.Next; page.Next == nil {
				if page.Total != len(list) {
					t.Errorf("the total is %d, but the pages have %d alarms", page.Total, len(list))
				}
				break
			}
		}
		return list
	}
	all := names(Filter{All: true})
	if len(all) != 40 || !slices.Equal(all[:3], []string{"urgent d18", "urgent d16", "urgent d17"}) || all[19] != "hot d18" || all[38] != "urgent d19" {
		t.Errorf("all alarms: %q", all)
	}
	for _, limit := range []int{1, 3, 38, 39} {
		if got := names(Filter{Limit: limit}); !slices.Equal(got, all[:38]) {
			t.Errorf("in pages of %d: %q", limit, got)
		}
	}
	if got := names(Filter{Severity: alarm.Major, Key: "1", Devices: []string{"d01", "d02", "d01", "d19"}}); !slices.Equal(got, []string{"hot d01"}) {
		t.Errorf("filtered: %q", got)
	}
	if h.advance(30 + 7*24*3600); len(names(Filter{All: true})) != 38 {
		t.Error("cleared alarms are still listed after a week")
	}
}

func TestManyAlarmsComeInPieces(t *testing.T) {
	const devices = 2*pieceSize + 10
	h := newHarness(t, Options{}, silent("1m"))
	for i := range devices {
		h.DeviceChanged(fmt.Sprint(i), at(0))
	}
	if commits := h.advance(60); commits != 3 || len(h.events) != devices {
		t.Errorf("raising took %d commits and made %d events", commits, len(h.events))
	}
	if commits := h.finish(func() bool { return h.DeleteRule("silent", at(61)) }); commits != 3 || len(h.events) != 2*devices || h.Used() != 0 {
		t.Errorf("deleting took %d commits; there are %d events and %d bytes", commits, len(h.events), h.Used())
	}
}

func TestMemoryIsLimitedAndShared(t *testing.T) {
	const limit = 20_000
	h := newHarness(t, Options{MaxBytes: limit}, hot(""))
	for i := range 100 {
		h.send(1, fmt.Sprint(i), "hot")
	}
	first := h.Rule("hot")
	if raised := first.Active(); h.Used() > limit*3/4 || raised < 30 || first.Ignored().NoMemory != int64(100-raised) {
		t.Fatalf("%d alarms use %d bytes; ignored: %+v", raised, h.Used(), first.Ignored())
	}
	second := hot("")
	second.Name = "second"
	h.apply(2, second)
	h.send(3, "99", "hot")
	if h.Rule("second").Active() != 1 || first.Tracks("99") {
		t.Error("the second rule must find the memory that the first rule cannot have")
	}
	for i := range 5 {
		h.send(4, fmt.Sprint(i), "cool")
	}
	if h.send(5, "99", "hot"); !first.Tracks("99") || first.Tracks("0") || !first.Tracks("4") {
		t.Error("the oldest cleared alarms must give way to a new alarm")
	}
}
