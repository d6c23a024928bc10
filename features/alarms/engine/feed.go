package engine

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/engine/input"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// devices is the topic of the rules that read the messages of devices.
const devices = ""

const (
	probeTimeout = 3 * time.Second
	// probeDistance is the least time between two probes for deadlines.
	probeDistance = 100 * windows.Millisecond
	// refreshInterval is how often a feed checks whether its topic was replaced or has more partitions.
	refreshInterval = 10 * windows.Second
	// retryDelay is the pause of a feed whose topic or registry does not answer.
	retryDelay = 500 * windows.Millisecond
	// gapShownFor is how long the status of a rule mentions a gap.
	gapShownFor = windows.Day
)

// feed connects a source to the rules that read it.
type feed struct {
	topic     string
	source    *input.Source
	evaluator *conditions.Evaluator
	changes   []change // that wait for their offsets, in the order in which they take effect
	keysSpan  bool     // the records of one key may be in several partitions

	advanced              windows.Tick // the watermark that the tracker knows
	probedAt, refreshedAt windows.Tick
	retryAt               windows.Tick // the feed rests until then
	probeError            error
	readableAt            windows.Tick // when the feed was last known to have no problem

	gap   input.Gap // the newest one
	gapAt windows.Tick
}

func (f *feed) name() string {
	if f.topic == devices {
		return "the messages of devices"
	}
	return "topic " + f.topic
}

func (t *term) feed(topic string) *feed {
	for _, f := range t.feeds {
		if f.topic == topic {
			return f
		}
	}
	return nil
}

// openFeed returns the feed of a topic. If there is none, it starts one at a position. The first feed
// must be that of the devices.
func (t *term) openFeed(topic string, at input.Position) *feed {
	if f := t.feed(topic); f != nil {
		return f
	}
	name := topic
	if topic == devices {
		name, t.alive = eventlog.HubTopic(t.o.Hub, eventlog.TopicDeviceLog), t.now()
	}
	f := &feed{
		topic: topic, source: t.input.Add(name, at), evaluator: conditions.NewEvaluator(t.tracker, topic),
		advanced: windows.MinTick, gapAt: windows.MinTick, readableAt: t.now(),
	}
	f.evaluator.GatewayOf = t.o.GatewayOf
	t.feeds = append(t.feeds, f)
	return f
}

// closeUnusedFeeds stops reading the topics that no rule needs any more, and forgets their positions.
func (t *term) closeUnusedFeeds(ctx context.Context) error {
	if !t.rulesMoved {
		return nil
	}
	rules := t.tracker.Rules()
	anyRule := len(rules) > 0 || slices.ContainsFunc(t.feeds, func(f *feed) bool { return len(f.changes) > 0 })
	t.feeds = slices.DeleteFunc(t.feeds, func(f *feed) bool {
		if f.topic == devices && anyRule || len(f.changes) > 0 || slices.ContainsFunc(rules, func(r *tracker.Rule) bool { return r.Topic == f.topic }) {
			return false
		}
		t.input.Remove(f.source)
		return true
	})
	return t.commit(ctx)
}

// probe asks the log where the feed's topic ends.
func (t *term) probe(ctx context.Context, f *feed) error {
	now := t.now()
	if f.probeError != nil && now < f.retryAt {
		return f.probeError
	}
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	refreshes := f.source.Stale() || now-f.refreshedAt >= refreshInterval
	if refreshes {
		f.probeError, f.refreshedAt = f.source.Refresh(ctx), now
	} else {
		// The device log has no transactions. Those of a topic matter only if a timer may fire.
		f.probeError = f.source.Probe(ctx, f.topic != devices && t.tracker.NextDeadline(f.topic) <= now)
	}
	if f.probedAt = now; f.probeError != nil || refreshes && f.source.Failure() != nil {
		f.retryAt = t.now() + retryDelay
	}
	return f.probeError
}

// probeDue returns when the feed's next deadline needs a probe, or windows.Unlimited.
func (t *term) probeDue(f *feed) windows.Tick {
	deadline := t.tracker.NextDeadline(f.topic)
	if deadline == windows.Unlimited {
		return deadline
	}
	return max(deadline+t.input.Slack(), f.probedAt+probeDistance)
}

// wakeAt returns when the feed has work even if no record arrives.
func (t *term) wakeAt(f *feed, now windows.Tick) windows.Tick {
	at := t.probeDue(f)
	if f.source.Stale() || f.retryAt > now {
		at = f.retryAt
	}
	return at
}

func (t *term) noteGap(s *input.Source, gap input.Gap) {
	f := t.feeds[slices.IndexFunc(t.feeds, func(f *feed) bool { return f.source == s })]
	now := t.now()
	t.o.Logger.Warn("the alarm rules may have missed records, and go on after them", "source", f.name(), "cause", gap.Cause, "records", gap.Records)
	t.metrics.gaps.Inc()
	t.metrics.lost.Add(float64(gap.Records))
	if gap.Cause == f.gap.Cause && now-f.gapAt < windows.Minute { // the partitions of a topic report one by one
		gap.Records += f.gap.Records
	}
	f.gap, f.gapAt = gap, now
	t.tracker.Outage(f.source.Watermark(), now) // a key whose records are lost has not been silent
	if f.topic == devices {
		t.requests.suspects = t.tracker.Devices()
	}
}

// problem returns why the feed's rules cannot read their topic, or "".
func (f *feed) problem() string {
	switch {
	case f.source.Missing():
		return fmt.Sprintf("topic %s does not exist; the rule waits for it", f.topic)
	case f.source.Failure() != nil:
		return f.source.Failure().Error()
	case f.probeError != nil:
		return f.probeError.Error()
	}
	return ""
}

// recentGap describes a gap that a rule has seen, or returns "".
func (f *feed) recentGap(r *tracker.Rule, now windows.Tick) string {
	if now-f.gapAt > gapShownFor || f.gapAt < windows.TickOf(r.Applied) {
		return ""
	}
	missed := "may have missed records"
	if f.gap.Records > 0 {
		missed = fmt.Sprintf("missed up to %d records", f.gap.Records)
	}
	return fmt.Sprintf("at %s, the rule %s of %s, because %s", f.gapAt.Time().Format(time.RFC3339), missed, f.name(), f.gap.Cause)
}
