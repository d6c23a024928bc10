package sql

import (
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
)

// maxCopied limits the bytes that one row of a finite query hands to the next step, or to its aggregates.
//
// Naming a large field many times costs nothing while the values alias the record. But each value is
// copied when the row is stored, and the caller can check its memory only after that copy.
const maxCopied = 2 * jsontext.MaxPayload

// limitStepRow gives env an error if the columns of a step's row are too large together.
func limitStepRow(values []windows.Value, env *Env) {
	size := 0
	for i := range values {
		if size += copiedSize(&values[i]); size > maxCopied {
			env.refuseAs(errkind.LimitExceeded, "SELECT", "the row of a step is larger than the limit of "+mebibytes(maxCopied)+"; select fewer or shorter columns")
			return
		}
	}
}

// limitArgs gives env an error if the arguments of the aggregates are too large together. An argument
// counts once for each aggregate that may keep it.
func (q *Query) limitArgs(args []windows.Value, env *Env) {
	size := 0
	for i := range q.Aggregates {
		a := &q.Aggregates[i]
		if a.Kind == windows.CountAll || a.Kind == windows.Count {
			continue
		}
		if size += copiedSize(&args[a.Arg]); size > maxCopied {
			env.refuseAs(errkind.LimitExceeded, "SELECT",
				"the arguments of the aggregates are larger than the limit of "+mebibytes(maxCopied)+" for one row; aggregate fewer or shorter values")
			return
		}
	}
}

// copiedSize is like SizeOf, but saves the call for values without members.
func copiedSize(v *windows.Value) int {
	if v.Kind() < windows.Record {
		return len(v.Str())
	}
	return SizeOf(v)
}
