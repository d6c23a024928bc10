package agedsim

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	// lookBack is for how long most operators must remember a message.
	lookBack = 3 * retention
	// hop is the time between the rows of most windows. Frequent rows show a damaged state soon.
	hop = 5 * time.Second
	// timerDelay is the delay of the actors' timers.
	timerDelay = retention + hop

	raiseAbove, clearBelow = 800, 40 // so that many alarms are active for longer than the retention
)

// object is a JSON object in a request.
type object = map[string]any

// feature is something that writes rows to a topic of its own, together with the model of those rows.
type feature struct {
	name  string
	model model

	// query selects the columns of a [row]. See applyPipeline for the placeholders.
	query    string
	settings object // further members of the pipeline's definition
	// create sets up a feature that is not a pipeline, including its topic.
	create func(ctx context.Context, r *run, topic string) error
	// decode reads a record that does not have the columns of a row.
	decode func(value []byte) (row, error)

	expires bool // other features read the topic, so it has the short retention
	revised bool // a row may replace an earlier row
	// editable is the tumbling window of a query that the rounds edit. Such a query selects {version}, and
	// multiplies its sum by {version}.
	editable verify.Window
}

// longWindows returns the features whose first window begins at start. The test creates them last, so that
// a slow setup does not use up that window.
func longWindows(start time.Time, period time.Duration) []feature {
	long := tumbling(start, period)
	return []feature{
		windowed("tumbling", "{timed}", byDevice, long),
		windowed("tumbling-sites", "{timed}", bySite, long),
		windowed("arrival", "", byDevice, long),
		edited("edited-long", tumbling(start, period/2)),
	}
}

// features returns all that the test runs, except for the long tumbling windows.
func features() []feature {
	steps := verify.Window{Size: hop, Hop: hop}
	hopping := verify.Window{Size: lookBack, Hop: hop}
	session := verify.Window{Size: lookBack / 2, Timeout: retention + hop}
	actors := object{"functions": object{"total": fmt.Sprintf(actorCode, timerDelay.Milliseconds())}}
	return []feature{
		{name: "stateless", model: everyMessage, query: `SELECT id AS k, v AS s, EventEnqueuedUtcTime AS at {into} FROM devices`},
		windowed("hopping", "{timed}", byDevice, hopping),
		windowed("hopping-sites", "{timed}", bySite, hopping),
		windowed("session", "{timed}", byDevice, session),
		windowed("over", "{timed} OVER deviceId", byDevice, steps),
		windowed("twins", "{timed}", byZone, hopping),
		edited("edited-short", steps),
		{
			name: "sliding", model: sliding,
			query: `SELECT deviceId AS k, {totals} {into} FROM devices {timed} GROUP BY deviceId, SlidingWindow(second, {lookBack})`,
		}, {
			name: "hold", model: held(hop, lookBack),
			query: `SELECT deviceId AS k, COUNT(*) AS n, INCREASE(meter) AS s, System.Timestamp() AS at {into}
				FROM devices {timed} OVER deviceId GROUP BY deviceId, ` + windowSQL(steps) + ` HOLD Duration(second, {lookBack})`,
		}, {
			name: "grace", model: delayed(totals(byDevice, steps)), revised: true,
			query: `SELECT deviceId AS k, {totals} {into} FROM devices TIMESTAMP BY DATEADD(second, -delay, EventEnqueuedUtcTime)
				GROUP BY deviceId, ` + windowSQL(steps) + ` GRACE Duration(second, {lookBack})`,
			settings: object{"onLate": "accept", "onOutOfOrder": "accept"},
		}, {
			name: "join", model: joined,
			query: `SELECT CONCAT(a.id, ' and ', b.id) AS k, a.v + b.v AS s, System.Timestamp() AS at {into}
				FROM devices a {timed} JOIN devices b {timed}
				ON a.tag = b.tag AND DATEDIFF(second, a, b) BETWEEN 1 AND {lookBack}`,
		}, {
			name: "analytic", model: analytic,
			query: `SELECT id AS k, LAG(v, 1, 0) OVER (PARTITION BY deviceId, tag LIMIT DURATION(second, {lookBack})) AS n,
				SUM(v) OVER (PARTITION BY deviceId LIMIT DURATION(second, {lookBack})) AS s, System.Timestamp() AS at
				{into} FROM devices {timed}`,
		}, {
			name: "deduplicate", model: deduplicated,
			query: `SELECT id AS k, v AS s, EventEnqueuedUtcTime AS at {into}
				FROM devices DEDUPLICATE BY deviceId, tag WITHIN Duration(second, {lookBack})`,
		}, {
			name: "pattern", model: matched,
			query: `SELECT k, n, s, System.Timestamp() AS at {into} FROM devices {timed} MATCH_RECOGNIZE (
				LIMIT DURATION(second, {lookBack}) PARTITION BY deviceId MEASURES A.id AS k, COUNT(*) AS n, SUM(v) AS s
				PATTERN (A B* C) DEFINE B AS B.tag <> A.tag, C AS C.tag = A.tag) AS found`,
		}, {
			name: "reference", model: weighted(totals(byDevice, hopping)),
			query: `SELECT d.deviceId AS k, COUNT(*) AS n, SUM(d.v * w.weight) AS s, System.Timestamp() AS at {into}
				FROM devices d {timed} JOIN weights w ON d.site = w.site GROUP BY d.deviceId, ` + windowSQL(hopping),
			settings: object{"references": object{"weights": object{"rows": weightRows()}}},
		}, {
			name: "actor", model: timers(byDevice), settings: actors,
			query: `SELECT k, n, s, System.Timestamp() AS at {into} FROM actor.total(devices {timed} PARTITION BY deviceId)`,
		}, {
			name: "actor-sites", model: timers(bySite), settings: actors,
			query: `SELECT k, n, s, System.Timestamp() AS at {into} FROM actor.total(devices {timed} PARTITION BY site)`,
		}, {
			name: "steps", model: totals(byDevice, steps), expires: true,
			query: `SELECT deviceId AS k, {totals} {into} FROM devices {timed} GROUP BY deviceId, ` + windowSQL(steps),
		}, {
			name: "chain", model: totals(byDevice, hopping),
			query: `SELECT k, SUM(n) AS n, SUM(s) AS s, System.Timestamp() AS at {into}
				FROM [{prefix}steps] TIMESTAMP BY [at] GROUP BY k, ` + windowSQL(hopping),
		},
		{name: "sink", model: totals(byDevice, steps), create: createSink},
		{name: "alarms", model: alarms, create: createAlarmRule, decode: decodeAlarm},
	}
}

