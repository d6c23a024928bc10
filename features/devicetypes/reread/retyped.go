package reread

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/persistence/history"
)

// selectedAt returns since when the twin has had the values that a type's condition reads, in Unix milliseconds.
func selectedAt(twin *device.Twin, selector *query.Query) (newest int64) {
	for _, use := range selector.Uses() {
		if use.Field() == query.FieldTags || use.Field() == query.FieldProperties {
			var path []string
			for _, step := range use.Steps {
				path = append(path, strings.ToLower(step.Name))
			}
			newest = max(newest, twin.HeldSince(path).UnixMilli())
		}
	}
	return newest
}

// mayBeRetyped reports whether another type may have read a row. The hub cannot tell whether that type was a
// mistake, or was right for hardware that has been replaced since.
func (r *reader) mayBeRetyped(row *history.Row, recorded int64) bool {
	return len(row.Readings) > 0 && recorded < r.from.Selected
}

// hasFields reports whether a type has given some readings a value.
func hasFields(all device.Readings) bool {
	for one := range all.All() {
		if one.FirstField > 0 {
			return true
		}
	}
	return false
}

// noteRetyped warns once in a job, because a decoder can make plausible numbers of another model's bytes.
func (a *attempt) noteRetyped() {
	if slices.ContainsFunc(a.Notes, isStoredRetypedNote) {
		return
	}

	since := time.UnixMilli(a.from.Selected).UTC().Format(time.RFC3339)
	a.Notes = append(a.Notes, fmt.Sprintf("devices such as %s may have had another type before %s; %s", a.from.ref, since, retypedAdvice))
}

const retypedAdvice = "if that type was right for the older messages, reread them with that type, and use --from for this type"

// isStoredRetypedNote recognizes the note of noteRetyped. A job stores its notes only as text, and any node can resume it.
func isStoredRetypedNote(note string) bool { return strings.HasSuffix(note, retypedAdvice) }
