package placement

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// story tells one process what happens and notes what it does.
type story struct {
	t     *testing.T
	table *Table
	now   time.Duration
	cold  bool // it has no copies
}

func member(node string) Member { return Member{Process: node + "-1", Node: node, Weight: 1} }

// tell returns a story of node self in a hub of one partition, with members by name in
// their rank for it.
func tell(t *testing.T, self int, members int) (*story, []Member) {
	var nodes []Claimant
	for i := range members {
		nodes = append(nodes, Claimant{fmt.Sprintf("node%d", i), 1})
	}
	var list []Member
	for _, n := range Rank(nodes, 0) {
		list = append(list, member(n))
	}
	s := &story{t: t, table: NewTable(list[self], 1, 1, 0)}
	s.table.SetMembers(list, 0)
	return s, list
}

// tellOfMove returns a story of the first of two members. The second has no claim, so the partition does not
// belong to it even while it is the owner.
func tellOfMove(t *testing.T) (*story, []Member) {
	s, list := tell(t, 0, 2)
	list[1].Weight = 0
	s.table.SetMembers(list, 0)
	return s, list
}

// until lets the time pass in small steps; the log answers, and the owner commits if it is
// named. It returns the first steps and when they came.
func (s *story) until(end time.Duration, owner string) string {
	for ; s.now <= end; s.now += 100 * time.Millisecond {
		s.table.Answered(s.now)
		if owner != "" {
			s.table.Committed(0, Commit{Process: owner, Node: strings.TrimSuffix(owner, "-1"), Offset: int64(s.now)}, s.now)
		}
		if steps := s.table.Steps(s.now, func(int32) bool { return !s.cold }); len(steps) > 0 {
			if steps[0].AskFrom != "" {
				return fmt.Sprintf("asks %s at %s", steps[0].AskFrom, s.now)
			}
			return fmt.Sprintf("takes at %s", s.now)
		}
	}
	return "waits"
}

func (s *story) want(got, want string) {
	s.t.Helper()
	if got != want {
		s.t.Errorf("it %s, want: %s", got, want)
	}
}

func TestANewPartitionGoesToTheFirstInRank(t *testing.T) {
	for i, want := range []string{"takes at 0s", "takes at 5s", "takes at 10s"} {
		s, _ := tell(t, i, 3)
		s.want(s.until(20*time.Second, ""), want)
	}
}

func TestADeadOwnerIsFollowedByTheNextInRank(t *testing.T) {
	for i, want := range []string{"", "takes at 2.9s", "takes at 7.9s"} {
		if i == 0 {
			continue
		}
		s, list := tell(t, i, 3)
		s.want(s.until(900*time.Millisecond, list[0].Process), "waits")
		s.until(1100*time.Millisecond, "")
		s.table.SetMembers(list[1:], s.now)
		s.want(s.until(20*time.Second, ""), want)
	}
}

func TestAnOwnerThatIsCutOffFromTheOthersKeepsWhatItHas(t *testing.T) {
	s, list := tell(t, 1, 3)
	s.until(time.Second, list[0].Process)
	s.table.SetMembers(list[1:], s.now)
	s.want(s.until(5*time.Minute, list[0].Process), "waits")
}

func TestAMemberThatStandsStillIsFollowedLater(t *testing.T) {
	s, list := tell(t, 1, 2)
	s.until(time.Second, list[0].Process)
	s.want(s.until(time.Minute, ""), "takes at 16s") // Standstill and one turn after its last commit
}

func TestNobodyFollowsAnOwnerWhileTheLogIsSilent(t *testing.T) {
	s, list := tell(t, 1, 2)
	s.until(time.Second, list[0].Process)
	s.table.SetMembers(list[1:], s.now)
	s.now = time.Minute
	if steps := s.table.Steps(s.now, func(int32) bool { return true }); steps != nil {
		t.Fatalf("takes %v although the log does not answer", steps)
	}
	// It answers again: the owner gets the time that it would have had.
	s.want(s.until(2*time.Minute, ""), "takes at 1m2s")
}

