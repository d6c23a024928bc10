package engine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/alarms/tracker"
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
		s.Problem = cmp.Or(f.problem(), t.twins.problem(r), noMemory(s.Ignored), f.recentGap(r, now), f.evaluator.Problems(r.Name).Last, badTimes(s.Ignored))
	}
	return status
}

// skipped returns how many messages a rule could not evaluate or place in time.
func (t *term) skipped(r *tracker.Rule) int64 {
	return t.feed(r.Topic).evaluator.Problems(r.Name).Skipped + r.Ignored().Late + r.Ignored().Early
}

func noMemory(n tracker.Ignored) string {
	if n.NoMemory == 0 {
		return ""
	}
	return fmt.Sprintf("the memory for alarms was used up, so the rule could not raise an alarm or watch a key %d times", n.NoMemory)
}

func badTimes(n tracker.Ignored) string {
	switch {
	case n.Early > 0:
		return fmt.Sprintf("ignored messages whose event time was far ahead of their arrival: %d; check the clocks of the devices", n.Early)
	case n.Late > 0:
		return fmt.Sprintf("ignored messages that arrived after a newer message of their key: %d; raise --out-of-order", n.Late)
	}
	return ""
}
