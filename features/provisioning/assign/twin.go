package assign

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/enrollment"
	"github.com/gemello/gemello/features/provisioning/hubs"
	"github.com/gemello/gemello/internal/plainjson"
)

func (a *attempt) initialTwin() enrollment.Twin {
	if t := a.r.Attempt.Twin; t != nil {
		return *t
	}
	return a.proof.Enrollment.Twin
}

// migrates reports whether the twin of the source is copied.
func (a *attempt) migrates(from *departure) bool { return from != nil && !a.r.Attempt.Reset }

// fillTwin writes the twin of a device that this attempt has created and not enabled yet. The twin may not
// be empty, because an automatic configuration or an operator can have changed it. Those values are newer
// than the initial twin, and stay. A migrated twin wins, because the source is the device until step 3 ends.
func (a *attempt) fillTwin(ctx context.Context, target hubs.Hub, d *hubs.Device, from *departure) error {
	if !a.migrates(from) && a.initialTwin().IsZero() {
		return nil
	}
	current, etag, err := target.Twin(ctx, d.DeviceID)
	if err != nil {
		return err
	}
	next := mergeTwins(a.initialTwin(), current)
	if a.migrates(from) {
		old, _, err := from.hub.Twin(ctx, from.DeviceID)
		if err != nil {
			return err
		}
		next = mergeTwins(current, old)
	}
	// The twin's etag may be used only if it was read while the device was still being created.
	if now, err := a.read(ctx, target); err != nil {
		return err
	} else if now == nil || now.ETag != d.ETag {
		return errAgain
	}
	return target.ReplaceTwin(ctx, d.DeviceID, next, etag, a.audit)
}

// overwriteTwin resets the twin of a device that the survey found, or replaces it by the source's twin. If
// the twin has changed since the survey, that was this step or a newer change, and the twin stays.
func (a *attempt) overwriteTwin(ctx context.Context, target hubs.Hub, d *hubs.Device, from *departure) error {
	was := a.r.Attempt.Target
	if was.Generation != d.GenerationID || was.TwinETag == "" || !a.r.Attempt.Reset && from == nil {
		return nil
	}
	next := a.initialTwin()
	if a.migrates(from) {
		var err error
		if next, _, err = from.hub.Twin(ctx, from.DeviceID); err != nil {
			return err
		}
	}
	if err := target.ReplaceTwin(ctx, d.DeviceID, next, was.TwinETag, a.audit); !errors.Is(err, device.ErrPrecondition) {
		return err
	}
	return nil
}

// mergeTwins returns the members of both twins. Where both have a value, the value of over is used.
func mergeTwins(under, over enrollment.Twin) enrollment.Twin {
	return enrollment.Twin{Tags: merge(under.Tags, over.Tags), Desired: merge(under.Desired, over.Desired)}
}

func merge(under, over json.RawMessage) json.RawMessage {
	if len(over) == 0 {
		return under
	}
	var below, above map[string]json.RawMessage
	if json.Unmarshal(under, &below) != nil || json.Unmarshal(over, &above) != nil || len(below) == 0 || above == nil {
		return over
	}
	if len(above) == 0 {
		return under
	}
	for name, value := range above {
		below[name] = merge(below[name], value)
	}
	// Escaping would change the size of a twin, which is limited.
	text, err := plainjson.Marshal(below)
	if err != nil {
		return over
	}
	return text
}
