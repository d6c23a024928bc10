package settings

// ChangesReady is the key of the upgrade gate for erasures and imports that are stored before they act, and for
// shared logins that have only the topics of their rules.
//
// A gate's key is stored, with the value {}, once all nodes of the hub support the feature. The key is never
// deleted, and it is not part of a backup.
const ChangesReady = "changes-ready"

// ReleasedGateKeys returns the keys of the gates of 0.7. This release does not wait for them, but a node of
// 0.7 turns a feature off if its key is missing. Stop writing them when no cluster can roll from 0.7.
func ReleasedGateKeys() []string {
	return []string{
		"event-numbers", "sinks-ready", "graphs-ready", "edge-ready", "updates-ready", "activity-ready", "latest-ready",
		"alarms-ready", "mqtt-ready", "identity-ready", "protections-ready", "snapshots-ready", "corrections-ready",
		"level-ready/13", "level-ready/14", "level-ready/15", "level-ready/16",
	}
}

// gateKeys returns the keys of all gates.
func gateKeys() []string { return append(ReleasedGateKeys(), ChangesReady) }

// GateEntry returns the setting that opens a gate.
func GateEntry(key string) Entry { return Entry{Key: key, Value: []byte("{}")} }

// AllGateEntries returns the settings that open all gates, for a log on which no earlier release runs.
func AllGateEntries() (entries []Entry) {
	for _, key := range gateKeys() {
		entries = append(entries, GateEntry(key))
	}
	return entries
}
