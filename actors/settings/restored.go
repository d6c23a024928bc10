package settings

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
)

// Settings of a hub that was restored into a log which begins at 0. They are of this log and
// no part of a backup.
const (
	// Restoring is there from the beginning of a restore to its end.
	Restoring = "restoring"
	// FirstOffset is what the first record of each partition of the device log has for an
	// offset, as a number, see eventlog's Continue.
	FirstOffset = "first-offset"
)

// ErrRestoring: the log holds a part of a backup.
var ErrRestoring = errors.New("the log holds a part of a backup")

func ofTheLog(key string) bool {
	return isPassing(key) || isPipelineStart(key) || key == Restoring || key == FirstOffset
}

// FirstOffset returns the offset of the first record of the device log.
func (s *Settings) FirstOffset() (first int64, err error) {
	v := s.Get(FirstOffset)
	if v == nil {
		return 0, nil
	}
	if err := json.Unmarshal(v, &first); err != nil || first <= 0 {
		return 0, fmt.Errorf("setting %s: %.40q is no offset", FirstOffset, v)
	}
	return first, nil
}

// RestoredEntries are what a restore writes with its last settings.
func RestoredEntries(first int64) []Entry {
	return []Entry{{Key: FirstOffset, Value: strconv.AppendInt(nil, first, 10)}, {Key: Restoring}}
}
