package sql

import (
	"slices"

	"github.com/gemello/gemello/windows"
)

// Paths returns the members of the payload that the queries read. The empty path is the whole payload.
func (s *Scanner) Paths() (paths [][]string) {
	for _, n := range s.nodes {
		if n.slot >= 0 {
			paths = append(paths, n.path)
		}
	}
	return paths
}

// Show is Scan for a record that need not be parsed. members has the values at the scanner's Paths.
func (s *Scanner) Show(members []windows.Value, e *Envelope) {
	for _, env := range s.envs {
		env.Reset(e)
	}
	s.ReadMembers(members, e)
}

// ReadMembers is to Show what Read is to Scan.
func (s *Scanner) ReadMembers(members []windows.Value, e *Envelope) {
	for i := 0; i < len(s.values); i++ {
		s.values[i] = windows.Value{}
	}
	for _, n := range s.nodes {
		if n.slot >= 0 {
			s.values[n.slot], members = members[0], members[1:]
		}
	}
	s.complete(e)
}

// NeedsBesideTime is [Query.Needs] for a caller that sets Envelope.Measured and the columns of labels for every record.
func (q *Query) NeedsBesideTime() Needs {
	rest := *q
	rest.fields = slices.DeleteFunc(slices.Clone(q.fields), func(f field) bool { return f.builtin >= builtinMeasured })
	return rest.Needs()
}
