package driver

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// ProblemKind says what a reader could not use.
type ProblemKind string

// The kinds of problems.
const (
	WrongType  ProblemKind = "wrongType"  // a value cannot be converted to its field's type
	OutOfRange ProblemKind = "outOfRange" // a value lies beyond min or max
	Failed     ProblemKind = "failed"     // an expression or a condition has failed
	BadTime    ProblemKind = "badTime"    // the driver's time is missing, unreadable or implausible
	Unreadable ProblemKind = "unreadable" // the driver cannot read the message or one of its events
	NoDriver   ProblemKind = "noDriver"   // no driver's condition holds
	TooLarge   ProblemKind = "tooLarge"   // the readings do not fit beside the message
	TooOld     ProblemKind = "tooOld"     // see latest.TooOld; no reader notes this kind
)

// Problem describes the values of one message that had the same kind of problem in the same field.
type Problem struct {
	Kind  ProblemKind `json:"kind"`
	Field string      `json:"field,omitempty"`
	Count int64       `json:"count"`
	// Example is the first such value as JSON, or a description.
	Example string `json:"example"`
}

// maxExample limits the bytes of an example.
const maxExample = 300

// note counts a problem. It calls example only for the first problem of a kind and field.
func (r *Reader) note(kind ProblemKind, field string, example func() string) {
	if i := slices.IndexFunc(r.problems, func(p Problem) bool { return p.Kind == kind && p.Field == field }); i >= 0 {
		r.problems[i].Count++
		return
	}
	r.problems = append(r.problems, Problem{kind, field, 1, clip(example())})
}

// clip returns a short copy of a text.
func clip(text string) string {
	if len(text) > maxExample {
		text = text[:maxExample] + "…"
	}
	return strings.Clone(strings.ToValidUTF8(text, ""))
}

func jsonText(v *windows.Value) string { return string(jsontext.AppendValue(nil, v)) }
