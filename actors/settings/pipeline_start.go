package settings

import (
	"encoding/json"
	"strings"
)

// PipelineStart is followed by the name of a pipeline over the devices. Its value says where the
// device log ended when the pipeline was created. Offsets are true of this log alone, so the
// setting is not part of a backup.
const PipelineStart = "pipeline-start/"

type pipelineStart struct {
	Offsets []int64 `json:"offsets"` // by partition
}

func isPipelineStart(key string) bool { return strings.HasPrefix(key, PipelineStart) }

// PipelineStartEntry returns the setting that makes a pipeline start at the given offsets of the
// device log, one for each partition.
func PipelineStartEntry(name string, offsets []int64) (Entry, error) {
	v, err := json.Marshal(pipelineStart{offsets})
	return Entry{Key: PipelineStart + name, Value: v}, err
}

// PipelineStartOffset returns the first offset that a pipeline may read in a partition of the
// device log. It returns 0, which skips nothing, if the settings have no such offset: the
// pipeline was restored from a backup, or created by a release that stored none.
func (s *Settings) PipelineStartOffset(name string, partition int32) int64 {
	var start pipelineStart
	if json.Unmarshal(s.Get(PipelineStart+name), &start) != nil || int(partition) >= len(start.Offsets) {
		return 0
	}
	return start.Offsets[partition]
}
