package placement

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestEqualNodesOwnEqualShares(t *testing.T) {
	// By rank alone these names get 5, 3 and 0 partitions.
	w := newWorld(t, 8, reporting("node-6el2o", "node-a4tej", "node-uvzla")...)
	w.wantOwned(2, 3, 3)
	for _, p := range w.processes {
		copies := 0
		for _, keeps := range p.copies {
			copies -= order(keeps)
		}
		if copies < 2 || copies > 3 {
			t.Errorf("%s keeps %d of 8 copies", p.Node, copies)
		}
	}
	if w.run(2 * time.Minute); w.moves > 0 {
		t.Errorf("%d partitions moved in a hub at rest", w.moves)
	}
}

func TestAPartitionMovesHomeWithinItsZone(t *testing.T) {
	members := reporting("a", "b", "c")
	members[0].Zone, members[1].Zone, members[2].Zone = "east", "east", "west"
	newWorld(t, 9, members...).wantOwned(3, 3, 3)
}

func TestAfterAKillTheCopiesTakeOverAtOnce(t *testing.T) {
	for victim := range 4 {
		w := newWorld(t, 16, reporting("a", "b", "c", "d")...)
		heirs := map[int32]*process{}
		for partition := range w.processes[victim].runs {
			heirs[partition] = w.processes[slices.IndexFunc(w.processes, func(p *process) bool { return p.copies[partition] })]
			if got := w.processes[0].table.Successor(partition); got != heirs[partition].Process {
				t.Errorf("the next owner of partition %d is %s, but %s has its copy", partition, got, heirs[partition].Node)
			}
		}
		w.processes[victim].dead = true
		w.run(Silence + tick)
		for partition, heir := range heirs {
			if !heir.runs[partition] {
				t.Errorf("%s has the copy of partition %d and has not taken it", heir.Node, partition)
			}
		}
		w.run(time.Minute)
		if w.wantOwned(0, 5, 5, 6); w.turns > 0 || w.moves > len(heirs)+1 {
			t.Errorf("%d moves for %d partitions; %d times a node stepped aside or came back", w.moves, len(heirs), w.turns)
		}
	}
}

func TestANodeThatIsCutOffStepsAsideAndComesBack(t *testing.T) {
	w := newWorld(t, 8, reporting("a", "b", "c")...)
	w.cut(0, 1)
	w.cut(0, 2)
	if w.run(cutFor); w.aside() != "" || w.moves > 0 {
		t.Fatalf("within %s %q stepped aside and %d partitions moved", cutFor, w.aside(), w.moves)
	}
	w.run(3 * time.Second)
	w.wantServed("a")
	if why, _ := w.processes[0].table.Aside(); !slices.Equal(why.Unreached, []string{"b", "c"}) || why.NoLog {
		t.Errorf("a stepped aside because of %+v", why)
	}
	if got := w.processes[1].table.Reach(w.now)[0]; got.Node != "a" || got.Member || !got.Aside || got.NoLog {
		t.Errorf("b knows of a: %+v", got)
	}
	w.run(time.Minute)
	clear(w.broken)
	w.run(healedFor + 2*time.Second)
	w.wantServed("")
	w.run(steady + 10*time.Second)
	if w.wantOwned(2, 3, 3); w.turns != 2 {
		t.Errorf("%d times a node stepped aside or came back, want 2", w.turns)
	}
}

// A node that hears nothing tells the others by gossip that they are dead, and for a moment they
// believe it.
func TestWinnersThatLostSightOfEachOtherAgreeOnWhoTakesOver(t *testing.T) {
	w := newWorld(t, 8, reporting("a", "b", "c")...)
	w.cut(0, 1)
	w.cut(0, 2)
	w.cut(1, 2)
	w.run(2 * time.Second)
	delete(w.broken, [2]int{1, 2})
	w.run(3 * time.Second)
	for partition := range w.processes[0].runs {
		if b, c := w.processes[1].table.Successor(partition), w.processes[2].table.Successor(partition); b != c {
			t.Errorf("b expects %s to take partition %d, c expects %s", b, partition, c)
		}
	}
	w.run(7 * time.Second)
	w.wantServed("a")
}

func TestALinkThatComesAndGoesMovesNothing(t *testing.T) {
	w := newWorld(t, 8, reporting("a", "b", "c")...)
	for range 10 {
		w.cut(0, 2)
		w.run(3 * time.Second)
		clear(w.broken)
		w.run(2 * time.Second)
	}
	if w.turns > 0 || w.moves > 0 {
		t.Errorf("%d turns and %d moves", w.turns, w.moves)
	}
}

func TestTheLoserOfACutTakesOverWhenTheWinnerDies(t *testing.T) {
	w := newWorld(t, 3, reporting("a", "b")...)
	winner := slices.Index(w.owned(), 2)
	w.cut(0, 1)
	w.run(10 * time.Second)
	w.wantServed(w.processes[1-winner].Node)
	w.processes[winner].dead = true
	w.run(gap + 2*time.Second)
	w.wantServed("")
}

