package settings

// EventNumbers is present, with the value {}, once all nodes of the hub support sequence numbers for
// events. It is never deleted, and it is no part of a backup.
const EventNumbers = "event-numbers"

// EventNumbersEntry returns the setting that makes the hub number its events.
func EventNumbersEntry() Entry { return Entry{Key: EventNumbers, Value: []byte("{}")} }

// NumbersEvents reports whether the hub gives sequence numbers to its events.
func (s *Settings) NumbersEvents() bool { return s.Get(EventNumbers) != nil }
