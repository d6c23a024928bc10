package engine

import (
	"fmt"
	"time"

	"github.com/gemello/gemello/windows"
)

const (
	// badLag is the lag from which the engine reports a problem.
	badLag = windows.Minute
	// badWait is how long a rule may wait for its topic before the engine reports a problem.
	badWait = windows.Minute
	// memoryShownFor is how long the engine reports that it had no memory for an alarm.
	memoryShownFor = 5 * windows.Minute
)

// Problem says why alarms may be late or missing. Only Detail may quote names or another server.
type Problem struct {
	Cause, Detail, Impact, Next string
	Since                       time.Time
}

// Problem returns the most serious problem of the engine on this node, or nil.
func (e *Engine) Problem() *Problem {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.failure != nil {
		return e.failure
	}
	return e.trouble
}

// text returns the problem as one line. It returns "" if p is nil.
func (p *Problem) text() string {
	if p == nil {
		return ""
	}
	return p.Detail + "; " + p.Next
}

// after sets when a problem began, given the problem before it. Both may be nil.
func (p *Problem) after(before *Problem) *Problem {
	switch {
	case p == nil:
	case before != nil && before.Cause == p.Cause:
		p.Since = before.Since
	default:
		p.Since = time.Now()
	}
	return p
}

func cannotRun(err error) *Problem {
	const cause = "the alarm rules cannot run"
	return &Problem{
		Cause: cause, Detail: cause + ": " + err.Error(),
		Impact: "alarms are not raised or cleared until the rules run again", Next: "check the health of the log, and the node's log messages",
	}
}

// problem returns the most serious problem of a running term, or nil.
func (t *term) problem(now windows.Tick) *Problem {
	lagging, lag := t.mostLagging(now)
	switch {
	case t.outage != nil && now-t.alive > outageAfter:
		return cannotRun(t.outage)
	case now < t.refusedAt+memoryShownFor:
		const cause = "the memory for alarms is used up"
		return &Problem{
			Cause: cause, Detail: fmt.Sprintf("%s (%d MiB), so the rule %s cannot raise more alarms", cause, t.o.MaxBytes>>20, t.refusedRule),
			Impact: "some alarms are not raised", Next: "delete or narrow the rule that has the most alarms, or raise limits.total_memory",
		}
	case lag >= badLag:
		const cause = "the alarm rules are behind their messages"
		return &Problem{
			Cause: cause, Detail: fmt.Sprintf("the alarm rules are %d seconds behind %s", lag/windows.Second, lagging.name()),
			Impact: "alarms are raised and cleared late", Next: "wait until they have caught up, or use fewer or simpler rules",
		}
	}
	return nil
}

// unreadableTopic returns the problem of a rule that has long been unable to read its topic, or nil. It
// is not a part of [term.problem], because it does not affect the other rules.
func (t *term) unreadableTopic(now windows.Tick) *Problem {
	for _, f := range t.feeds {
		if f.problem() == "" {
			f.readableAt = now
		}
	}
	for _, r := range t.tracker.Rules() {
		if f := t.feed(r.Topic); now-f.readableAt >= badWait {
			return &Problem{
				Cause: "an alarm rule cannot read its topic", Detail: fmt.Sprintf("the alarm rule %s cannot read its topic: %s", r.Name, f.problem()),
				Impact: "no message raises or clears the rule's alarms", Next: "run gemello alarm rules, and repair the topic or delete the rule",
			}
		}
	}
	return nil
}

// mostLagging returns the feed that is furthest behind, and by how much. The lag is 0 if no feed has unread records.
func (t *term) mostLagging(now windows.Tick) (worst *feed, lag windows.Tick) {
	for _, f := range t.feeds {
		if behind := now - f.source.Watermark(); f.source.Unread() > 0 && behind > lag {
			worst, lag = f, behind
		}
	}
	return worst, lag
}
