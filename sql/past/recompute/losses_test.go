package recompute

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

func TestAChainMarksOnlyTheRowsWhoseSourceStillLacksRows(t *testing.T) {
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	missing := func(device string, first, last float64) map[string]doubts.Set {
		return map[string]doubts.Set{"output": {{Device: device, Ends: windows.Between(hour(first), hour(last))}}}
	}

	for name, c := range map[string]struct {
		missing    map[string]doubts.Set
		want       string
		incomplete []bool
	}{
		"only the history knows": {want: "+3 ~0 -0 =0, kept 0 in 24..72", incomplete: []bool{true, true, true}},
		"the first hours":        {missing: missing("", 1, 3), want: "+3 ~0 -0 =0, kept 0 in 24..24", incomplete: []bool{true, false, false}},
		"hours of the device":    {missing: missing("a", 30, 31), want: "+3 ~0 -0 =0, kept 0 in 48..48 a", incomplete: []bool{false, true, false}},
		"another device":         {missing: missing("b", 30, 31), want: "+3 ~0 -0 =0, kept 0 in 48..48 b", incomplete: []bool{false, false, false}},
		"all rows are back":      {missing: map[string]doubts.Set{"output": nil}, want: "+3 ~0 -0 =0", incomplete: []bool{false, false, false}},
	} {
		t.Run(name, func(t *testing.T) {
			r := started(t, sums(byHour), hourly(72, "a"))
			r.Losses["output"] = []history.Loss{{Arrived: windows.SpanOfMillis(0, hour(100).Millis()), Reason: reasons.LostWithTopic}}
			r.o.Missing = c.missing
			r.expect(reader, hours(24, 72), c.want)
			r.expectIncomplete("daily", c.incomplete...)
		})
	}
}

func TestARowOfAllDevicesIsIncompleteIfItsSourceLacksOneDevice(t *testing.T) {
	reader := define("SELECT SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY " + byDay)
	r := started(t, sums(byHour), hourly(72, "a"))
	r.o.Missing = map[string]doubts.Set{"output": {{Device: "b", Ends: windows.Between(hour(1), hour(30))}}}
	r.expect(reader, hours(24, 72), "+3 ~0 -0 =0, kept 0 in 24..48 b")
	r.expectIncomplete("daily", true, true, false)
}

func TestARefillReportsALaterGapThatMayHaveHadLateReadings(t *testing.T) {
	r, d, gap := newRig(t), sums(byHour), lost(99.2, 99.7, "")
	d.Repair, gap.GoneBy = hour(96)-t0, gap.Arrived.ToMillis()
	r.Losses[history.Devices] = []history.Loss{gap}
	r.store(hourly(6, "a")...)
	r.expect(d, hours(1, 3), "+3 ~0 -0 =0")
	r.expect(d, hours(4, 6), "+3 ~0 -0 =0, kept 0 in 100..100")
	r.expect(d, hours(1, 6), "+0 ~0 -0 =6")
	r.expectIncomplete("output", false, false, false, true, true, true)
}

// expectIncomplete checks the label and the header of each record of a topic.
func (r *rig) expectIncomplete(topic string, want ...bool) {
	r.t.Helper()
	var got []bool
	for _, record := range slices.Concat(r.Sources[topic]...) {
		headers := maps.Collect(history.EachProperty(record.Properties))
		label, err := rowid.Parse([]byte(headers[rowid.Header]), record.Key)
		if err != nil || label.Incomplete != (headers[device.HeaderIncomplete] == "true") {
			r.t.Fatalf("a record has the headers %v: %v", headers, err)
		}
		got = append(got, label.Incomplete)
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("the records of %s are incomplete: %v, want %v", topic, got, want)
	}
}

