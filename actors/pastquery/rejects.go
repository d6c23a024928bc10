package pastquery

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/persistence/history"
)

// rejects counts the events and rows that a pipeline would send to the dead-letter topic.
type rejects struct {
	count    int64
	examples []example // the first ones with different reasons
}

type example struct{ where, reason string }

const (
	maxExamples = 3
	maxReason   = 300 // bytes
)

// add counts an event or row. It calls where, which says which one that is, only for an example.
func (r *rejects) add(reason string, where func() string) {
	r.count++
	if reason, _, _ = strings.Cut(reason, "\n"); len(reason) > maxReason {
		reason = strings.ToValidUTF8(reason[:maxReason], "") + "…"
	}
	if r.wants(reason) {
		r.examples = append(r.examples, example{where(), strings.Clone(reason)})
	}
}

func (r *rejects) wants(reason string) bool {
	return len(r.examples) < maxExamples && !slices.ContainsFunc(r.examples, func(e example) bool { return e.reason == reason })
}

func (r *rejects) merge(other *rejects) {
	r.count += other.count
	for _, e := range other.examples {
		if r.wants(e.reason) {
			r.examples = append(r.examples, e)
		}
	}
}

func (r *rejects) warning() history.Warning {
	text := "1 record or row could not be processed, so the result lacks all or some of its values."
	if r.count > 1 {
		text = fmt.Sprintf("%d records or rows could not be processed, so the result lacks all or some of their values.", r.count)
	}
	for _, e := range r.examples {
		text += fmt.Sprintf(" %s: %s.", e.where, e.reason)
	}
	return history.Warning{Code: BadRecords, Message: text}
}
