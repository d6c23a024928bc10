package typeapi

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/sql/twinpath"
	"github.com/gemello/gemello/windows"
)

// target is a device or module with a type, and all that the hub knows about the writes of its fields.
type target struct {
	*driver.Type
	ref    device.Ref
	doc    *device.Document
	sensor *device.Sensor // nil unless a gateway speaks for the device
	now    time.Time

	// notes are the device's own. relayed are the notes of a sensor's gateway.
	notes, relayed []device.Wanted
}

func (o *Options) targetOf(ctx context.Context, ref device.Ref, doc *device.Document, typ *driver.Type) (_ *target, err error) {
	t := &target{Type: typ, ref: ref, doc: doc, now: o.Past.Now()}
	t.sensor, err = o.Fleet.Sensor(ctx, ref)
	if err != nil {
		return t, err
	}
	t.notes, err = o.Fleet.Wanted(ctx, ref)
	if err != nil || t.sensor == nil || t.sensor.Publish != nil { // only a device has a queue
		return t, err
	}
	t.relayed, err = o.Fleet.Wanted(ctx, device.Ref{Device: t.sensor.Via})
	if err != nil {
		return nil, fmt.Errorf("%w: cannot read the queue of the gateway of %s; try again", device.ErrUnavailable, ref) // err could name a hidden gateway
	}
	return t, nil
}

// targetOfCall returns the device or module that a request names. It must have a type.
func (h *handler) targetOfCall(ctx context.Context, c *rest.Call) (*target, error) {
	ref := refOf(c)
	e, doc, err := h.typeOf(ctx, ref)
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, fmt.Errorf("%w: %s has no type, so it has no fields to set; apply a type that selects it, or patch its twin", rest.ErrConflict, ref)
	}
	return h.targetOf(ctx, ref, &doc, e.Compiled)
}

// name returns what {{deviceId}} stands for in a topic.
func (t *target) name() string {
	if t.sensor != nil {
		return t.sensor.Name
	}
	return t.ref.Device
}

func (t *target) recipient() driver.Recipient {
	return driver.Recipient{Ref: t.ref, Twin: func(paths [][]string) []windows.Value {
		values, _ := twinpath.Values(&t.doc.Twin, paths)
		return values
	}}
}

// offlineSince reports whether the device has had no connection at or after a time.
func (t *target) offlineSince(at time.Time) bool {
	return !t.doc.Presence.Connected && t.doc.Presence.Updated.Before(at)
}

// notesOf returns the device's own note of a field, and the note that follows the field's message. Both are
// the same unless the device is a sensor. Either may be nil.
func (t *target) notesOf(f *definition.Field) (own, message *device.Wanted) {
	if i := slices.IndexFunc(t.notes, func(w device.Wanted) bool { return w.Is("", f.Name) }); i >= 0 {
		own = &t.notes[i]
	}
	if own != nil && own.Sequence != 0 {
		message = own
	}
	for i, w := range t.relayed {
		isCurrent := w.Queued != nil || (own != nil && own.Relayed == w.Sequence)
		if w.Is(t.ref.Device, f.Name) && isCurrent && w.Assignment == t.sensor.Assignment {
			message = &t.relayed[i]
		}
	}
	return own, message
}

// noting returns the audit details of a call, with a change of fields for its records in the device log.
func noting(c *rest.Call, change device.FieldChange) device.Audit {
	by := c.Audit
	by.Fields = string(rest.Marshal(change))
	return by
}
