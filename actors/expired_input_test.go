package actors_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/streams"
	"github.com/gemello/gemello/actors/streams/change"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// newMeterRig has a pipeline that has read the records of each meter at the seconds 1 and 2.
func newMeterRig(t *testing.T, query string, partitions int32) *billingRig {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel()
	r := &billingRig{harness: newHarness(t), def: pipeline.Default(), base: time.Now().UTC().Truncate(time.Hour).Add(-time.Hour)}
	r.createTopic("meters", partitions)
	r.start()
	t.Cleanup(r.stop)
	r.def.Name, r.def.Query, r.def.Late = "bills", query, windows.Day
	r.store(change.How{}, r.def)
	r.awaitRunning("bills")
	r.send(1, 2)
	return r
}

// expire deletes all records of the source, after a stop has saved the state.
func (r *billingRig) expire() {
	ranges, err := r.log.Offsets(r.t.Context(), "meters")
	r.check(err)
	r.awaitInput(len(ranges))
	r.stop()
	for p, there := range ranges {
		r.check(r.log.DeleteRecords(r.t.Context(), "meters", p, there.High))
	}
	r.start()
	r.awaitRunning("bills")
}

// wantValues waits for the rows of a topic, and compares their column v in any order.
func (r *billingRig) wantValues(topic string, want ...float64) {
	r.t.Helper()
	var got []float64
	for _, row := range r.rows(topic, len(want)) {
		got = append(got, row["v"].(float64))
	}
	slices.Sort(got)
	slices.Sort(want)
	if !slices.Equal(got, want) {
		r.t.Errorf("%s: got %v, want %v", topic, got, want)
	}
}

func TestAnEditWithoutItsInputTakesOverAtAWindowBoundary(t *testing.T) {
	const query = "SELECT %d * COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, %s"
	for window, c := range map[string]struct {
		at   time.Duration
		want []float64
	}{
		"Tumbling(minute, 10)":                           {10 * time.Minute, []float64{3, 100, 100}},
		"Hopping(minute, 20, 10)":                        {20 * time.Minute, []float64{3, 4, 200}},
		"Tumbling(minute, 10) HOLD Duration(minute, 15)": {20 * time.Minute, []float64{3, 1, 100}},
	} {
		t.Run(window, func(t *testing.T) {
			r := newMeterRig(t, fmt.Sprintf(query, 1, window), 2)
			r.expire()
			at := windows.TickOf(r.base.Add(c.at))
			for _, factor := range []int{10, 100} {
				r.def.Query = fmt.Sprintf(query, factor, window)
				r.store(change.How{}, r.def)
				if s := r.awaitSwitch(); s.Handover.At != at || !strings.Contains(fmt.Sprint(s.Remarks()), "takes over at "+at.String()) {
					t.Fatalf("the switch is at %s, want %s: %q", s.Handover.At, at, s.Remarks())
				}
			}
			r.eventually("the replaced edit is dropped", func() bool { return len(r.node.SharedSettings().Course("bills").Previous) == 1 })
			r.stop()
			r.start()
			r.send(3, 601, 1201, 1801)
			r.wantValues("counts", slices.Repeat(c.want, meterCount)...)
		})
	}
}

func TestASecondEditWaitsForItsOwnWindowsUnlessItRestarts(t *testing.T) {
	const query = "SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY Hopping(minute, %d, 5)"
	r := newMeterRig(t, fmt.Sprintf(query, 5), 1)
	r.expire()
	for _, minutes := range []int{10, 30} {
		r.def.Query = fmt.Sprintf(query, minutes)
		r.store(change.How{}, r.def)
		if at := r.awaitSwitch().Handover.At; at != windows.TickOf(r.base)+windows.Tick(minutes)*windows.Minute {
			t.Errorf("windows of %d minutes take over at %s", minutes, at)
		}
	}
	r.store(change.How{Restart: true}, r.def)
	r.status("bills", "has no waiting edit", func(s *streams.Status) bool { return s.State == "running" && s.Handover == nil })
}

func TestTumblingWindowsWithoutTheirInputFollowAGrowingSource(t *testing.T) {
	for _, before := range []int32{1, 2} {
		t.Run(fmt.Sprint(before), func(t *testing.T) {
			r := newMeterRig(t, `
				SELECT COUNT(*) AS v INTO counts FROM meters TIMESTAMP BY t GROUP BY deviceId, Tumbling(minute, 10)
				SELECT COUNT(*) AS v INTO total FROM meters TIMESTAMP BY t GROUP BY site, Tumbling(minute, 10)`, before)
			r.expire()
			r.check(r.log.GrowTopic(t.Context(), "meters", 3))
			r.send(3, 601) // at once, as a running producer may
			r.wantValues("counts", slices.Repeat([]float64{3}, meterCount)...)
			r.wantValues("total", 3*meterCount)
		})
	}
}

func TestAMeterThatMovesKeepsItsIncrease(t *testing.T) {
	r := newMeterRig(t, `SELECT SUM(kWh) AS v INTO used FROM (
		SELECT deviceId, INCREASE(energy) AS kWh FROM meters TIMESTAMP BY t OVER deviceId GROUP BY deviceId, Tumbling(millisecond, 500) HOLD Duration(minute, 5)
		) GROUP BY Tumbling(millisecond, 500) HAVING SUM(kWh) > 0`, 2)
	r.def.Late = windows.Second
	r.store(change.How{Restart: true, FromStart: true}, r.def)
	read := func(energy int, total float64) {
		for i := range meterCount {
			r.produce("meters", map[string]any{"deviceId": fmt.Sprint("d", i), "energy": energy, "t": time.Now()})
		}
		r.eventually(fmt.Sprint("the total is ", total), func() bool {
			var sum float64
			for _, row := range r.committedRows("used") {
				sum += row["v"].(float64)
			}
			return sum == total
		})
	}
	read(10, 0)
	read(11, meterCount)
	r.check(r.log.GrowTopic(t.Context(), "meters", 3))
	read(15, 5*meterCount)
}