func TestANodeGoesOnWithWhatItsEarlierProcessHad(t *testing.T) {
	s, list := tell(t, 1, 2)
	s.table.Committed(0, Commit{Process: list[1].Node + "-0", Node: list[1].Node, Offset: 7}, 0)
	s.want(s.until(time.Minute, ""), "takes at 0s") // although it is the second in rank
	s, list = tell(t, 0, 2)
	s.table.Committed(0, Commit{Process: list[0].Node + "-0", Node: list[0].Node, Offset: 7}, 0)
	s.want(s.until(time.Minute, ""), "takes at 0s")
}

func TestAPartitionMovesToWhereItBelongs(t *testing.T) {
	s, list := tellOfMove(t)
	s.want(s.until(time.Minute, list[1].Process), "asks "+list[1].Process+" at 30s")
	s.now += 100 * time.Millisecond
	s.want(s.until(time.Minute, list[1].Process), "asks "+list[1].Process+" at 35s")
	s.table.Committed(0, Commit{Process: list[1].Process, Offset: 1 << 40, Released: true}, s.now)
	s.want(s.until(time.Minute, ""), "takes at 35s")

	s, list = tellOfMove(t)
	s.cold = true
	s.want(s.until(time.Minute, list[1].Process), "waits")
	list[1].Leaving = true
	s.table.SetMembers(list, s.now)
	s.want(s.until(2*time.Minute, list[1].Process), "asks "+list[1].Process+" at 1m5.1s")
	s.table.Refused(0, s.now)
	s.now += 100 * time.Millisecond
	s.want(s.until(2*time.Minute, list[1].Process), "asks "+list[1].Process+" at 1m5.6s")

	s, list = tell(t, 0, 2)
	s.until(time.Second, list[1].Process)
	list[1].Leaving = true
	s.table.SetMembers(list, s.now)
	s.want(s.until(time.Minute, list[1].Process), "asks "+list[1].Process+" at 1.1s")

	s, list = tell(t, 1, 2)
	s.want(s.until(time.Minute, list[0].Process), "waits")
}

func TestWhatWasLostByStandingStillIsNotAskedForSoon(t *testing.T) {
	s, list := tellOfMove(t)
	s.want(s.until(0, ""), "takes at 0s")
	s.table.Committed(0, Commit{Process: list[0].Process, Node: list[0].Node, Offset: 1}, s.now)
	if moved, lost := s.table.Committed(0, Commit{Process: list[1].Process, Node: list[1].Node, Offset: 2}, s.now); !moved || !lost {
		t.Fatalf("moved %v, lost %v", moved, lost)
	}
	if p, claim := s.table.Owner(0); p != list[1].Process || claim != 2 || s.table.Taken(0) {
		t.Errorf("owner %s since %d, taken %v", p, claim, s.table.Taken(0))
	}
	s.want(s.until(time.Hour, list[1].Process), "asks "+list[1].Process+" at 30s")
}

func TestWhoTakesNothing(t *testing.T) {
	for name, change := range map[string]func(*Member){
		"a gateway":       func(m *Member) { m.Weight = 0 },
		"one that leaves": func(m *Member) { m.Leaving = true },
	} {
		s, list := tell(t, 0, 2)
		change(&list[0])
		s.table.SetMembers(list, 0)
		if got := s.until(time.Minute, ""); got != "waits" {
			t.Errorf("%s %s", name, got)
		}
	}
	s, list := tell(t, 0, 2)
	list[0].Full = true
	s.table.SetMembers(list, 0)
	s.want(s.until(time.Minute, ""), "takes at 5s") // behind the other
}

func TestTheCopyIsInAnotherZoneAndTakesOverFirst(t *testing.T) {
	s, list := tell(t, 2, 3)
	list[0].Zone, list[1].Zone, list[2].Zone = "east", "east", "west"
	s.table.SetMembers(list, 0)
	s.until(time.Second, list[0].Process)
	if !s.table.KeepsCopy(0, s.now) {
		t.Error("the only node of the other zone keeps no copy")
	}
	s.table.SetMembers(slices.Clone(list[1:]), s.now)
	s.want(s.until(time.Minute, ""), "takes at 3s")
}

