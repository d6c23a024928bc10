package placement

import (
	"testing"
	"time"
)

func stallingWorld(t *testing.T, nodes ...string) *world {
	w := newWorld(t, 6, reporting(nodes...)...)
	for _, p := range w.processes {
		p.table.SetFailureTimeout(12 * time.Second)
	}
	return w
}

func TestASilenceWithinTheFailureTimeoutChangesNothing(t *testing.T) {
	w := stallingWorld(t, "a", "b", "c")
	w.processes[0].noLog = true
	w.run(10500 * time.Millisecond)
	for _, r := range w.processes[1].table.Reach(w.now) {
		if r.NoLog {
			t.Errorf("node %s is reported to have lost the log", r.Node)
		}
	}
	w.processes[0].noLog = false
	w.cut(0, 1)
	w.run(11 * time.Second)
	if w.moves != 0 || w.turns != 0 {
		t.Errorf("%d partitions have moved, and nodes stepped aside or came back %d times", w.moves, w.turns)
	}
	if w.run(10 * time.Second); w.turns != 1 {
		t.Errorf("%d nodes have stepped aside for a lasting split, want 1", w.turns)
	}
}

func TestALongFailureTimeoutDoesNotDelayFailover(t *testing.T) {
	for dead := range 2 {
		w := stallingWorld(t, "a", "b")
		w.processes[dead].dead = true
		w.run(3500 * time.Millisecond)
		w.wantServed("")
		if w.run(time.Minute); w.turns != 0 {
			t.Error("the survivor has stepped aside for a dead node")
		}
	}
}
