package released_test

import (
	"strings"
	"time"
)

// outcome is what an upgrade may do to the rows of a pipeline.
type outcome int

const (
	unchanged outcome = iota // all rows are right, and the pipeline has no mark and no problem
	converted                // all rows are right, but they may be marked
	corrected                // each row is right or marked
	repaired                 // a wrong row is outdated, and all rows are right after a repair
	suspended                // the pipeline waits for its owner, and then all rows are right
)

// meaning is a pipeline of the hub "meanings". It writes to the topic of its name.
type meaning struct {
	name    string
	topic   *sampleTopic
	rules   int    // 0 for the release's newest
	query   string // in which %s stands for INTO and FROM with their topics
	outcome outcome
	model   model

	settings map[string]any // further keys of its definition
	edit     string         // a query that the release has accepted, but not switched to

	// If the pipeline is suspended, its problem must have the advice. The test then applies the
	// replacement, or resumes a pipeline that has none.
	advice, replacement string
}

// sql completes one of the pipeline's queries.
func (m meaning) sql(query string) string {
	return strings.Replace(query, "%s", "INTO "+m.name+" FROM "+m.topic.name, 1)
}

const (
	utcDays         = "TumblingWindow(day, 1)"
	utcMonths       = "TumblingWindow(month, 1)"
	vancouverMonths = "TumblingWindow(month, 1, 'America/Vancouver')"

	// held ends a query with INCREASE. It lasts longer than any gap between the samples of such a query.
	held = " HOLD Duration(day, 40) HAVING COUNT(*) > 0"
)

// perDevice returns a query of one stage.
func perDevice(value, window string) string {
	return "SELECT deviceId, System.Timestamp() AS t, COUNT(*) AS n, " + value + " AS v %s TIMESTAMP BY t GROUP BY deviceId, " + window
}

// overall returns a query of two stages.
func overall(value, window string) string {
	return "SELECT System.Timestamp() AS t, COUNT(*) AS n, " + value + " AS v %s TIMESTAMP BY t GROUP BY " + window
}

const passingActor = `function onMessage(self, row) { self.emit({deviceId: row.deviceId, v: row.v}); }`

var (
	withRepair = map[string]any{"repair": "14d"}

	days             = every(24 * time.Hour)
	monthlySums      = windowed(months(time.UTC).byDevice(), sum)
	monthlyIncreases = windowed(months(time.UTC).byDevice(), increase)
	vancouverSums    = windowed(months(vancouver).byDevice(), sum)
)

