package action

import (
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/duration"
)

// concern is the subject of a warning. A sink shows the newest warning about each concern.
type concern int

const (
	aboutFeedback concern = iota
	aboutRate
	aboutBackfill
	aboutRetries
	concerns
)

// warningLife is how long a warning is shown after its cause was last seen. A warning is logged at
// most once in this time.
const warningLife = time.Minute

// A device is taken to be in a feedback loop after loopRows rows, each of which was written within
// loopGap after an action on the device.
const (
	loopRows = 5
	loopGap  = 5 * time.Second
	// maxChains bounds the devices that are watched for a loop.
	maxChains = 10_000
)

type warnings struct {
	mu     sync.Mutex // guards the following
	latest [concerns]warning
	chains map[device.Ref]chain
}

type warning struct {
	text         string
	seen, logged time.Time
}

// chain counts the rows of a device that each followed the action of the row before.
type chain struct {
	acted time.Time // when the newest action was requested
	rows  int
}

// Warnings returns what the sink's owner should know about the last minute.
func (s *Sink) Warnings() (list []string) {
	now := s.Now()
	s.warnings.mu.Lock()
	defer s.warnings.mu.Unlock()
	for _, w := range s.warnings.latest {
		if w.text != "" && now.Sub(w.seen) < warningLife {
			list = append(list, w.text)
		}
	}
	return list
}

func (s *Sink) warn(c concern, text string) {
	now := s.Now()
	s.warnings.mu.Lock()
	w := &s.warnings.latest[c]
	w.text, w.seen = text, now
	log := now.Sub(w.logged) >= warningLife
	if log {
		w.logged = now
	}
	s.warnings.mu.Unlock()
	if log {
		s.Logger.Warn(text, "sink", s.name)
	}
}

// warnOfRate reports a row that has to wait for the rate limit, or cannot wait any longer.
func (s *Sink) warnOfRate(ref device.Ref) {
	s.Metrics.limited.WithLabelValues(s.name).Inc()
	s.warn(aboutRate, fmt.Sprintf("the rate limit of %s slows the actions for device %s; check whether a query feeds its own action, or raise --rate", s.rate, ref))
	if s.watchesForLoops() {
		s.warnOfLoop(ref)
	}
}

// watchesForLoops reports whether the sink's actions can cause its own rows.
func (s *Sink) watchesForLoops() bool {
	return s.kind == device.KindTwin && s.Hub.FedByTwinChanges(s.topic)
}

func (s *Sink) warnOfLoop(ref device.Ref) {
	s.Metrics.feedback.WithLabelValues(s.name).Inc()
	s.warn(aboutFeedback, fmt.Sprintf("a query appears to feed its own action in a loop: topic %s is computed from twin changes, and the twin updates of device %s keep causing new rows; "+
		"the rate limit of %s bounds the loop, and a WHERE clause that excludes the sink's own changes ends it", s.topic, ref, s.rate))
}

// warnOfTracedLoop reports a row that has to wait because it is in a loop.
func (s *Sink) warnOfTracedLoop(ref device.Ref) {
	s.Metrics.limited.WithLabelValues(s.name).Inc()
	s.Metrics.feedback.WithLabelValues(s.name).Inc()
	s.warn(aboutFeedback, fmt.Sprintf("a query feeds its own action in a loop: the sink's twin updates of device %s keep causing new rows in topic %s; "+
		"the rate limit for loops slows each round to %s, and a WHERE clause that excludes the sink's own changes ends the loop", ref, s.topic, duration.Format(loopPause)))
}

// noteApplied reports a loop that is too slow to reach the rate limit, and that lineage cannot trace,
// for example because it passes a window. The evidence is that the topic depends on twin changes, and
// that every action on a device is soon followed by another row for that device. A device that
// reports often looks the same, so these rows are not slowed.
func (s *Sink) noteApplied(ref device.Ref, written, acted time.Time) {
	if !s.watchesForLoops() {
		return
	}
	w := &s.warnings
	w.mu.Lock()
	c, known := w.chains[ref]
	switch gap := written.Sub(c.acted); {
	case gap > loopGap:
		c.rows = 0
	case gap > -time.Millisecond: // timestamps are cut to milliseconds
		c.rows++
	}
	if !known && len(w.chains) >= maxChains {
		// Keep the devices that show signs of a loop, unless they leave no room.
		maps.DeleteFunc(w.chains, func(_ device.Ref, c chain) bool { return c.rows == 0 || acted.Sub(c.acted) > loopGap })
		if len(w.chains) > maxChains/2 {
			w.chains = nil
		}
	}
	if w.chains == nil {
		w.chains = map[device.Ref]chain{}
	}
	w.chains[ref] = chain{acted, c.rows}
	w.mu.Unlock()
	if c.rows >= loopRows {
		s.warnOfLoop(ref)
	}
}
