package settings

// UpdatesReady is present, with the value {}, once all nodes of the hub support update campaigns. An
// earlier build would send the records of campaigns to the dead-letter topic, and would not apply the
// answers of devices. The setting is never deleted, and it is no part of a backup.
const UpdatesReady = "updates-ready"

// UpdatesReadyEntry returns the setting that records that all nodes support update campaigns.
func UpdatesReadyEntry() Entry { return Entry{Key: UpdatesReady, Value: []byte("{}")} }

// UpdatesReady reports whether all nodes of the hub support update campaigns.
func (s *Settings) UpdatesReady() bool { return s.Get(UpdatesReady) != nil }
