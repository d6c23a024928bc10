package history

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/internal/duration"
)

const (
	// keepKey is the setting that extends history.keep without a restart.
	keepKey     = "history-keep"
	keepVersion = 1
	maxKeep     = 36500 * 24 * time.Hour
)

type keepSetting struct {
	Version int   `json:"version"`
	KeepMs  int64 `json:"keepMs"`
}

// devicesKeep returns how long the history keeps the messages of devices.
func devicesKeep(p *hub.Parts) time.Duration {
	return max(time.Duration(p.Config.History.Keep), decodeKeep(p.Actors.SharedSettings().Get(keepKey)))
}

// decodeKeep returns the duration of a setting, or 0 if there is no setting.
func decodeKeep(value []byte) time.Duration {
	if value == nil {
		return 0
	}

	var s keepSetting
	if json.Unmarshal(value, &s) != nil || s.Version != keepVersion {
		return maxKeep // a guess must not delete files
	}
	return time.Duration(s.KeepMs) * time.Millisecond
}

func encodeKeep(keep time.Duration) ([]byte, error) {
	return json.Marshal(keepSetting{Version: keepVersion, KeepMs: keep.Milliseconds()})
}

// SetKeep implements [editapi.Editor].
func (e editor) SetKeep(ctx context.Context, keep time.Duration, by device.Audit) error {
	configured := time.Duration(e.p.Config.History.Keep)
	switch {
	case e.keeper == nil:
		return fmt.Errorf("%w: there is no history to keep, because %s", device.ErrArgument, e.whyOff)
	case keep < configured:
		return fmt.Errorf("%w: the configuration keeps the history for %s; for a shorter time, lower history.keep first", device.ErrArgument, duration.Format(configured))
	case keep > maxKeep:
		return fmt.Errorf("%w: the history can be kept for at most %s", device.ErrArgument, duration.Format(maxKeep))
	}

	change := device.SettingChange{Setting: keepKey, Action: "put", Object: "history/keep (" + duration.Format(keep) + ")", Audit: by}
	return e.p.Actors.SharedSettings().Change(ctx, change, func([]byte) ([]byte, error) {
		if keep == configured {
			return nil, nil // the configuration decides again
		}
		return encodeKeep(keep)
	})
}
