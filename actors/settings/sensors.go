package settings

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// DeviceType begins the key of a device type, and is followed by the type's name.
const DeviceType = "device-type/"

// TypeReread begins the key of what the rereads of a device type have stored, and is followed by the type's name.
const TypeReread = "type-reread/"

// The keys of sensors; see docs/internals/formats/sensors.md.
const (
	SensorRule       = "sensors/rule/"   // and the rule's name
	SensorAssignment = "sensors/device/" // and the sensor's device ID
)

// maxRecentAssignments bounds how many changes of assignments a node remembers.
const maxRecentAssignments = 8192

// assignments are the only settings whose number grows with the fleet. They are ordinary records of the
// topic, but a node keeps them apart in memory, so that no code which copies or scans the settings pays
// for them. Only [Settings.Get], [Settings.SensorsSince] and [Settings.Backup] return them.
type assignments struct {
	values    map[string][]byte
	recent    []changedKey // oldest first
	forgotten uint64       // version of the newest change that recent has lost
}

type changedKey struct {
	key     string
	version uint64
}

func isAssignment(key string) bool { return strings.HasPrefix(key, SensorAssignment) }

// valuesOf returns the map that holds a key. The lock must be held.
func (s *Settings) valuesOf(key string) map[string][]byte {
	if isAssignment(key) {
		return s.assignments.values
	}
	return s.values
}

func (a *assignments) noteChange(key string, version uint64) {
	if len(a.recent) == maxRecentAssignments {
		const half = maxRecentAssignments / 2
		a.forgotten = a.recent[half-1].version
		a.recent = slices.Delete(a.recent, 0, half)
	}
	a.recent = append(a.recent, changedKey{key, version})
}

// SensorChanges brings a reader of the sensors' settings up to a version. The values must not be changed.
type SensorChanges struct {
	Version uint64
	// Rules has all rules, by key.
	Rules map[string][]byte
	// Assignments has those that may have changed, by key. The value of a deleted assignment is nil.
	Assignments map[string][]byte
	// Whole is set if the reader is too far behind. Assignments then has all that exist, and no others.
	Whole bool
}

// SensorsSince returns what has changed since a version, which is 0 for a reader that knows nothing.
func (s *Settings) SensorsSince(version uint64) SensorChanges {
	s.mu.Lock()
	defer s.mu.Unlock()

	a := &s.assignments
	c := SensorChanges{Version: s.version, Rules: s.withPrefixLocked(SensorRule), Whole: version < a.forgotten}
	if c.Whole {
		c.Assignments = maps.Clone(a.values)
		return c
	}

	first, _ := slices.BinarySearchFunc(a.recent, version+1, func(k changedKey, v uint64) int { return cmp.Compare(k.version, v) })
	c.Assignments = make(map[string][]byte, len(a.recent)-first)
	for _, k := range a.recent[first:] {
		c.Assignments[k.key] = a.values[k.key]
	}
	return c
}