// actorCode sets a timer for each message, and then emits the totals of all messages so far.
const actorCode = `
/** @param {Actor} self @param {{id: string, v: number}} row */
function onMessage(self, row) {
  self.state = { n: (self.state.n || 0) + 1, s: (self.state.s || 0) + row.v };
  self.setTimer(row.id, %d);
}
/** @param {Actor} self @param {string} name */
function onTimer(self, name) {
  self.emit({ k: name, n: self.state.n, s: self.state.s });
}`

func windowed(name, timestamp string, by grouping, w verify.Window) feature {
	query := fmt.Sprintf(`SELECT %[1]s AS k, {totals} {into} FROM devices %[2]s GROUP BY %[1]s, %[3]s`, by, timestamp, windowSQL(w))
	return feature{name: name, query: query, model: totals(by, w)}
}

func edited(name string, w verify.Window) feature {
	query := `SELECT deviceId AS k, COUNT(*) AS n, SUM(v * {version}) AS s, {version} AS version, System.Timestamp() AS at {into}
		FROM devices {timed} GROUP BY deviceId, ` + windowSQL(w)
	return feature{name: name, query: query, model: totals(byDevice, w), editable: w}
}

// tumbling returns a window that has a boundary at start.
func tumbling(start time.Time, size time.Duration) verify.Window {
	return verify.Window{Size: size, Hop: size, Offset: start.Sub(start.Truncate(size))}
}

func windowSQL(w verify.Window) string {
	switch {
	case w.Timeout > 0:
		return fmt.Sprintf("SessionWindow(second, %g, %g)", w.Timeout.Seconds(), w.Size.Seconds())
	case w.Hop < w.Size:
		return fmt.Sprintf("HoppingWindow(second, %g, %g)", w.Size.Seconds(), w.Hop.Seconds())
	}
	return fmt.Sprintf("TumblingWindow(second, %g, %g)", w.Size.Seconds(), w.Offset.Seconds())
}

// topic returns the topic of a feature. Its name is unique, because runs may share a Kafka cluster.
func (r *run) topic(name string) string { return r.hub.Name + "-" + name }

func (r *run) createAll(ctx context.Context, all []feature) error {
	for _, f := range all {
		if err := r.create(ctx, &f); err != nil {
			return fmt.Errorf("cannot set up the feature %s: %w", f.name, err)
		}
		r.ledgers = append(r.ledgers, newLedger(f, &r.verdict))
	}
	return nil
}

func (r *run) create(ctx context.Context, f *feature) error {
	spec := eventlog.TopicSpec{Name: r.topic(f.name), Partitions: 1}
	if f.create != nil {
		return f.create(ctx, r, spec.Name)
	}
	if f.expires {
		spec.Retention = retention
	}
	if err := r.log.EnsureTopics(ctx, spec); err != nil {
		return err
	}
	return r.applyPipeline(ctx, f, 1)
}

func (r *run) applyPipeline(ctx context.Context, f *feature, version int) error {
	placeholders := strings.NewReplacer(
		"{into}", "INTO ["+r.topic(f.name)+"]",
		"{prefix}", r.topic(""),
		"{timed}", "TIMESTAMP BY EventEnqueuedUtcTime",
		"{totals}", "COUNT(*) AS n, SUM(v) AS s, System.Timestamp() AS at",
		"{lookBack}", fmt.Sprint(lookBack.Seconds()),
		"{version}", fmt.Sprint(version),
	)
	definition := object{"query": placeholders.Replace(f.query), "late": "3s", "shufflePartitions": 2}
	maps.Copy(definition, f.settings)
	return r.hub.Call(ctx, http.MethodPut, "/pipelines/"+f.name, nil, definition, nil)
}

func weightRows() (rows []object) {
	for i := range sites {
		rows = append(rows, object{"site": siteName(i), "weight": weightOf(siteName(i))})
	}
	return rows
}

func createSink(ctx context.Context, r *run, topic string) error {
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: topic, Partitions: 1}); err != nil {
		return err
	}
	return r.hub.Call(ctx, http.MethodPut, "/sinks/copy", nil, object{"topic": r.topic("steps"), "kafka": "local", "kafkaTopic": topic}, nil)
}

func createAlarmRule(ctx context.Context, r *run, topic string) error {
	if err := r.hub.Call(ctx, http.MethodPut, "/alarms/topic", nil, object{"topic": topic}, nil); err != nil {
		return err
	}
	rule := object{"when": fmt.Sprint("v > ", raiseAbove), "clear": fmt.Sprint("v < ", clearBelow)}
	return r.hub.Call(ctx, http.MethodPut, "/alarm-rules/high", nil, rule, nil)
}

func decodeAlarm(value []byte) (row, error) {
	var event struct {
		Key, State string
		Time       time.Time
	}
	err := json.Unmarshal(value, &event)
	return row{Key: event.Key + " " + event.State, At: event.Time}, err
}
