package engine

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/windows/remark"
)

// explain adds to the tracker's counts what the term knows about each rule.
func (t *term) explain(counts []RuleStatus) Status {
	now := t.now()
	status := Status{Rules: slices.Clone(counts), Problem: t.problem(now).text()}
	for i := range status.Rules {
		s := &status.Rules[i]
		r := t.tracker.Rule(s.Name)
		f := t.feed(r.Topic)
		s.Ignored, s.Skipped = r.Ignored(), t.skipped(r)
		lasting := f.evaluator.LastingRemarks(r.Name, now)
		lines := f.evaluator.Remarks(r.Name, now).RuleLines(remark.Lately) // one message can be the missing alarm
		if c := s.Coverage; c != nil && f.evaluator.Awaits(r.Name) {
			s.Coverage = new(*c)
			s.Coverage.Partial = true
		}
		s.SelectsNone = t.twins.active() && t.twins.view.SelectsNone(r.Devices)
		if s.SelectsNone {
			lines = append(lines, "the rule is blind, because it selects no device; check its condition for devices with gemello query")
		}
		remarks := strings.Join(append(lines, lasting...), "; ")
		remarks = strings.Trim(remarks+"; "+Blindness(s.Coverage), "; ")
		s.Problem = cmp.Or(f.problem(), t.twins.problem(r), noMemory(s.Ignored), f.recentGap(r, now), f.evaluator.Problems(r.Name).Fatal, remarks)
	}
	return status
}

// Blindness returns a sentence if a rule is blind, and otherwise "". c may be nil.
func Blindness(c *alarm.Coverage) string {
	if c == nil || !c.Blind {
		return ""
	}
	return "the rule is blind, because nothing gives it usable values: " + c.DescribeLost(3)
}

// skipped returns how many messages a rule could not evaluate or place in time.
func (t *term) skipped(r *tracker.Rule) int64 {
	return t.feed(r.Topic).evaluator.Problems(r.Name).Skipped + r.Ignored().Late + r.Ignored().Early
}

func noMemory(n tracker.Ignored) string {
	if n.NoMemory == 0 {
		return ""
	}
	return fmt.Sprintf("the memory for alarms was used up, so the rule could not raise an alarm, watch a key or remember a value %d times", n.NoMemory)
}
