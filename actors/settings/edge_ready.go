package settings

// EdgeReady is present, with the value {}, once all nodes of the hub support edge gateways. An earlier
// build would not remember a gateway's batches, so a repeated batch would be appended twice. The setting
// is never deleted, and it is no part of a backup.
const EdgeReady = "edge-ready"

// EdgeReadyEntry returns the setting that records that all nodes support edge gateways.
func EdgeReadyEntry() Entry { return Entry{Key: EdgeReady, Value: []byte("{}")} }

// EdgeReady reports whether all nodes of the hub support edge gateways.
func (s *Settings) EdgeReady() bool { return s.Get(EdgeReady) != nil }
