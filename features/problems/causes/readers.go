package causes

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/warning"
)

// ofReaders returns the problems of pipelines and alarm rules. Each reader of a bad record reports that record, so
// such reports become one problem.
func (f *Facts) ofReaders() (list []problemapi.Entry) {
	// These do not depend on a pipeline's query or settings.
	ofInput := []string{"unreadableRecords", "earlyRecords", "clockAhead", "twoSeries"}

	type cause struct{ code, about string }
	first := map[cause]int{}
	add := func(p warning.Problem, about string) {
		i, isKnown := first[cause{p.Code, about}]
		if !isKnown {
			first[cause{p.Code, about}] = len(list)
			list = append(list, problemapi.Entry{Problem: p})
			return
		}

		// The first reader remains the subject, so that the problem keeps its ID.
		list[i].Events = max(list[i].Events, p.Events)
		list[i].Details = slices.Concat(list[i].Details, []string{"It also affects " + p.Subject + "."})
	}

	for _, pipeline := range f.Pipelines {
		for _, p := range pipeline.Problems {
			if slices.Contains(ofInput, p.Code) {
				add(p, pipeline.Source)
			} else {
				add(p, p.Subject)
			}
		}
	}

	// A rule has one code for all that it skips. The same count with the same example is the same cause.
	for _, r := range f.Rules {
		for _, p := range r.Problems {
			add(p, p.Message+strings.Join(p.Details, "\n"))
		}
	}
	return list
}
