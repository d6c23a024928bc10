package settings

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/gemello/gemello/windows/pipeline"
)

// KeepShufflePartitions returns the value of a setting for a hub whose number of partitions changes.
// A pipeline of an earlier release stores no number of shuffle partitions, and would spread over all
// partitions of a larger hub. Such a pipeline gets the number that it has used, or the default if that
// is greater. Any other value is returned unchanged.
func KeepShufflePartitions(key string, value []byte, from, to int32) []byte {
	const member = "shufflePartitions"
	kept := max(from, pipeline.DefaultShufflePartitions)
	var members map[string]json.RawMessage
	if to <= kept || !strings.HasPrefix(key, Pipeline) || json.Unmarshal(value, &members) != nil || members == nil || members[member] != nil {
		return value
	}
	members[member] = strconv.AppendInt(nil, int64(kept), 10)
	changed, err := json.Marshal(members)
	if err != nil {
		return value
	}
	return changed
}