func TestRowsBeforeAGapStayIncompleteThroughAChain(t *testing.T) {
	writer, gap := sums(byHour+" HAVING SUM(v) < 20"), lost(99.2, 99.7, "")
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	r := started(t, writer, hourly(1, "b"))
	r.expect(reader, hours(24, 24), "+1 ~0 -0 =0")
	writer.Repair, gap.GoneBy = hour(200)-t0, gap.Arrived.ToMillis()
	r.Losses[history.Devices] = []history.Loss{gap}
	r.store(hourly(1, "a")...)
	for _, want := range []string{"+1 ~0 -0 =1", "+0 ~1 -0 =1", "+0 ~0 -1 =1"} {
		r.expect(writer, hours(1, 1), want+", kept 0 in 100..100")
		r.expect(reader, hours(24, 24), want)
		r.run(r.compile(writer), hours(1, 1)) // a second repair adds no record
		r.run(r.compile(reader), hours(24, 24))
		r.store(late("a", 0.7))
	}
	r.expectIncomplete("output", false, true, true, true)
	r.expectIncomplete("daily", false, true, true, true)

	r.store(late("b", 1.7))
	r.expect(writer, hours(2, 2), "+1 ~0 -0 =0, kept 0 in 100..100")
	r.expect(reader, hours(24, 24), "+0 ~0 -0 =0, kept 1 in 24..24 b")
}

func TestARowIsCompleteOnceItsSourceHasAllRowsAndThenStays(t *testing.T) {
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	r := started(t, sums(byHour), hourly(72, "a"))
	missing := map[string]doubts.Set{
		"output": {{Ends: windows.Between(hour(30), hour(31))}},
		"other":  {{Ends: windows.Between(hour(0), hour(72))}},
	}

	r.o.Missing = missing
	r.expect(reader, hours(24, 72), "+3 ~0 -0 =0, kept 0 in 48..48")
	r.o.Missing = nil
	r.expect(reader, hours(24, 72), "+0 ~1 -0 =2")
	r.o.Missing = missing
	r.expect(reader, hours(24, 72), "+0 ~0 -0 =2, kept 1 in 48..48")
	r.expectIncomplete("daily", false, true, false, false)
}

func TestWithLostInputOnlyAMissingOrIncompleteRowIsWritten(t *testing.T) {
	d, r := sums(byHour), newRig(t)
	r.live(d, hourly(1, "complete"))
	r.live(d, hourly(1, "incomplete", "lost"), func(l *rowid.Label) { l.Incomplete = true })
	r.store(late("complete", 0.7), late("incomplete", 0.7), late("missing", 0.7))
	r.Losses[history.Devices] = []history.Loss{lost(0.2, 0.6, "")}

	o := r.expect(d, hours(1, 1), "+1 ~1 -0 =0, kept 2 in 1..1")
	found := o.Tables["output"]
	got := fmt.Sprint(o.Incomplete, found.Kept.Devices(), found.Marked.Devices(), found.Written.Devices(), len(found.Lacking))
	if want := "2 [complete lost] [incomplete missing] [incomplete missing] 1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	r.expectIncomplete("output", false, true, true, true, true)
	r.expect(d, hours(1, 1), "+0 ~0 -0 =2, kept 2 in 1..1")
}

func TestForceReplacesARowThatMayHaveCountedALostLateReading(t *testing.T) {
	d, readings := sums(byHour), hourly(1, "a")
	r := started(t, d, readings)
	r.store(late("a", 0.7))
	r.expect(d, hours(1, 1), "+0 ~1 -0 =0")

	r.Sources[history.Devices], r.Losses[history.Devices] = nil, []history.Loss{lost(99, 101, "")}
	r.store(readings...)
	forced := hours(1, 1)
	forced.Force = true
	if kept := r.expect(d, hours(1, 1), "+0 ~0 -0 =0, kept 1 in 1..1").Kept; len(kept) == 1 && !kept[0].Reason.NeedsForce() {
		t.Errorf("the reason is %v", kept[0].Reason)
	}
	r.expect(d, forced, "+0 ~1 -0 =0")

	// No consent replaces a complete row by one that lacks punctual readings.
	r.store(late("a", 0.8))
	r.Losses[history.Devices] = []history.Loss{lost(0.2, 0.4, "")}
	r.expect(d, forced, "+0 ~0 -0 =0, kept 1 in 1..1")
}
