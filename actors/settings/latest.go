package settings

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// LatestValues says whether the hub keeps latest values. Without the setting, the hub is in period 1.
const LatestValues = "latest-values"

type latestSetting struct {
	Period latest.Period `json:"period"`
}

func decodeLatest(value []byte) (latest.Period, error) {
	s := latestSetting{Period: 1}
	if value == nil {
		return s.Period, nil
	}
	if err := json.Unmarshal(value, &s); err != nil {
		return 0, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", LatestValues, err)
	}
	return s.Period, nil
}

// LatestPeriod returns the period of latest values that the partitions should be in.
func (s *Settings) LatestPeriod() (latest.Period, error) {
	return decodeLatest(s.Get(LatestValues))
}

// SetLatestValues turns the latest values on or off, unless they already are.
func (s *Settings) SetLatestValues(ctx context.Context, on bool, by device.Audit) error {
	change := device.SettingChange{Setting: LatestValues, Action: "put", Object: LatestValues, Audit: by}
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		period, err := decodeLatest(values[LatestValues])
		if err != nil || period.On() == on {
			return nil, err
		}
		value, err := json.Marshal(latestSetting{period + 1})
		return []Entry{{Key: LatestValues, Value: value, Audit: &change}}, err
	})
}
