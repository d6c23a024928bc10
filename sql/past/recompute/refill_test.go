package recompute

import (
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

func TestAChainIsRepairedWhereItsSourceWasRefilled(t *testing.T) {
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	ends := func(first, last float64) windows.Span { return windows.Between(hour(first)+1, hour(last)) }
	before, after := hour(99).Time(), hour(101).Time()
	for want, refills := range map[string][]Refill{
		"+0 ~0 -0 =0, kept 3 in 24..72": {{Began: before, Ends: ends(0, 72)}},
		"+2 ~0 -0 =0, kept 1 in 24..24": {{Began: after, Ends: ends(3, 72)}},
		"+2 ~0 -0 =0, kept 1 in 48..48": {{Began: after, Ends: ends(0, 72), Kept: []windows.Span{ends(30, 31)}}},
		"+3 ~0 -0 =0":                   {{Began: after, Ends: ends(0, 30)}, {Began: after, Ends: ends(30, 72)}},
	} {
		r := started(t, sums(byHour), hourly(72, "a"))
		r.Losses["output"] = []history.Loss{{Arrived: windows.SpanOfMillis(0, hour(100).Millis()), Reason: reasons.LostWithTopic}}
		r.o.Refills = map[string][]Refill{"output": refills}
		r.expect(reader, hours(24, 72), want)
	}
}

func TestAChainIsRefilledAsIncompleteAfterADeletion(t *testing.T) {
	reader := define("SELECT SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY " + byDay)
	r := started(t, sums(byHour), hourly(72, "a"))
	r.Losses["output"] = []history.Loss{{Arrived: windows.SpanOfMillis(0, hour(100).Millis()), Reason: reasons.LostWithTopic}}
	r.o.Refills = map[string][]Refill{"output": {{
		Began: hour(101).Time(), Ends: windows.Between(hour(0), hour(72)), Partial: []windows.Span{windows.Between(hour(1), hour(30))},
	}}}
	r.expect(reader, hours(24, 72), "+3 ~0 -0 =0")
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

func TestAHoleKeepsOnlyItsRowsUntilItIsRefilled(t *testing.T) {
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	r := started(t, sums(byHour), hourly(72, "a"))
	r.o.Holes = []Hole{
		{Topic: "output", Rows: windows.Between(hour(30), hour(31)), Since: hour(100).Millis()},
		{Topic: "other", Rows: windows.Between(hour(0), hour(72)), Since: hour(100).Millis()},
	}
	r.expect(reader, hours(24, 72), "+2 ~0 -0 =0, kept 1 in 48..48")
	r.o.Refills = map[string][]Refill{"output": {{Began: hour(101).Time(), Ends: windows.Between(hour(30), hour(31))}}}
	r.expect(reader, hours(24, 72), "+1 ~0 -0 =2")
}
