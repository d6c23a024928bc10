package causes

import (
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/warning"
)

// Facts are what the parts of a hub report about themselves. A part that the caller may not read is empty.
type Facts struct {
	Now   time.Time
	Nodes []NodeHealth

	Pipelines []Pipeline
	Rules     []Rule
	Sinks     []Sink
	// AlarmSinks names the sinks that notify people.
	AlarmSinks []string
	History    []HistoryProblem
	Refusals   []api.RefusedSignIn // the newest first
	Fleet      Fleet
	Backups    Backups
}

// Pipeline is the part of a pipeline's status that matters here. Like the next types, it decodes the JSON of
// the admin API.
type Pipeline struct {
	Source   string
	Problems []warning.Problem
}

// Rule is the status of an alarm rule.
type Rule struct {
	Name     string
	Key      string
	When     string
	NoData   string
	Coverage *alarm.Coverage
	Problems []warning.Problem
}

// HistoryProblem is a problem of the history, whose health component has only the worst one.
type HistoryProblem struct {
	Code, Source, Message, Detail, Next string
}

// Problems returns all problems, the worst first.
func (f *Facts) Problems() []problemapi.Entry {
	list := f.withHistory(OfComponents(f.Nodes, f.Now))

	// Without its log or its disk, the hub stops as a whole, so each pipeline and rule would only repeat that.
	isStopped := slices.ContainsFunc(list, func(e problemapi.Entry) bool {
		return (e.Code == logUnavailable || e.Code == diskFailing) && e.Nodes == nil
	})
	if isStopped {
		return problemapi.Rank(list)
	}

	// A pipeline reports its lost state with the remedy, and only until its rows are right again.
	if f.Pipelines != nil {
		list = slices.DeleteFunc(list, func(e problemapi.Entry) bool { return e.Code == stateLost || e.Code == snapshotMissing })
	}

	list = append(list, f.ofReaders()...)
	list = append(list, f.ofSinks(list)...)
	list = append(list, f.ofDevices()...)
	list = append(list, f.ofRefusals()...)
	list = append(list, f.ofBackups()...)
	return problemapi.Rank(list)
}

// withHistory replaces the problem of the history's component by the history's own list.
func (f *Facts) withHistory(list []problemapi.Entry) []problemapi.Entry {
	i := slices.IndexFunc(list, func(e problemapi.Entry) bool { return e.Code == historyFailing })
	if i < 0 || len(f.History) == 0 {
		return list
	}

	list = slices.Delete(list, i, i+1)
	for _, h := range f.History {
		p := warning.Problem{Code: "history" + capitalized(h.Code), Subject: "history", Severity: warning.Major, Action: warning.Sentence(h.Next)}
		if h.Source != "" {
			p.Subject = "history of " + h.Source
		}
		if h.Code == "setAside" { // nothing is wrong with the hub's own history
			p.Severity = warning.Minor
		}

		text := h.Message
		if h.Detail != "" {
			text += ": " + h.Detail
		}
		list = append(list, problemapi.Entry{Problem: p.Explained(text)})
	}
	return list
}

func capitalized(code string) string {
	if code == "" {
		return ""
	}
	return strings.ToUpper(code[:1]) + code[1:]
}

// IsSettled reports whether every partition runs, and every rule has counted its devices. Otherwise a
// problem may be missing from the list although its cause remains.
func (f *Facts) IsSettled() bool {
	isStopped := slices.ContainsFunc(f.Nodes, func(h NodeHealth) bool { return h.IsCutOff() || h.has(coreStopped, diskFailing) })
	isCounting := slices.ContainsFunc(f.Rules, func(r Rule) bool { return r.Coverage != nil && r.Coverage.Partial })
	return !isStopped && !isCounting
}
