package driver

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// The kinds of problems.
const (
	WrongType  device.ProblemKind = "wrongType"  // a value cannot be converted to its field's type
	OutOfRange device.ProblemKind = "outOfRange" // a value lies beyond min or max
	Failed     device.ProblemKind = "failed"     // an expression or a condition has failed
	BadTime    device.ProblemKind = "badTime"    // the driver's time is missing, unreadable or implausible
	Unreadable device.ProblemKind = "unreadable" // the driver cannot read the message or one of its events
	NoDriver   device.ProblemKind = "noDriver"   // no driver's condition holds
	TooLarge   device.ProblemKind = "tooLarge"   // the readings do not fit beside the message
	TooOld     device.ProblemKind = "tooOld"     // see latest.TooOld; no reader notes this kind
)

// maxExample limits the bytes of an example.
const maxExample = 300

// note counts a problem. It calls example only for the first problem of a kind and field.
func (r *Reader) note(kind device.ProblemKind, field string, example func() string) {
	if i := slices.IndexFunc(r.problems, func(p device.DriverProblem) bool { return p.Kind == kind && p.Field == field }); i >= 0 {
		r.problems[i].Count++
		return
	}
	r.problems = append(r.problems, device.DriverProblem{Kind: kind, Field: field, Count: 1, Example: clip(example())})
}

// clip returns a short copy of a text.
func clip(text string) string {
	if len(text) > maxExample {
		text = text[:maxExample] + "…"
	}
	return strings.Clone(strings.ToValidUTF8(text, ""))
}

func jsonText(v *windows.Value) string { return string(jsontext.AppendValue(nil, v)) }
