package recompute

import (
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

func TestAChainIsRepairedWhereItsSourceWasRefilled(t *testing.T) {
	reader := define("SELECT deviceId, SUM(v) AS v INTO daily FROM output TIMESTAMP BY t GROUP BY deviceId, " + byDay)
	ends := func(first, last float64) sql.Times { return sql.Times{First: hour(first) + 1, Last: hour(last)} }
	before, after := hour(99).Time(), hour(101).Time()
	for want, refills := range map[string][]Refill{
		"+0 ~0 -0 =0, kept 3 in 24..72": {{Began: before, Ends: ends(0, 72)}},
		"+2 ~0 -0 =0, kept 1 in 24..24": {{Began: after, Ends: ends(3, 72)}},
		"+2 ~0 -0 =0, kept 1 in 48..48": {{Began: after, Ends: ends(0, 72), Kept: []sql.Times{ends(30, 31)}}},
		"+3 ~0 -0 =0":                   {{Began: after, Ends: ends(0, 30)}, {Began: after, Ends: ends(30, 72)}},
	} {
		r := started(t, sums(byHour), hourly(72, "a"))
		r.Losses["output"] = []history.Loss{{Arrived: history.Period{To: hour(100).Millis()}, Reason: history.LostWithTopic}}
		r.o.Refills = map[string][]Refill{"output": refills}
		r.expect(reader, hours(24, 72), want)
	}
}

func TestARefillReportsALaterGapThatMayHaveHadLateReadings(t *testing.T) {
	r, d, gap := newRig(t), sums(byHour), lost(99.2, 99.7, "")
	d.Repair, gap.GoneBy = hour(96)-t0, gap.Arrived.To
	r.Losses[history.Devices] = []history.Loss{gap}
	r.store(hourly(6, "a")...)
	r.expect(d, hours(1, 3), "+3 ~0 -0 =0")
	r.expect(d, hours(4, 6), "+3 ~0 -0 =0, kept 0 in 100..100")
	r.expect(d, hours(1, 6), "+0 ~0 -0 =6")
}
