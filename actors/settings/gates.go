package settings

import "strconv"

// An upgrade gate keeps a feature off during a rolling upgrade. The gate's key is stored, with the
// value {}, once all nodes of the hub support the feature. The key is never deleted, and it is not
// part of a backup. Check a gate with [Settings.Has].
//
// A new gate needs no key here; see [LevelReady].
const (
	// EventNumbers makes the hub give consecutive sequence numbers to its events.
	EventNumbers = "event-numbers"
	// SinksReady allows action sinks. An earlier build would apply a row's action each time that
	// the action is requested.
	SinksReady = "sinks-ready"
	// GraphsReady allows joins, functions, reference data, twin columns and backfills in pipelines.
	// An earlier build would refuse or ignore them.
	GraphsReady = "graphs-ready"
	// EdgeReady allows edge gateways. An earlier build would append a repeated batch twice.
	EdgeReady = "edge-ready"
	// UpdatesReady allows update campaigns. An earlier build would send their records to the
	// dead-letter topic, and would not apply the answers of devices.
	UpdatesReady = "updates-ready"
	// ActivityReady makes the hub save the last activity of devices in records of its own. An earlier
	// build would ignore these records, and fail on their journal entries.
	ActivityReady = "activity-ready"
	// LatestReady allows latest values and ORDER BY in device queries. An earlier build cannot read a
	// stored device that has latest values.
	LatestReady = "latest-ready"
	// AlarmsReady allows alarm rules, alarm sinks and e-mail sinks. An earlier build would not evaluate the
	// rules, would end the twin history that they need, and would let pipelines write alarm events.
	AlarmsReady = "alarms-ready"
	// MQTTReady allows commands with a topic, MQTT sinks, the payload formats of off-the-shelf devices and
	// the MQTT broker. An earlier build would not understand the former, and would show the broker's topics to users.
	MQTTReady = "mqtt-ready"
	// IdentityReady allows issued certificates, and the jobs and campaigns of users who are limited to some
	// devices. An earlier build cannot read a device with such a certificate, and would run such a job on all devices.
	IdentityReady = "identity-ready"
	// ProtectionsReady allows writable tags, bound registry passwords, large MQTT messages, copied and
	// inherited MQTT queues, and trails in the group offsets of sinks. An earlier build cannot read such users
	// and passwords, would lose those queues, and would repeat a webhook's post with another ID.
	ProtectionsReady = "protections-ready"
	// SnapshotsReady allows snapshots of pipeline state, and the other records that came with them. An
	// earlier build cannot read a checkpoint that names a snapshot, and needs the input that a snapshot releases.
	SnapshotsReady = "snapshots-ready"
	// CorrectionsReady allows corrected readings, the periods of tags, the type's name in readings, and repairs with
	// reference data. An earlier build cannot read such twins and readings, and would show voided readings.
	CorrectionsReady = "corrections-ready"
	// ChangesReady allows erasures and imports that are stored before they act, and shared logins that have only the
	// topics of their rules.
	ChangesReady = "changes-ready"
)

const levelReady = "level-ready/"

// LevelReady returns the key of a gate that a feature declares by its level.
func LevelReady(level int) string { return levelReady + strconv.Itoa(level) }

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
