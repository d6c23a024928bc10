package windows

import (
	"bytes"
	"testing"
)

func producers(early Tick) *Timeline {
	return NewTimeline(Policy{Late: 10 * Second, Early: early, ProducerTime: true}, ByEvent)
}

// Semantics 1.2a: steps have no bound; what lies beyond the wall clock and the tolerance
// counts as the idle clock.
func TestProducersTimestampsAheadOfTheWallClockHaveNoSay(t *testing.T) {
	tl := producers(5 * Minute)
	tl.SetGuard(Guard{Wall: 100 * Day, Idle: 100 * Day})
	year := 365 * Day
	for i, c := range []struct {
		stamp, arrival Tick
		byLog          bool
	}{
		{stamp: 0, arrival: 0},
		{stamp: 90 * Day, arrival: 90 * Day},
		{stamp: Hour, arrival: Hour}, // behind the clock, and its own all the same
		{stamp: 100*Day + 5*Minute, arrival: 100*Day + 5*Minute},
		{stamp: 100*Day + 5*Minute + 1, arrival: 100*Day + 5*Minute}, // the clock stands there
		{stamp: 130 * year, arrival: 100*Day + 5*Minute},
		{stamp: 101 * Day, arrival: 101 * Day, byLog: true}, // no producer's clock is wrong there
	} {
		a := tl.ArrivalOf(c.stamp, c.byLog)
		if tl.Admit(nil, a, a); a != c.arrival {
			t.Errorf("record %d, stamped %v, arrives at %v, want %v", i, c.stamp, a, c.arrival)
		}
	}
	tl.SetGuard(Guard{Wall: 110 * Day, Idle: 105 * Day})
	if a := tl.ArrivalOf(130*year, false); a != 105*Day {
		t.Errorf("it counts as %v, not as the idle clock", a)
	}
}

// A tolerance shorter than the age that a look may have would put aside what was
// written since.
func TestGuardLetsPassWhatWasWrittenSinceTheLook(t *testing.T) {
	tl := producers(Millisecond)
	tl.SetGuard(Guard{Wall: Day, Idle: Day})
	if a := tl.ArrivalOf(Day+GuardEvery, false); a != Day+GuardEvery {
		t.Errorf("a record of a second later arrives at %v", a)
	}
}

// What releases without looks committed is replayed by their rule: one wild clock
// moves the arrival clock by the early tolerance at most, the first one excepted.
func TestWithoutALookTheArrivalClockRisesByTheEarlyTolerance(t *testing.T) {
	tl := producers(5)
	for _, c := range []struct{ stamp, arrival Tick }{{1000, 1000}, {1001, 1001}, {1 << 50, 1006}, {1002, 1006}, {1020, 1011}} {
		a := tl.ArrivalOf(c.stamp, false)
		if tl.Admit(nil, c.stamp, a); tl.Arrival() != c.arrival {
			t.Errorf("stamp %d: A is %d, want %d", c.stamp, tl.Arrival(), c.arrival)
		}
	}
}

func TestOtherTimestampsAreNotJudged(t *testing.T) {
	tl := NewTimeline(Policy{Early: 5}, ByEvent)
	if a := tl.ArrivalOf(MaxTick, false); a != MaxTick {
		t.Errorf("the log's own timestamp counts as %v", a)
	}
}

// Clocks without a look are saved as releases without any did.
func TestLookIsSavedWithTheClocks(t *testing.T) {
	tl := producers(5)
	tl.Admit(nil, 11, 10)
	old := tl.AppendBinary(nil)
	if old[0] != 1 {
		t.Errorf("version %d without a look", old[0])
	}
	tl.SetGuard(Guard{Wall: 12, Idle: 10})
	now := tl.AppendBinary(nil)
	for _, b := range [][]byte{old, now} {
		got := producers(5)
		if err := got.Restore(b); err != nil {
			t.Fatal(err)
		}
		if again := got.AppendBinary(nil); !bytes.Equal(again, b) {
			t.Errorf("%x is restored as %x", b, again)
		}
	}
	got := producers(5)
	if err := got.Restore(now); err != nil || got.Clocks() != tl.Clocks() || got.Limit() != tl.Limit() {
		t.Errorf("%v: clocks %+v up to %v, want %+v", err, got.Clocks(), got.Limit(), tl.Clocks())
	}
	for n := range now {
		if err := producers(5).Restore(now[:n]); err == nil {
			t.Errorf("%d of %d bytes are accepted", n, len(now))
		}
	}
}
