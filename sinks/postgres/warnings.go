package postgres

import (
	"fmt"
	"slices"
)

// maxWarnings limits the warnings of a sink, because devices choose the member names.
const maxWarnings = 10

// Warnings returns what Check and the writers on this node found that does not stop the sink,
// such as members that have no column.
func (s *Sink) Warnings() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.warnings)
}

func (s *Sink) warn(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.warnings) > maxWarnings {
		return
	}
	text := fmt.Sprintf(format, args...)
	if len(s.warnings) == maxWarnings && !slices.Contains(s.warnings, text) {
		text = "there are more warnings, which are not shown"
	}
	if slices.Contains(s.warnings, text) {
		return
	}
	s.warnings = append(s.warnings, text)
	if s.o.Logger != nil {
		s.o.Logger.Warn("a PostgreSQL sink needs attention", "table", s.name.name, "warning", text)
	}
}

// withdraw removes a warning whose cause is gone.
func (s *Sink) withdraw(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.warnings) > 0 {
		text := fmt.Sprintf(format, args...)
		s.warnings = slices.DeleteFunc(s.warnings, func(w string) bool { return w == text })
	}
}

const noColumnWarning = "member %.80q is not stored, because table %s has no such column; add the column to store the member from then on"

func (s *Sink) warnOfMember(t *table, name string) {
	if t.column(name) != nil {
		s.warn("member %.80q is not stored, because table %s generates that column or another member fills it", name, t.name)
		return
	}
	s.warn(noColumnWarning, name, t.name)
}

func (s *Sink) warnOfType(t *table, c *column) {
	if c.rounds {
		s.warn("column %q of table %s has type %s, so PostgreSQL rounds values that are more precise", c.name, t.name, c.typeName)
	}
}
