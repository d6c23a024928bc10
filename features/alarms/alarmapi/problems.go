package alarmapi

import (
	"strings"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/alarms/engine"
	"github.com/gemello/gemello/internal/warning"
)

// problemsOf returns the problems that are a rule's own. The hub lists those of the engine, of the sinks and
// of the devices by their causes, so the rules do not repeat them.
func problemsOf(r *alarm.Rule, s *engine.RuleStatus, sinks []string) (list []warning.Problem) {
	subject := "rule " + r.Name

	if text := missingSink(r, sinks); text != "" {
		list = append(list, warning.Problem{
			Code: "ruleSinkMissing", Subject: subject, Severity: warning.Major,
			Message: warning.Sentence(warning.Clause(text)), Action: warning.Sentence(warning.Advice(text)),
		})
	}

	if text := strings.Trim(strings.TrimSuffix(s.Problem, engine.Blindness(s.Coverage)), "; "); text != "" {
		p := warning.Problem{
			Code: "ruleMayMissAlarms", Subject: subject, Severity: warning.Major, Events: s.Skipped,
			Action: "Correct the rule or its input, as 'gemello alarm rules' explains.",
		}
		p = p.Explained(text)
		if claim, _, hasExample := strings.Cut(p.Message, " ("); hasExample {
			p.Message, p.Details = warning.Sentence(claim), []string{warning.Sentence(text)}
		}
		list = append(list, p)
	}
	return list
}

// brokenRule returns the problem of a stored rule that cannot be read.
func brokenRule(name string, err error) []warning.Problem {
	p := warning.Problem{Code: "ruleUnreadable", Subject: "rule " + name, Severity: warning.Major, Action: "Apply the rule again, or delete it."}
	return []warning.Problem{p.Explained(err.Error())}
}
