//go:build lives

package lives

import (
	"cmp"
	"fmt"
	"time"

	"github.com/gemello/gemello/test/lives/model"
)

const ruleName = "hot"

// applyRule creates the alarm rule about temperatures, or changes its limit.
type applyRule struct {
	Limit int           // by default 30
	For   time.Duration // only of a new rule
}

func (applyRule) pick(d *dice) []action {
	return []action{applyRule{Limit: 28 + d.IntN(5), For: oneOf(d, 0, 0, 50*time.Minute)}}
}

func (a applyRule) do(l *life) {
	rule := model.Rule{Limit: cmp.Or(a.Limit, 30), Hold: a.For}
	was := l.model.Rule
	switch {
	case was == nil:
	case was.Hold > 0: // an edit would cancel the timers, which the model of alarms does not know
		return
	default:
		rule.Created, rule.Hold = was.Created, 0
	}

	l.changeRule(gemello("alarm", "apply", ruleName, "--when", fmt.Sprint("temp > ", rule.Limit),
		"--clear", fmt.Sprint("temp < ", rule.Limit+clearOffset(rule)), "--for", rule.Hold.String()))
	if was == nil {
		rule.Created = time.Now()
	}
	l.model.Rule = &rule
}

// clearOffset returns how far above the limit the temperature is that no longer clears the alarm.
func clearOffset(r model.Rule) int {
	if r.Hold > 0 {
		return 1
	}
	return -2
}

// changeRule makes sure that the model knows which rule has judged each message.
func (l *life) changeRule(c command) {
	l.endTrouble()
	l.confirmReadings()
	l.run(c)
	elapse(time.Second)
}

// deleteRule deletes the alarm rule.
type deleteRule struct{}

func (deleteRule) pick(d *dice) []action {
	return append(append([]action{deleteRule{}}, d.sometimes(2, send{})...), applyRule{}.pick(d)...)
}

func (deleteRule) do(l *life) {
	if l.model.Rule != nil {
		l.changeRule(gemello("alarm", "delete", ruleName))
		l.model.Rule = nil
	}
}
