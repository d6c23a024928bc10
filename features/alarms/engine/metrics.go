package engine

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/windows"
)

// metrics have gauges that only the owner sets, so that their sum over all nodes describes the hub.
type metrics struct {
	active, devices         *prometheus.GaugeVec
	lag, memory             prometheus.Gauge
	events, repetitions     *prometheus.CounterVec
	skipped, refused        *prometheus.CounterVec
	gaps, lost              prometheus.Counter
	commits, failures, busy prometheus.Counter
}

func newMetrics(r prometheus.Registerer) *metrics {
	f := promauto.With(r)
	return &metrics{
		active: f.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_alarms_active",
			Help: "Active alarms. Only the node that runs the alarm rules reports them."}, []string{"rule", "severity"}),
		devices: f.NewGaugeVec(prometheus.GaugeOpts{Name: "gemello_alarms_devices",
			Help: "Devices or keys of an alarm rule, by their values: usable, lost, or none so far. Only the node that runs the alarm rules reports them."}, []string{"rule", "values"}),
		lag: f.NewGauge(prometheus.GaugeOpts{Name: "gemello_alarms_lag_seconds",
			Help: "How far the alarm rules are behind the messages and rows that they read."}),
		memory: f.NewGauge(prometheus.GaugeOpts{Name: "gemello_alarms_memory_bytes",
			Help: "Memory that alarms, their timers, remembered values and the times of the last messages take."}),
		events: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_alarms_events_total",
			Help: "Rows written to the topic of alarm events."}, []string{"state"}),
		repetitions: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_alarms_repetitions_total",
			Help: "Reminders and escalations that were handed to alarm sinks. A sink that fails gets them again."}, []string{"kind"}),
		skipped: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_alarms_skipped_total",
			Help: "Messages that an alarm rule could not use because of an evaluation error, a bad key or a bad event time."}, []string{"rule"}),
		refused: f.NewCounterVec(prometheus.CounterOpts{Name: "gemello_alarms_memory_refused_total",
			Help: "Alarms, timers, keys and last values that an alarm rule could not keep because the memory for alarms was used up."}, []string{"rule"}),
		gaps: f.NewCounter(prometheus.CounterOpts{Name: "gemello_alarms_gaps_total",
			Help: "Times that the alarm rules went on after records that the log had deleted before they were read."}),
		lost: f.NewCounter(prometheus.CounterOpts{Name: "gemello_alarms_gap_records_total",
			Help: "Records that the log deleted before the alarm rules had read them."}),
		commits: f.NewCounter(prometheus.CounterOpts{Name: "gemello_alarms_commits_total",
			Help: "Transactions that stored alarm events, alarms or the positions of the alarm rules."}),
		failures: f.NewCounter(prometheus.CounterOpts{Name: "gemello_alarms_restarts_total",
			Help: "Times that the alarm rules had to start again from their last commit because of an error."}),
		busy: f.NewCounter(prometheus.CounterOpts{Name: "gemello_alarms_requests_refused_total",
			Help: "Requests about alarms that were refused because too many were waiting."}),
	}
}

// countRepetitions counts the reminders and escalations among announcements.
func (m *metrics) countRepetitions(events []alarm.Event) {
	for i := range events {
		if events[i].Reminder > 0 {
			m.repetitions.WithLabelValues(alarm.Reminder).Inc()
		} else if events[i].Escalated {
			m.repetitions.WithLabelValues(alarm.Escalation).Inc()
		}
	}
}

// published holds what the metrics show for a rule.
type published struct {
	severity         alarm.Severity
	skipped, refused int64
}

// publishActive shows the numbers of active alarms. The tracker must have no uncommitted events.
func (t *term) publishActive() {
	for name, p := range t.published {
		r := t.tracker.Rule(name)
		if r == nil || r.Severity != p.severity {
			t.metrics.active.DeleteLabelValues(name, string(p.severity))
		}
		if r == nil {
			t.metrics.skipped.DeleteLabelValues(name)
			t.metrics.refused.DeleteLabelValues(name)
			t.metrics.devices.DeletePartialMatch(prometheus.Labels{"rule": name})
			delete(t.published, name)
		}
	}
	for _, r := range t.tracker.Rules() {
		p := t.published[r.Name]
		p.severity = r.Severity
		t.published[r.Name] = p
		t.metrics.active.WithLabelValues(r.Name, string(r.Severity)).Set(float64(r.Active()))
	}
}

// publishProgress updates the other metrics and the engine's health.
func (t *term) publishProgress(now windows.Tick) {
	for _, r := range t.tracker.Rules() {
		p, ok := t.published[r.Name]
		if !ok {
			continue
		}
		t.feed(r.Topic).evaluator.Remarks(r.Name, now) // old remarks must expire even if no user asks
		t.feed(r.Topic).evaluator.LastingRemarks(r.Name, now)
		skipped, refused := t.skipped(r), r.Ignored().NoMemory
		if skipped > p.skipped { // an edit resets a part of the count
			t.metrics.skipped.WithLabelValues(r.Name).Add(float64(skipped - p.skipped))
		}
		if refused > p.refused {
			t.metrics.refused.WithLabelValues(r.Name).Add(float64(refused - p.refused))
			if now >= t.refusedAt+memoryShownFor {
				t.o.Logger.Warn("the memory for alarms is used up, so some alarms are not raised", "rule", r.Name, "limit", t.o.MaxBytes)
			}
			t.refusedAt, t.refusedRule = now, r.Name
		}
		t.published[r.Name] = published{p.severity, skipped, refused}
	}
	t.publishCoverage(now)
	_, lag := t.mostLagging(now)
	t.metrics.lag.Set(float64(lag) / float64(windows.Second))
	t.metrics.memory.Set(float64(t.tracker.Used()))
	problem := cmp.Or(t.problem(now), t.unreadableTopic(now))
	t.locked(func() { t.trouble = problem.after(t.trouble) })
}

// cellsPerSecond limits the work of counting the coverage for the metrics to about a thousandth of a core.
const cellsPerSecond = 100_000

// publishCoverage updates the metrics of the coverage, and the part of the coverage that is stored.
func (t *term) publishCoverage(now windows.Tick) {
	if now-t.countedAt < windows.Tick(t.tracker.CoverageCells()/cellsPerSecond)*windows.Second {
		return
	}
	t.countedAt = now
	all := t.tracker.Coverage(nil, now)
	for name := range t.published {
		c := all[name]
		if c == nil {
			t.metrics.devices.DeletePartialMatch(prometheus.Labels{"rule": name})
			continue
		}
		if r := t.tracker.Rule(name); !t.feed(r.Topic).evaluator.Awaits(name) {
			t.tracker.KeepMissing(r, c)
		}
		t.metrics.devices.WithLabelValues(name, "usable").Set(float64(c.Usable))
		t.metrics.devices.WithLabelValues(name, "lost").Set(float64(c.Lost))
		t.metrics.devices.WithLabelValues(name, "none").Set(float64(c.Devices - c.Usable - c.Lost))
	}
}

// withdraw removes the gauges of a term that has ended.
func (m *metrics) withdraw() {
	m.active.Reset()
	m.devices.Reset()
	m.lag.Set(0)
	m.memory.Set(0)
}
