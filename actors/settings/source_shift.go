package settings

import (
	"context"
	"fmt"
	"strconv"
)

// sourceShift is followed by the name of a topic that pipelines read. Its value is added to the number of
// a partition of that topic, to find the hub's partition that runs it and has its checkpoints. The setting
// is never changed or deleted, because the checkpoints stay.
const sourceShift = "source-shift/"

// HasSourceShift reports whether a topic has a stored shift.
func (s *Settings) HasSourceShift(topic string) bool { return s.Has(sourceShift + topic) }

// SourceShift returns the stored shift of a topic.
func (s *Settings) SourceShift(topic string) (int32, error) {
	value := s.Get(sourceShift + topic)
	shift, err := strconv.ParseUint(string(value), 10, 16)
	if err != nil {
		return 0, fmt.Errorf("the stored setting %s has the value %.40q, which is not a partition number; the setting is damaged or from a newer version of gemello", sourceShift+topic, value)
	}
	return int32(shift), nil
}

// ProposeSourceShift stores the shift of a topic, unless another node has stored one.
func (s *Settings) ProposeSourceShift(ctx context.Context, topic string, shift int32) error {
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		key := sourceShift + topic
		if values[key] != nil {
			return nil, nil
		}
		return []Entry{{Key: key, Value: strconv.AppendInt(nil, int64(shift), 10)}}, nil
	})
}
