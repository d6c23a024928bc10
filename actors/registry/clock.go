package registry

import (
	"context"
	"fmt"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows"
)

// syncClockTimeout bounds a request to a log that has just refused records.
const syncClockTimeout = 5 * time.Second

// SyncClock sets the node's clock for timestamps by a log in another process. It must run
// before the timestamps are used: for windows that an idle clock closes, for the rows of a
// commit, and to tell which of two nodes has started later. This machine's wall clock may
// be wrong by days. Each call adds a line to the audit trail.
func SyncClock(ctx context.Context, log *eventlog.Log, a *eventlog.Appender, deviceLog, node string) error {
	if !log.Remote() {
		return nil
	}
	r, err := SettingRecord(deviceLog, device.SettingChange{
		Setting: "nodes", Action: "time", Object: "nodes/" + node, Audit: device.Audit{Actor: "node"},
	})
	if err != nil {
		return err
	}
	if err := log.SyncClock(ctx, a, r); err != nil {
		return fmt.Errorf("cannot get the current time from the event log's broker: %w", err)
	}
	return nil
}

// CorrectClock reports whether the log refused a record because the node's clock for
// timestamps was wrong, and corrects that clock: the log's clock was set since SyncClock.
// It is false when the topic refuses correct timestamps as well.
//
// It compares the corrected clock with the refused timestamp. Comparing the clock before and after
// the correction would miss a correction that another core has just made.
func (reg *Registry) CorrectClock(ctx context.Context, err *eventlog.SinkError) bool {
	if !err.InvalidTimestamp() || !reg.log.Remote() {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, syncClockTimeout)
	defer cancel()
	if err := SyncClock(ctx, reg.log, reg.appender, reg.topics.DeviceLog, reg.options.Node); err != nil {
		return true // not known, so nothing is suspended for it
	}
	now := reg.group.Clocks()
	correct := now.Stamp.Add(-now.At.Sub(err.StampedAt))
	return err.Stamp.Sub(correct).Abs() > time.Minute
}

// StampTick returns the timestamp that a record would get now.
func (reg *Registry) StampTick() windows.Tick { return windows.TickOf(reg.group.Clocks().Stamp) }