func TestACutOffOwnerThatCommitsSlowlyIsNotFenced(t *testing.T) {
	members := reporting("a", "b")
	table := NewTable(members[0], 1, 1, 0)
	table.SetMembers(members, 0)
	table.Committed(0, Commit{Process: "b-1", Node: "b"}, 0)
	table.SetMembers(members[:1], 0)
	now := tick
	for ; now < time.Minute; now += tick {
		table.Answered(now)
		table.Reported(Report{Process: "b-1", Node: "b", Weight: 1}, now)
		if len(table.Steps(now, func(int32) bool { return true })) > 0 {
			break
		}
	}
	if now != Standstill {
		t.Errorf("the partition is taken after %s without a commit, want %s", now, Standstill)
	}
}

func TestANodeWithoutTheLogIsNoNextOwnerAndKeepsNoCopy(t *testing.T) {
	w := newWorld(t, 8, reporting("a", "b", "c")...)
	a, b, c := w.processes[0], w.processes[1], w.processes[2]
	a.noLog = true
	w.run(gap + 2*time.Second)
	for partition := range b.runs {
		if got := b.table.Successor(partition); got != c.Process || !c.copies[partition] {
			t.Errorf("the next owner of partition %d is %s; c keeps a copy: %v", partition, got, c.copies[partition])
		}
	}
	if got := b.table.Reach(w.now)[0]; !got.NoLog || !got.Member {
		t.Errorf("b knows of a: %+v", got)
	}
	w.run(Standstill - gap - time.Second)
	w.wantServed("a")
	w.run(40 * time.Second)
	a.noLog = false
	w.run(steady + 15*time.Second)
	w.wantServed("")
	w.wantOwned(2, 3, 3)
}

func TestNobodyStepsAsideWhenTheLogIsDownForAll(t *testing.T) {
	w := newWorld(t, 8, reporting("a", "b", "c")...)
	copies := maps.Clone(w.processes[0].copies)
	for _, down := range []bool{true, false} {
		for _, p := range w.processes {
			p.noLog = down
			w.run(500 * time.Millisecond)
		}
		w.run(time.Minute)
		if w.turns > 0 || w.moves > 0 || !maps.Equal(copies, w.processes[0].copies) {
			t.Errorf("log down %v: %d turns, %d moves, copies %v in place of %v", down, w.turns, w.moves, w.processes[0].copies, copies)
		}
	}
}

func TestEachFurtherLossByStandingStillCostsTwiceAsMuch(t *testing.T) {
	members := reporting("a", "b")
	table := NewTable(members[0], 1, 1, 0)
	now := time.Duration(0)
	lose := func() time.Duration {
		table.parts[0].taken = true
		table.Committed(0, Commit{Process: "a-1", Node: "a"}, now)
		table.Committed(0, Commit{Process: "b-1", Node: "b"}, now)
		return table.parts[0].notBefore - now
	}
	for _, want := range []time.Duration{30 * time.Second, time.Minute, 2 * time.Minute, 4 * time.Minute, 8 * time.Minute, 10 * time.Minute, 10 * time.Minute} {
		if got := lose(); got != want {
			t.Fatalf("waits %s, want %s", got, want)
		}
		now += want + time.Second
	}
	if now += forgiveAfter; lose() != steady {
		t.Error("an old loss still counts")
	}
}

func TestAnyCutSettlesWithoutAFenceAndHeals(t *testing.T) {
	for seed := range uint64(25) {
		rng := rand.New(rand.NewPCG(seed, 6))
		members := reporting("a", "b", "c", "d", "e")[:2+rng.IntN(4)]
		for i := range members[1:] {
			members[1+i].Weight = []int{0, 1, 1, 1, 2}[rng.IntN(5)]
		}
		w := newWorld(t, 6, members...)
		for range 2 {
			clear(w.broken)
			for range 1 + rng.IntN(2*len(members)) {
				w.cut(rng.IntN(len(members)), rng.IntN(len(members)))
			}
			w.run(15 * time.Second)
			for turns, end := w.turns, w.now+40*time.Second; w.now < end; w.run(5 * time.Second) {
				if w.turns != turns {
					t.Fatalf("seed %d: a node stepped aside or came back at %s, long after the cut %v", seed, w.now, w.broken)
				}
			}
			if w.unserved() >= 0 || w.fences > 0 {
				t.Fatalf("seed %d: cut %v: partition %d is out of reach, %d fences; aside %q, owned %v", seed, w.broken, w.unserved(), w.fences, w.aside(), w.owned())
			}
		}
		clear(w.broken)
		w.run(6 * time.Second)
		w.wantServed("")
	}
}
