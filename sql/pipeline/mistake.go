package pipeline

// Mistake is one thing that keeps a pipeline from running, as the admin API and the commands report it.
type Mistake struct {
	// Line and Column count from 1. They are 0 for a mistake in a setting.
	Line     int    `json:"line,omitempty"`
	Column   int    `json:"column,omitempty"`
	Message  string `json:"message"`
	Expected string `json:"expected,omitempty"`
}
