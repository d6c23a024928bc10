package setback

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// shownFor is how long the status shows a setback.
const shownFor = 24 * time.Hour

// incident is the value of the setting. Its times are in Unix milliseconds, or 0 if they are unknown.
type incident struct {
	Found int64 `json:"found"`
	Kept  int64 `json:"kept,omitempty"` // of the newest record that is known to be left
	Lost  int64 `json:"lost,omitempty"` // of the newest record that is known to be lost
}

func decode(value []byte) (i incident) {
	if value == nil || json.Unmarshal(value, &i) != nil {
		return incident{}
	}
	return i
}

// Lost returns the period in which the last setback may have lost records, or the zero period.
func Lost(s *settings.Settings) windows.Span {
	i := decode(s.Get(settings.Setback))
	return windows.SpanOfMillis(i.Kept, i.Found)
}

// with adds a finding.
func (i incident) with(later incident) incident {
	if later.Lost > i.Found || later.Found > i.Found+shownFor.Milliseconds() { // another setback
		i.Kept = 0
	}
	return incident{max(i.Found, later.Found), max(i.Kept, later.Kept), max(i.Lost, later.Lost)}
}

// Report takes the finding of a reader; see [eventlog.Options]. It is safe for concurrent use.
func (w *Watch) Report(s eventlog.Setback) {
	key := fmt.Sprint(s.Topic, "/", s.Partition)
	w.mu.Lock()
	repeated := w.reported[key] == s.Was
	w.reported[key] = s.Was
	w.mu.Unlock()
	if !repeated {
		w.o.Logger.Error("the log was set back and has lost records",
			"topic", s.Topic, "partition", s.Partition, "was_at", s.Was, "continues_at", s.Next)
		found := incident{Found: w.o.Now().UnixMilli()}
		if s.Time <= found.Found { // a producer may have chosen the time
			found.Lost = s.Time
		}
		w.note(found)
	}
}

func (w *Watch) note(i incident) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending = w.pending.with(i)
}

func (w *Watch) unpublished() incident {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.pending
}

// publish adds this node's findings to the settings, and reports whether there were any. After a
// failure, the findings wait for the next call.
func (w *Watch) publish(ctx context.Context, s *settings.Settings) bool {
	found := w.unpublished()
	if found.Found == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, lookWithin)
	defer cancel()
	err := s.Note(ctx, settings.Setback, func(old []byte) ([]byte, error) { return json.Marshal(decode(old).with(found)) })
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil && w.pending == found {
		w.pending = incident{}
	}
	return true
}

func (w *Watch) last(s *settings.Settings) incident {
	return decode(s.Get(settings.Setback)).with(w.unpublished())
}

// Components shows a recent setback in the node's health.
func (w *Watch) Components(s *settings.Settings) []api.Component {
	i := w.last(s)
	found := time.UnixMilli(i.Found).UTC()
	if i.Found == 0 || w.o.Now().Sub(found) >= shownFor {
		return nil
	}
	cause := "at " + found.Format(time.RFC3339) + ", the hub found that the log was set back"
	if i.Kept > 0 {
		cause += " to about " + time.UnixMilli(i.Kept).UTC().Format(time.RFC3339)
	}
	return []api.Component{{
		Name: "log continuity", State: api.Degraded, Since: found, Cause: cause,
		Impact: "the log has lost acknowledged messages and changes, sinks may repeat rows, and pipelines may skip rows if only their input was set back",
		Next:   `repeat the lost changes, as "The log was set back" in the manual explains; this notice ends after 24 hours`,
	}}
}

// Collector returns the metric of setbacks.
func (w *Watch) Collector(s *settings.Settings) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_log_set_back_timestamp_seconds", Help: "Unix time at which the hub last found that the log had lost its newest records, or 0.",
	}, func() float64 { return float64(w.last(s).Found / 1000) })
}
