package delivery

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/delivery/sinkapi"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/sinks/definition"
)

const (
	watchInterval = 2 * time.Second
	watchTimeout  = 10 * time.Second // of one round
	// lossInterval limits how often a sink that keeps losing records writes to the settings.
	lossInterval = time.Minute
)

// alarmMetrics describe the sinks of the whole hub, so every node reports the same values.
type alarmMetrics struct {
	up, paused, rejecting, retentionUsed, lost *prometheus.GaugeVec
}

func newAlarmMetrics(r prometheus.Registerer) *alarmMetrics {
	gauge := func(name, help string) *prometheus.GaugeVec {
		g := prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: help}, []string{"sink"})
		r.MustRegister(g)
		return g
	}
	return &alarmMetrics{
		up:            gauge("gemello_sink_up", "1 if a sink delivers all partitions of its topic without failures, and otherwise 0."),
		paused:        gauge("gemello_sink_paused", "1 if an admin has paused a sink, and otherwise 0."),
		rejecting:     gauge("gemello_sink_rejecting", "1 if the last 10 or more records of a sink have all become dead letters, and otherwise 0."),
		retentionUsed: gauge("gemello_sink_retention_used_ratio", "Age of a sink's oldest undelivered record as a share of the time for which the topic is expected to keep the record. At 1, records are lost."),
		lost:          gauge("gemello_sink_lost_records", "Records that retention deleted before a sink delivered them, since an admin last acknowledged such a loss."),
	}
}

// update sets the gauges, and removes those of the sinks that were deleted since the last update.
func (a *alarmMetrics) update(before, now []sinkapi.Status) {
	for i := range before {
		if name := before[i].Name; !slices.ContainsFunc(now, func(s sinkapi.Status) bool { return s.Name == name }) {
			for _, g := range []*prometheus.GaugeVec{a.up, a.paused, a.rejecting, a.retentionUsed, a.lost} {
				g.DeleteLabelValues(name)
			}
		}
	}
	number := map[bool]float64{true: 1}
	for i := range now {
		s := &now[i]
		a.up.WithLabelValues(s.Name).Set(number[s.State == sinkapi.Running])
		a.paused.WithLabelValues(s.Name).Set(number[s.Paused])
		a.rejecting.WithLabelValues(s.Name).Set(number[s.Rejecting])
		a.retentionUsed.WithLabelValues(s.Name).Set(s.RetentionUsed)
		a.lost.WithLabelValues(s.Name).Set(float64(s.Lost))
	}
}

// watch keeps the health, the alarms and the stored losses current until ctx ends. Health checks
// and scrapes read its results, so they never wait for the log or for another node.
func (m *Manager) watch(ctx context.Context) {
	var lossesStored time.Time
	for pause.Tick(ctx, watchInterval) {
		round, cancel := context.WithTimeout(ctx, watchTimeout)
		m.configurePostponed(round)
		list := m.look(round)
		m.storeRetries(round, list)
		if now := m.o.Now(); now.Sub(lossesStored) >= lossInterval && m.storeLosses(round) {
			lossesStored = now
		}
		cancel()
		m.mu.Lock()
		m.watched = list
		m.mu.Unlock()
	}
}

// look returns the status of all sinks, and updates the horizons and the metrics.
func (m *Manager) look(ctx context.Context) []sinkapi.Status {
	m.mu.Lock()
	before := m.watched
	m.mu.Unlock()
	behind := map[string]bool{}
	for i := range before {
		if s := &before[i]; s.Lag == nil || *s.Lag > 0 {
			behind[s.Topic] = true
		}
	}
	delete(behind, "") // of a sink that cannot be decoded
	measuring, cancel := context.WithTimeout(ctx, watchTimeout/2)
	defer cancel()
	if horizons, err := m.measureHorizons(measuring, slices.Sorted(maps.Keys(behind))); err == nil {
		m.mu.Lock()
		m.horizons = horizons
		m.mu.Unlock()
	}
	list := m.List(ctx, func(_, _ string) bool { return true })
	for i := range list {
		s := &list[i]
		if s.Rejecting && !slices.ContainsFunc(before, func(b sinkapi.Status) bool { return b.Name == s.Name && b.Rejecting }) {
			m.o.Logger.Warn("a sink's records are all becoming dead letters; run gemello sink show for the cause", "sink", s.Name)
		}
		warned := slices.ContainsFunc(before, func(b sinkapi.Status) bool { return b.Name == s.Name && b.RetentionUsed >= warnAt })
		if s.RetentionUsed >= warnAt && !warned {
			m.o.Logger.Warn("retention will soon delete records that a sink has not delivered; repair or resume the sink, or increase the topic's retention", "sink", s.Name, "cause", s.Warning)
		}
	}
	m.alarms.update(before, list)
	return list
}

// storeLosses adds what this node's workers have lost to the stored sinks, so that the alarm
// outlasts the node. It reports whether anything was stored.
func (m *Manager) storeLosses(ctx context.Context) (stored bool) {
	m.mu.Lock()
	runs := maps.Clone(m.runs)
	m.mu.Unlock()
	for name, r := range runs {
		status := m.counts(r)
		m.mu.Lock()
		lost := status.Lost - r.lostStored
		m.mu.Unlock()
		if lost <= 0 {
			continue
		}
		err := m.update(ctx, name, "", device.Audit{}, func(s *definition.Stored) bool {
			s.Lost, s.LostAt = s.Lost+lost, status.LostAt.UTC()
			return s.ID == r.id
		})
		if err != nil {
			m.o.Logger.Warn("cannot record that a sink has lost records; the node will try again", "sink", name, "err", err)
			continue
		}
		m.mu.Lock()
		r.lostStored, stored = status.Lost, true
		m.mu.Unlock()
	}
	return stored
}

// Components returns the sinks that need attention. None of them affects the node's readiness.
func (m *Manager) Components() (list []api.Component) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range m.watched {
		s := &m.watched[i]
		c := componentOf(s)
		if c.Cause != "" && (m.runs[s.Name] != nil || s.State == sinkapi.Failed) { // not deleted since the last look
			list = append(list, c)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.postponed)) {
		p := m.postponed[name]
		list = append(list, p.component())
	}
	return list
}

// componentOf describes the problem of a sink. The component has no cause if there is no problem.
// A sink's errors and warnings can quote its destination, so they appear only in the detail.
func componentOf(s *sinkapi.Status) api.Component {
	c := api.Component{Name: "sink " + s.Name, State: api.Degraded, Since: s.Since, Detail: s.Cause, Next: "run " + shellword.Gemello("sink", "show").Operands(s.Name).String()}
	if s.Cause != "" {
		c.Cause = "the sink cannot deliver records"
		c.Impact = "records wait in topic " + s.Topic + " until the sink works again, or until retention deletes them"
	}
	var alarms []string
	if s.Rejecting {
		alarms = append(alarms, "the destination rejects the sink's records")
		c.Impact = cmp.Or(c.Impact, "the records of topic "+s.Topic+" become dead letters")
	}
	if s.Lost > 0 {
		alarms = append(alarms, "retention has deleted undelivered records")
	} else if s.RetentionUsed >= warnAt {
		alarms = append(alarms, "retention will soon delete undelivered records")
	}
	if len(alarms) > 0 {
		c.Cause, c.Detail = strings.TrimPrefix(c.Cause+"; "+strings.Join(alarms, "; "), "; "), strings.TrimPrefix(c.Detail+"; "+s.Warning, "; ")
	}
	return c
}
