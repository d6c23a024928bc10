package backup

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// Erasures has the last erased time of each device whose history was deleted.
//
// The hub keeps some data of such a device until it expires. A backup would keep that data for good, and a restore
// would start its retention again, so backups leave it out.
type Erasures map[string]windows.Tick

// erasuresOf returns the erasures among the settings.
func erasuresOf(values map[string][]byte) (Erasures, error) {
	all := Erasures{}
	for key, value := range values {
		id, isErasure := strings.CutPrefix(key, device.SettingHistoryDeleted)
		if !isErasure {
			continue
		}

		var erasure struct {
			Through int64 `json:"through"`
		}
		if err := json.Unmarshal(value, &erasure); err != nil {
			return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", key, err)
		}
		all[id] = windows.WholeMillisecond(erasure.Through).Last()
	}
	return all, nil
}

// coversFormerTwin reports whether a record of the twin history has a twin as it was before an erasure. It goes by
// when the twin was written, because the device itself may be deleted only after its history.
func (e Erasures) coversFormerTwin(key, value []byte) (bool, error) {
	through, isErased := e[device.ParseKey(string(key)).Device]
	if !isErased {
		return false, nil
	}

	record, err := twinhistory.Decode(value)
	if err != nil {
		return false, err
	}
	var twin device.Twin
	if err := twin.UnmarshalBinary(record.Twin); err != nil {
		return false, fmt.Errorf("cannot decode a former twin of %q: %w", key, err)
	}
	return windows.TickOf(twin.ChangedAt(nil)) <= through, nil
}
