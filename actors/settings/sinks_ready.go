package settings

// SinksReady is present, with the value {}, once all nodes of the hub support sinks. An earlier
// build would apply the action of a row each time that it is requested. The setting is never
// deleted, and it is no part of a backup.
const SinksReady = "sinks-ready"

// SinksReadyEntry returns the setting that records that all nodes support sinks.
func SinksReadyEntry() Entry { return Entry{Key: SinksReady, Value: []byte("{}")} }

// SinksReady reports whether all nodes of the hub support sinks.
func (s *Settings) SinksReady() bool { return s.Get(SinksReady) != nil }
