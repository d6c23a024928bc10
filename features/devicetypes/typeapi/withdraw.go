package typeapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/devicetypes/definition"
)

// Withdrawn is the wanted value that a request has withdrawn.
type Withdrawn struct {
	Name     string          `json:"name"`
	Value    json.RawMessage `json:"value"`
	Warnings []string        `json:"warnings,omitempty"`
}

// withdrawField removes a field's queued message, puts its desired property back, or forgets a failed write.
func (h *handler) withdrawField(ctx context.Context, c *rest.Call) error {
	t, err := h.targetOfCall(ctx, c)
	if err != nil {
		return err
	}
	f, err := writableField(t.Type.Type, c.Path[5])
	if err != nil {
		return err
	}
	report, err := h.Fleet.Latest(ctx, t.ref)
	if err != nil {
		return err
	}
	w := t.stateOf(f, report.Values).Wanted
	switch {
	case w == nil:
		return h.errNotWaiting(ctx, t, f)
	case w.note == nil:
		return fmt.Errorf("%s was set by a change of the twin, so the hub does not know its earlier value; set another value instead%.0w", f.Name, rest.ErrConflict)
	case !w.Withdrawable:
		return errTooLate(f, w)
	}
	var arrived bool
	if w.note.Desired != nil {
		arrived, err = w.State == Sent, h.putBack(ctx, c, t, f, w.note)
	} else {
		arrived, err = h.removeMessage(ctx, c, t, f, w)
	}
	if err != nil {
		return err
	}
	out := Withdrawn{Name: f.Name, Value: w.Value}
	switch {
	case w.State == Failed && w.note.Desired == nil:
		out.Warnings = []string{fmt.Sprintf("nothing was waiting, so the hub has only forgotten the write of %s: %s", f.Name, w.Reason)}
	case arrived:
		out.Warnings = []string{fmt.Sprintf("the hub had already begun to deliver %s=%.60s, so the device may have applied it; check the device, or set the value that you want", f.Name, w.Value)}
	}
	if previous := w.note.Previous; w.note.Desired != nil && previous != nil && string(previous) != "null" && t.Converts(f, t.recipient()) {
		out.Warnings = append(out.Warnings, fmt.Sprintf("the twin asks for its earlier value again, which is %.60s in the device's own unit", previous))
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

// errNotWaiting explains that a field has no wanted value. A message can still be queued if it was written under
// another name, or before the hub kept wanted values.
func (h *handler) errNotWaiting(ctx context.Context, t *target, f *definition.Field) error {
	queue, err := h.Fleet.Commands(ctx, t.ref)
	if err != nil {
		return err
	}
	isOfField := func(w device.Wanted) bool { return w.Queued != nil && t.Field(w.Field) != nil }
	unexplained := len(queue) - len(slices.DeleteFunc(slices.Clone(t.notes), func(w device.Wanted) bool { return !isOfField(w) }))
	if unexplained > 0 || slices.ContainsFunc(t.relayed, func(w device.Wanted) bool { return w.Sensor == t.ref.Device && w.Queued != nil && !isOfField(w) }) {
		return fmt.Errorf("no value of %s is waiting under this name, but other messages are still queued; "+
			"see gemello command list, and remove them with gemello command purge%.0w", f.Name, rest.ErrConflict)
	}
	return fmt.Errorf("no value of %s is waiting; it is too late to withdraw a value that the device has reported%.0w", f.Name, rest.ErrConflict)
}

func errTooLate(f *definition.Field, w *Wanted) error {
	return fmt.Errorf("it is too late to withdraw %s=%.60s, because the value has been delivered or replaced; set another value instead%.0w", f.Name, w.Value, rest.ErrConflict)
}

func withdrawal(w device.Wanted) device.FieldChange {
	return device.FieldChange{Withdraw: true, Fields: []device.Wanted{w}}
}

// putBack gives a desired property the value that it had before a write.
func (h *handler) putBack(ctx context.Context, c *rest.Call, t *target, f *definition.Field, note *device.Wanted) error {
	patch := nested(f.DesiredPath(), note.Previous)
	_, err := h.Forward(ctx, c, noting(c, withdrawal(device.Wanted{Field: f.Name, Value: note.Value})), http.MethodPatch, patch, pathOf("twins", t.ref)...)
	return err
}

// removeMessage deletes the notes of a write, and its message if that is queued. It reports whether a
// delivery of the message had begun.
func (h *handler) removeMessage(ctx context.Context, c *rest.Call, t *target, f *definition.Field, w *Wanted) (arrived bool, err error) {
	if err := h.checkMayRemove(ctx, c, t, f); err != nil {
		return false, err
	}
	own, deliveries := device.Wanted{Field: f.Name, Value: w.Value}, 0
	if w.State == Queued {
		queue, queued := t.ref, own
		queued.Sensor, queued.Sequence = w.note.Sensor, w.note.Sequence
		if queued.Sensor != "" {
			queue = device.Ref{Device: t.sensor.Via}
		}
		deliveries, err = h.Fleet.ChangeWanted(ctx, queue, noting(c, withdrawal(queued)))
		switch {
		case errors.Is(err, device.ErrPrecondition):
			return false, errTooLate(f, w)
		case err != nil && queued.Sensor != "" && c.Group != nil: // err could name a hidden gateway
			return false, fmt.Errorf("the sensor's gateway cannot remove the message now; try again%.0w", err)
		case err != nil || queued.Sensor == "":
			return deliveries > 0, err
		}
	}
	_, err = h.Fleet.ChangeWanted(ctx, t.ref, noting(c, withdrawal(own)))
	return deliveries > 0, err
}

// checkMayRemove keeps a limited user from removing a message that the user could not have sent.
func (h *handler) checkMayRemove(ctx context.Context, c *rest.Call, t *target, f *definition.Field) error {
	if c.Group == nil {
		return nil
	}
	if t.sensor != nil {
		return checkSensorTopic(c, f)
	}
	err := errors.Join(protect.CheckModule(t.ref.Module), h.Fleet.CheckCall(ctx, t.ref, c.User.Devices, true))
	if errors.Is(err, protect.ErrRefused) {
		return fmt.Errorf("%w%.0w", err, rest.ErrForbidden)
	}
	return err
}
