package settings

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/gemello/gemello/sql/pipeline"
)

// CheckRepartition returns an error unless a restore with another number of partitions knows what to do
// with a setting. Every key of the settings topic must be listed here or in [OfTheLog].
func CheckRepartition(key string) error {
	if OfTheLog(key) {
		return nil // no restore keeps it
	}
	switch kind, _, _ := strings.Cut(key, "/"); kind {
	case "hub", "policies", "ipfilter", "routing", "edge-routes", "rules", "cluster", "server-ca", "admin-token", "files-key",
		"bridge-sessions", "id-scope", "enrollment-group", "linked-hub", "device-ca", "user", "configuration", "update", "pipeline-fields", "deleted-type",
		"reference", "reference-data", "reference-problem", "edge-file", "edge-file-data", LatestValues, AlarmTopic, "dashboard", "dashboard-picture", "device-type", "type-reread", "mqtt-rule", "mqtt-login", "origin":
		// These name no partition and no offset.
	case KeyReplaced:
		// The value is an empty text.
	case "migration":
		// The value says how many steps are done.
	case "dismissed":
		// A dismissal has only counts and the IDs of devices.
	case "topic-managed":
		// A restore creates the topic again.
	case "topic-tie", TiesEdited:
		// A tie names a column, and the IDs of topics.
	case "sensors":
		// Rules and assignments name generations, which a restore keeps.
	case "indexes":
		// The setting has only the paths. Each partition builds its index entries from its devices.
	case "pipeline", "stopped-pipeline":
		// A pipeline's offsets are in settings of their own, which are of the log. Its number of shuffle
		// partitions is a maximum, so it also fits a smaller hub. See also Repartitioned.
	case "pipeline-stamps", Outages:
		// These have only times.
	case "sink":
		// A sink's start offsets, positions and file names are bound to the ID of its topic, and the
		// restored topics have new IDs.
	case "schema-registry":
		// The offsets of a verdict are bound to the ID of its topic as well.
	case "source-facts":
		// So are the offsets at which the partitions of a source have rested.
	case "alarm-rule":
		// Every restore removes the rule's offsets, see Restored.
	case "default-history", "topic-history", "history-keep":
		// The positions of a history are in its manifest, and are bound to the IDs of topics as well.
	case "topic-mirror":
		// The files of a result topic are written again after every restore.
	case "history-deleted", HistoryEdited:
		// A deletion names a time, and no offset.
	case "history-corrected", "history-change":
		// A correction names rows of the history's files, which keep the partitions and offsets of the earlier log.
	default:
		return fmt.Errorf("cannot change the number of partitions, because this version of gemello does not know the setting %.200q; use the version that created the backup", key)
	}
	return nil
}

// Repartitioned returns the value of a setting for a hub with another number of partitions.
//
// A pipeline of an earlier release shuffles to all partitions, so its traffic would grow with the square
// of their number. A restored pipeline has no state, and can therefore get the limit of a new pipeline.
func Repartitioned(key string, value []byte) []byte {
	const member = "shufflePartitions"
	var members map[string]json.RawMessage
	if !strings.HasPrefix(key, Pipeline) || json.Unmarshal(value, &members) != nil || members == nil || members[member] != nil {
		return value
	}
	members[member] = strconv.AppendInt(nil, pipeline.DefaultShufflePartitions, 10)
	limited, err := json.Marshal(members)
	if err != nil {
		return value
	}
	return limited
}
