package sql

import (
	"strings"

	"github.com/gemello/gemello/windows"
)

// payloadDevice is the payload's own deviceId, which that of the sender hides.
var payloadDevice = field{path: []string{builtinNames[builtinDevice]}}

// HidesDevice reports whether the query's deviceId is the sender, and it does not
// ask for the payload's own as well.
func (q *Query) HidesDevice() bool {
	hides := false
	for i := range q.fields {
		f := &q.fields[i]
		if f.builtin == noBuiltin && len(f.path) == 1 && strings.EqualFold(f.path[0], payloadDevice.path[0]) {
			return false
		}
		hides = hides || f.builtin == builtinDevice && len(f.path) == 0
	}
	return hides
}

// NamesOther reports whether the payload scanned last has a deviceId that is not
// its sender's. It is only looked for if a query hides it.
func (s *Scanner) NamesOther(e *Envelope) bool {
	if s.device < 0 {
		return false
	}
	v := &s.values[s.device]
	return !v.IsNull() && (v.Kind() != windows.String || v.Str() != e.DeviceID)
}