func TestANodeWithAFullDiskKeepsNoCopyIfAnotherCan(t *testing.T) {
	for i, want := range []bool{false, false, true} {
		s, list := tell(t, i, 3)
		list[1].Full = true
		s.table.SetMembers(list, 0)
		s.until(time.Second, list[0].Process)
		if s.table.KeepsCopy(0, s.now) != want {
			t.Errorf("%s keeps a copy: %v", list[i].Node, !want)
		}
	}
}

func TestNoCopyIsBegunWhileThePartitionsOfALostNodeAreTaken(t *testing.T) {
	s, list := tell(t, 2, 3)
	s.until(10*time.Second, list[0].Process)
	if s.table.KeepsCopy(0, s.now) {
		t.Fatal("the copy is not with the next in rank")
	}
	s.table.SetMembers([]Member{list[0], list[2]}, s.now)
	began := s.now
	for !s.table.KeepsCopy(0, s.now) && s.now < time.Minute {
		s.now += 100 * time.Millisecond
	}
	if got := s.now - began; got != quiet {
		t.Errorf("the copy that was lost is begun again after %s, not %s", got, quiet)
	}
	s.table.SetMembers([]Member{list[2]}, s.now)
	if !s.table.KeepsCopy(0, s.now) {
		t.Error("a copy ends at the very moment when it is needed")
	}
}

func TestOfTwoThatTakeAPartitionOneGivesWay(t *testing.T) {
	s, list := tellOfMove(t)
	s.want(s.until(0, ""), "takes at 0s")
	if _, lost := s.table.Committed(0, Commit{Process: list[1].Process, Node: list[1].Node, Offset: 2}, s.now); !lost || s.table.Taken(0) {
		t.Errorf("lost %v, taken %v", lost, s.table.Taken(0))
	}
	s.want(s.until(time.Hour, list[1].Process), "asks "+list[1].Process+" at 30s")
}

// Messages say since when their sender has the partition. Not all processes have seen the
// same checkpoints.
func TestWhoIsOutdated(t *testing.T) {
	s, list := tell(t, 0, 3)
	s.table.Committed(0, Commit{Process: list[1].Process, Offset: 50}, 0)
	s.table.Committed(0, Commit{Process: list[1].Process, Offset: 60}, 0)
	for _, tt := range []struct {
		process string
		claim   int64
		want    bool
	}{
		{list[1].Process, 10, false}, // the owner, since before this process looked
		{list[2].Process, 40, true},
		{list[2].Process, 61, false}, // it has taken the partition, which is not known here yet
	} {
		if got := s.table.Outdated(0, tt.process, tt.claim); got != tt.want {
			t.Errorf("%s since %d is outdated: %v", tt.process, tt.claim, got)
		}
	}
}

func TestWhoComesLaterInRankGivesWayToAnotherThatTakesAPartition(t *testing.T) {
	s, list := tell(t, 1, 2)
	s.table.Committed(0, Commit{Process: "gone-1", Node: "gone"}, 0)
	s.want(s.until(time.Minute, ""), "takes at 7s")
	if !s.table.TakenBy(0, list[0].Process, s.now) || s.table.Taken(0) {
		t.Error("it goes on beside the first in rank")
	}
	s.want(s.until(2*time.Minute, ""), "takes at 27s") // the first did not get there

	s, list = tell(t, 0, 2)
	s.want(s.until(time.Minute, ""), "takes at 0s")
	if s.table.TakenBy(0, list[1].Process, s.now) || !s.table.Taken(0) {
		t.Error("it gives way to the second in rank")
	}
	s, list = tell(t, 1, 2)
	s.table.TakenBy(0, list[0].Process, 0)
	s.table.SetMembers(list[1:], 0)
	s.want(s.until(time.Minute, ""), "takes at 0s") // the other is gone
}
