package settings

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Settings of a hub that was restored into a log which begins at 0. They are of this log and
// no part of a backup.
const (
	// Restoring is there from the beginning of a restore to its end.
	Restoring = "restoring"
	// FirstOffset is what the first record of each partition of the device log has for an
	// offset, as a number, see eventlog's Continue.
	FirstOffset = "first-offset"
	// FirstEventOffset is the same for the topic of events. It is a setting of its own because
	// a hub may have FirstOffset alone: the offsets of its events must then stay as they are.
	FirstEventOffset = "first-event-offset"
)

// HeldBelow is the offset of the device log at which the hub continued after its last exact restore with --hold.
const HeldBelow = "held-below"

// RestoredAt is the time of the restore that has made this log, in Unix milliseconds.
const RestoredAt = "restored-at"

// RestoredAtEntry returns the setting RestoredAt.
func RestoredAtEntry(at time.Time) Entry {
	return Entry{Key: RestoredAt, Value: strconv.AppendInt(nil, at.UnixMilli(), 10)}
}

// RestoredTime returns the value of RestoredAt, or the zero time.
func (s *Settings) RestoredTime() time.Time {
	ms, err := strconv.ParseInt(string(s.Get(RestoredAt)), 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.UnixMilli(ms).UTC()
}

// RestoredPartitions is the hub's number of partitions in this log. Earlier releases stored it only in
// a restore, and the key keeps its name so that they leave it out of their backups.
const RestoredPartitions = "restored-partitions"

// RestoredPartitionsEntry returns the setting RestoredPartitions.
func RestoredPartitionsEntry(partitions int32) Entry {
	return Entry{Key: RestoredPartitions, Value: strconv.AppendInt(nil, int64(partitions), 10)}
}

// Partitions returns the hub's stored number of partitions, or 0 if there is none.
func (s *Settings) Partitions() int32 {
	count, err := strconv.ParseInt(string(s.Get(RestoredPartitions)), 10, 32)
	if err != nil {
		return 0
	}
	return int32(count)
}

// Retention says which retention the hub has given to the topics of this log.
const Retention = "retention"

// TwinRetention says how the hub has extended the retention of the twin history for repairs.
const TwinRetention = "twin-retention"

// Setback says when this log was last found to have lost its newest records.
const Setback = "setback"

// ErrRestoring: the log holds a part of a backup.
var ErrRestoring = errors.New("the log contains a partially restored backup")

// OfTheLog reports whether a setting is true of one log alone, and so is neither backed up
// nor restored.
func OfTheLog(key string) bool {
	switch key {
	case Restoring, RestoredAt, RestoredPartitions, FirstOffset, FirstEventOffset, HeldBelow, Retention, TwinRetention, Setback, TopicLock:
		return true
	}

	hasPrefix := func(prefix string) bool { return strings.HasPrefix(key, prefix) }
	isPosition := isPipelineStart(key) || isPipelineCourse(key) || hasPrefix(sourceShift)
	isUpgrade := hasPrefix("level-ready/") || slices.Contains(gateKeys(), key)
	isOfNodes := isPassing(key) || hasPrefix(configuredPrefix)
	return isPosition || isUpgrade || isOfNodes || IsTopicClaim(key)
}

// Offset returns the value of FirstOffset, FirstEventOffset or HeldBelow, and 0 if it is not set.
func (s *Settings) Offset(key string) (first int64, err error) {
	v := s.Get(key)
	if v == nil {
		return 0, nil
	}
	if err := json.Unmarshal(v, &first); err != nil || first <= 0 {
		return 0, fmt.Errorf("the stored setting %s has the value %.40q, which is not an offset; the setting is damaged or from a newer version of gemello", key, v)
	}
	return first, nil
}

// HeldOffset returns the value of HeldBelow, or 0.
func (s *Settings) HeldOffset() int64 {
	offset, _ := s.Offset(HeldBelow) // only a restore writes the setting
	return offset
}

// RestoredEntries are what a restore writes with its last settings.
func RestoredEntries(first int64) []Entry {
	offset := strconv.AppendInt(nil, first, 10)
	return []Entry{{Key: FirstOffset, Value: offset}, {Key: FirstEventOffset, Value: offset}, {Key: Restoring}}
}
