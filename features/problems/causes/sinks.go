package causes

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/sinks/definition"
)

// Sink is the status of a sink.
type Sink struct {
	Name, Kind  string
	Paused      bool
	Lag         int64
	DeadLetters int64 // since the last retry, or since the nodes started
	Retry       *definition.Retry
}

// ofSinks returns the problems of the sinks that work, and so have no health component in known.
func (f *Facts) ofSinks(known []problemapi.Entry) (list []problemapi.Entry) {
	for _, s := range f.Sinks {
		subject := "sink " + s.Name
		if slices.ContainsFunc(known, func(e problemapi.Entry) bool { return e.Code == sinkFailing && e.Subject == subject }) {
			continue
		}

		p := warning.Problem{Subject: subject, Severity: warning.Minor}
		noun := "record"
		notifies := slices.Contains(f.AlarmSinks, s.Name)
		if notifies {
			p.Severity, noun = warning.Major, "notification"
		}

		switch missed := s.undelivered(); {
		case notifies && s.Paused && s.Lag > 0: // any other sink may well be paused for a while
			p.Code, p.Message = "notificationsPaused", "The sink is paused, so nobody hears of new alarms."
			p.Action = "Run '" + shellword.Gemello("sink", "resume").Operands(s.Name).String() + "'."
		case missed > 0:
			p.Code, p.Events = "sinkDeadLetters", missed
			p.Message = fmt.Sprintf("The destination has rejected %s.", plural.Count(missed, noun))
			p.Action = "Correct the cause that the dead letters name, and run '" + shellword.Gemello("sink", "retry").Operands(s.Name).String() + "'."
		default:
			continue
		}
		list = append(list, problemapi.Entry{Problem: p})
	}
	return list
}

// undelivered returns the number of dead letters that a retry could still deliver.
func (s *Sink) undelivered() int64 {
	switch {
	case s.Kind == definition.KindAction, s.Kind == definition.KindMQTT: // a late action could undo a newer one
		return 0
	case s.Retry == nil:
		return s.DeadLetters
	case s.Retry.Running() != "":
		return 0
	}
	return s.DeadLetters + s.Retry.Rejected
}
