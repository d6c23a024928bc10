package warning

// Severity says how urgent a [Problem] is.
type Severity string

const (
	// Critical means that the hub loses data or refuses work now.
	Critical Severity = "critical"
	// Major means that results are wrong or missing, or that a part of the hub has stopped.
	Major Severity = "major"
	// Minor means that something will go wrong, or affects only a few values.
	Minor Severity = "minor"
)

// Rank orders severities. The worst has the highest rank.
func (s Severity) Rank() int {
	switch s {
	case Critical:
		return 3
	case Major:
		return 2
	case Minor:
		return 1
	}
	return 0
}

// Problem is something that is wrong or will be, and that a user can act on. The part that reports a
// problem derives it from the present state, so the problem ends when its cause does.
type Problem struct {
	// Code names the kind of cause in camel case, such as lateRecordsDropped. It never changes.
	Code string `json:"code"`
	// Subject is the kind and the name of what has the problem, such as "pipeline daily".
	Subject  string   `json:"subject"`
	Severity Severity `json:"severity"`
	// Message is one short sentence that says what is wrong.
	Message string `json:"message"`
	// Action is one short sentence that says what to do.
	Action string `json:"action"`
	// Details have the examples and explanations that a user sees on request.
	Details []string `json:"details,omitempty"`

	// Affected counts the devices, partitions or windows that have the problem. One more makes it worse.
	Affected int64 `json:"affected,omitempty"`
	// Events counts the records or attempts that have failed. That number keeps growing while the cause
	// lasts, so only twice as many make the problem worse.
	Events int64 `json:"events,omitempty"`
}
