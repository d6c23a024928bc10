package placement

import (
	"testing"
	"time"
)

func TestASuccessorIsWhoTakesOverWhenTheOwnerDies(t *testing.T) {
	for _, zones := range [][3]string{{"", "", ""}, {"east", "east", "west"}, {"east", "west", "east"}} {
		want := ""
		s, list := tell(t, 0, 3)
		for i := range list {
			list[i].Zone = zones[i]
		}
		s.table.SetMembers(list, 0)
		s.until(time.Second, list[0].Process)
		want = s.table.Successor(0)
		for i := 1; i < 3; i++ {
			s, _ := tell(t, i, 3)
			s.table.SetMembers(list, 0)
			s.until(time.Second, list[0].Process)
			if got := s.table.Successor(0); got != want {
				t.Errorf("%v: %s expects %s, %s expects %s", zones, list[0].Node, want, list[i].Node, got)
			}

			other, _ := tell(t, 3-i, 3)
			other.table.SetMembers(list, 0)
			other.until(time.Second, list[0].Process)
			s.table.Reported(other.table.Report(nil), s.now) // says whether the other survivor is next

			s.table.SetMembers(list[1:], s.now)
			if took := s.until(4*time.Second, "") == "takes at 3s"; took != (list[i].Process == want) {
				t.Errorf("%v: %s takes the partition: %v, but the successor is %s", zones, list[i].Node, took, want)
			}
		}
	}
	s, list := tell(t, 0, 1)
	s.until(time.Second, list[0].Process)
	if got := s.table.Successor(0); got != "" {
		t.Errorf("a node that is alone is followed by %s", got)
	}
}

func TestMovesAreForetold(t *testing.T) {
	s, list := tellOfMove(t)
	moves := func(cold bool) Move {
		t.Helper()
		m := s.table.Moves(s.now, func(int32) bool { return !cold })
		if len(m) != 1 || m[0].From != list[1].Process {
			t.Fatalf("%+v", m)
		}
		return m[0]
	}
	s.until(10*time.Second-1, list[1].Process)
	if m := moves(false); m.In != 20*time.Second || m.Asked || m.Cold {
		t.Errorf("after 10 s: %+v", m)
	}
	if m := moves(true); !m.Cold {
		t.Errorf("without a copy: %+v", m)
	}
	s.want(s.until(time.Minute, list[1].Process), "asks "+list[1].Process+" at 30s")
	if m := moves(false); m.In != 0 || !m.Asked {
		t.Errorf("when the owner was asked: %+v", m)
	}
	s.table.Committed(0, Commit{Process: list[0].Process, Node: list[0].Node, Offset: 1 << 50}, s.now)
	if m := s.table.Moves(s.now, func(int32) bool { return true }); m != nil {
		t.Errorf("of a partition that is there: %+v", m)
	}
}
