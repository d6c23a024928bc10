package warning

import "fmt"

// QueryKind is the kind of the warnings that the compiler finds. Package pipeline lists all kinds.
const QueryKind = "query"

// Positioned describes something in a query or pipeline that can run but is probably a mistake.
// The admin API sends this type.
type Positioned struct {
	Kind string `json:"kind"`
	// Line and Column count from 1, and are 0 if the warning has no position in the query.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
	// Length is the number of characters that the warning is about, or 0 if that is not known.
	Length  int    `json:"length,omitempty"`
	Message string `json:"message"`
	// Field is the path of an unknown field.
	Field string `json:"field,omitempty"`
	// Suggestion, if there is one, can replace the Length characters at the position.
	Suggestion string `json:"suggestion,omitempty"`
	// SuggestsTwinTag marks the warning that tags.NAME reads the payload and not the twin.
	SuggestsTwinTag bool `json:"-"`
}

// String returns the message after its position.
func (w Positioned) String() string {
	if w.Line == 0 {
		return w.Message
	}
	return fmt.Sprintf("line %d, column %d: %s", w.Line, w.Column, w.Message)
}
