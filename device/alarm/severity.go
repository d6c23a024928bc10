package alarm

import "slices"

// Severity says how urgent an alarm is.
type Severity string

// The severities, from the most urgent to the least urgent.
const (
	Critical Severity = "critical"
	Major    Severity = "major"
	Minor    Severity = "minor"
	Warning  Severity = "warning"
	Info     Severity = "info"
)

// Severities returns all severities, the most urgent first.
func Severities() []Severity { return []Severity{Critical, Major, Minor, Warning, Info} }

// Rank returns 0 for the most urgent severity and greater numbers for the others. It returns -1 for
// an unknown severity.
func (s Severity) Rank() int { return slices.Index(Severities(), s) }
