package settings

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/sinks/definition"
)

// Sink is followed by the name of a sink. Its value is a definition.Stored.
const Sink = "sink/"

// Sinks returns the stored sinks by name, and the errors of the sinks that cannot be decoded.
func (s *Settings) Sinks() (sinks map[string]*definition.Stored, broken map[string]error) {
	sinks, broken = map[string]*definition.Stored{}, map[string]error{}
	for key, value := range s.all() {
		name, ok := strings.CutPrefix(key, Sink)
		if !ok {
			continue
		}
		if stored, err := definition.DecodeStored(value); err != nil {
			broken[name] = err
		} else {
			sinks[name] = stored
		}
	}
	return sinks, broken
}

// AlarmSinks returns the sorted names of the sinks that alarm rules can notify.
func (s *Settings) AlarmSinks() []string {
	names := []string{}
	sinks, _ := s.Sinks()
	for name, stored := range sinks {
		if stored.Definition.Alarms {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
