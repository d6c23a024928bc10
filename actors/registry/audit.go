package registry

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// settingAudit is the body of a setting record in the device log.
type settingAudit struct {
	Action string `json:"action"`
	Object string `json:"object"`
}

// SettingRecord returns the audit record of a change, for the device log.
func SettingRecord(topic string, c device.SettingChange) (*eventlog.Record, error) {
	body, err := json.Marshal(settingAudit{c.Action, c.Object})
	if err != nil {
		return nil, err
	}
	r := ControlRecord(topic, device.KindSetting, "/"+c.Setting, body, devices.AuditHeaders(c.Audit))
	if c.Failed {
		r.Headers = append(r.Headers, eventlog.Header{Key: device.HeaderFailed, Value: []byte("true")})
	}
	return r, nil
}

// AuditSettings appends the audit records of changes of settings to the device log and
// returns when they are durable. Their keys begin with a slash, which no device id holds.
func (reg *Registry) AuditSettings(ctx context.Context, changes ...device.SettingChange) error {
	appender, err := reg.appender.Express()
	if err != nil {
		return fmt.Errorf("cannot record settings changes in the audit log: %w", err)
	}
	done := make(chan error, len(changes))
	for _, c := range changes {
		r, err := SettingRecord(reg.topics.DeviceLog, c)
		if err != nil {
			return err
		}
		clock, stamp := reg.clockHeader()
		r.Headers, r.Timestamp = append(r.Headers, clock), stamp
		appender.Append(ctx, r, func(_ *eventlog.Record, err error) {
			if err != nil {
				err = fmt.Errorf("cannot add the action '%s' on '%s' to the audit log: %w", c.Action, c.Object, err)
			}
			done <- err
		})
	}
	for range changes {
		select {
		case err := <-done:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return fmt.Errorf("cannot record settings changes in the audit log: %w", ctx.Err())
		}
	}
	return nil
}