var meanings = []meaning{
	// Controls.
	{name: "sums_6", topic: coastTopic, rules: 6, query: perDevice("SUM(v)", utcMonths), settings: withRepair, outcome: unchanged, model: monthlySums},
	{name: "sums_newest", topic: coastTopic, query: overall("SUM(v)", utcMonths), outcome: unchanged, model: windowed(months(time.UTC), sum)},
	{name: "sums_expired", topic: expiredTopic, rules: 6, query: perDevice("SUM(v)", utcMonths), outcome: unchanged, model: monthlySums},
	{
		name: "behind_actor", topic: scoresTopic, rules: 6, outcome: unchanged, model: monthlySums,
		query: `WITH passed AS (SELECT deviceId, v FROM actor.pass(scores TIMESTAMP BY t PARTITION BY deviceId))
			SELECT deviceId, System.Timestamp() AS t, COUNT(*) AS n, SUM(v) AS v INTO behind_actor FROM passed GROUP BY deviceId, ` + utcMonths,
		settings: map[string]any{"functions": map[string]string{"pass": "pass.js"}},
	},

	// Counters.
	{name: "used_expired", topic: expiredTopic, rules: 6, query: perDevice("INCREASE(v)", utcMonths+held), outcome: converted, model: monthlyIncreases},
	{
		name: "used_hourly", topic: counterTopic, rules: 6, outcome: converted,
		query: perDevice("INCREASE(v)", "TumblingWindow(hour, 1) HOLD Duration(hour, 2) HAVING COUNT(*) > 0"),
		model: windowed(every(time.Hour).byDevice(), increase),
	},
	{
		name: "used_repaired", topic: glitchTopic, rules: 6, settings: withRepair, outcome: repaired,
		query: perDevice("INCREASE(v)", utcDays+" HOLD Duration(day, 1) HAVING COUNT(*) > 0"),
		model: windowed(days.byDevice(), increase),
	},
	{
		name: "used_by_tenant", topic: expiredTopic, rules: 6, outcome: corrected,
		query: `SELECT r.deviceId, p.tenant, System.Timestamp() AS t, COUNT(*) AS n, INCREASE(r.v) AS v %s r TIMESTAMP BY t
			JOIN tenants p ON r.deviceId = p.meter AND System.Timestamp() > CAST(p.since AS datetime) AND System.Timestamp() <= CAST(p.until AS datetime)
			GROUP BY r.deviceId, p.tenant, ` + utcMonths + held,
		settings: map[string]any{"references": map[string]string{"tenants": "tenants.csv"}},
		model:    windowed(months(time.UTC).byDevice().byTenant(), increase),
	},

	// Descending lists, and a fast clock.
	{
		name: "best", topic: scoresTopic, rules: 4, outcome: converted,
		query: perDevice("TopOne(s) OVER (ORDER BY v DESC)", utcDays), model: windowed(days.byDevice(), topOne),
	},
	{
		name: "best_three", topic: scoresTopic, rules: 4, outcome: converted,
		query: overall("CollectTop(3, s) OVER (ORDER BY v DESC)", utcDays), model: windowed(days, topThree),
	},
	{
		name: "fast_clock", topic: clockTopic, rules: 4, settings: map[string]any{"early": "3h"}, outcome: converted,
		query: perDevice("SUM(v)", utcDays), model: windowed(days.byDevice(), sum).movedForward(),
	},

	// Edits that wait for the end of a month, because their input has expired.
	{
		name: "sums_edited", topic: expiredTopic, rules: 6, outcome: unchanged,
		query: perDevice("SUM(v)", utcMonths), edit: perDevice("SUM(10 * v)", utcMonths),
		model: windowed(months(time.UTC).byDevice(), tenfoldSumAfterOctober),
	},
	{
		name: "used_edited", topic: expiredTopic, rules: 6, outcome: converted, model: monthlyIncreases,
		query: perDevice("INCREASE(v)", utcMonths+held), edit: perDevice("INCREASE(ABS(v))", utcMonths+held),
	},

	// Time zones.
	{name: "vancouver", topic: coastTopic, query: perDevice("SUM(v)", vancouverMonths), outcome: corrected, model: vancouverSums},
	{name: "vancouver_overall", topic: coastTopic, query: overall("SUM(v)", vancouverMonths), outcome: corrected, model: windowed(months(vancouver), sum)},
	{
		name: "vancouver_used", topic: coastTopic, outcome: corrected,
		query: perDevice("INCREASE(v)", vancouverMonths+held), model: windowed(months(vancouver).byDevice(), increase),
	},
	{name: "vancouver_edge", topic: edgeTopic, query: perDevice("SUM(v)", vancouverMonths), outcome: corrected, model: vancouverSums},
	{name: "vancouver_repaired", topic: coastTopic, query: perDevice("SUM(v)", vancouverMonths), settings: withRepair, outcome: repaired, model: vancouverSums},
	{
		name: "vancouver_hourly", topic: coastTopic, outcome: unchanged,
		query: perDevice("SUM(v)", "TumblingWindow(hour, 1, 'America/Vancouver')"), model: windowed(every(time.Hour).byDevice(), sum),
	},
	{
		name: "rome", topic: coastTopic, outcome: unchanged,
		query: perDevice("SUM(v)", "TumblingWindow(month, 1, 'Europe/Rome')"), model: windowed(months(rome).byDevice(), sum),
	},

	// Old meanings that were legitimate.
	{
		name: "matching", topic: wordsTopic, rules: 1, outcome: suspended, advice: "(?-i)",
		query:       "SELECT deviceId, t, n, v %s WHERE REGEXMATCH(s,'ab') = 1",
		replacement: "SELECT deviceId, t, n, v %s WHERE REGEXMATCH(s,'(?-i)ab') > 0",
		model: filtered(func(s sample) any {
			if !strings.Contains(s.s, "ab") {
				return nil
			}
			return s.v
		}),
	},
	{
		name: "doubled", topic: wordsTopic, rules: 1, outcome: suspended, advice: "*",
		query:       "SELECT *, v*2 AS v %s",
		replacement: "SELECT v*2 AS v, * %s",
		model:       filtered(func(s sample) any { return 2 * s.v }),
	},
	{
		name: "doubled_resumed", topic: wordsTopic, rules: 1, outcome: suspended, advice: "*",
		query: "SELECT *, v*2 AS v %s",
		model: filtered(func(s sample) any {
			if s.stage <= committed {
				return 2 * s.v
			}
			return s.v // the owner has accepted the new meaning
		}),
	},
	{
		name: "tagged", topic: wordsTopic, rules: 6, outcome: suspended, advice: "[$tags]",
		query:       "SELECT a.deviceId, a.t, a.n, a.$tags AS v %s a",
		replacement: "SELECT a.deviceId, a.t, a.n, a.[$tags] AS v %s a",
		model:       filtered(func(s sample) any { return -s.v }),
	},
}
