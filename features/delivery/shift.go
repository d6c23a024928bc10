package delivery

import (
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sinks/definition"
)

// quietestShift returns the shift for a new sink: the one that the fewest sinks have.
func quietestShift(values map[string][]byte, partitions int32) int32 {
	sinks := make([]int, partitions)
	for key, value := range values {
		if !strings.HasPrefix(key, settings.Sink) {
			continue
		}
		if s, err := definition.DecodeStored(value); err == nil && s.Shift >= 0 {
			sinks[s.Shift%partitions]++
		}
	}
	return int32(slices.Index(sinks, slices.Min(sinks)))
}
