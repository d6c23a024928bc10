package typeapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/internal/spelling"
)

const (
	maxSetBody  = 64 << 10
	noteTimeout = 5 * time.Second
	// sensorRemedy ends the messages about a write that cannot go through a sensor's gateway.
	sensorRemedy = "give the field 'write: topic.TOPIC' with {{deviceId}} in the topic"
)

// SetField says how one field was set.
type SetField struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
	Write string          `json:"write"`
	// Sent is what the device gets: the value as the driver has converted it, within the field's payload.
	Sent string `json:"sent"`
	// Queued is true if the value waits for a device that is offline.
	Queued bool `json:"queued,omitempty"`
	// Response is the device's answer to a method, with its status and payload.
	Response json.RawMessage `json:"response,omitempty"`

	field   *definition.Field
	between []float64 // see [device.Wanted.Between]
}

// SetResult lists the fields that were set, in the order of the writes.
type SetResult struct {
	Fields   []SetField `json:"fields"`
	Warnings []string   `json:"warnings,omitempty"`
}

// setFields checks all values before it writes any. The writes go through the routes for twins, methods and
// messages, so they have the same rights, limits and audit trail. The desired properties change together and
// first, because a method can fail for as long as the device is offline.
func (h *handler) setFields(ctx context.Context, c *rest.Call) error {
	var values map[string]json.RawMessage
	if err := c.Decode(maxSetBody, &values); err != nil {
		return err
	}
	t, err := h.targetOfCall(ctx, c)
	if err != nil {
		return err
	}
	var out SetResult
	fields, err := checkValues(t, values, &out)
	if err != nil {
		return err
	}
	warnings, err := checkSensor(c, t.sensor, fields)
	if err != nil {
		return err
	}
	out.Warnings = append(out.Warnings, warnings...)
	var desired, others []SetField
	for _, f := range fields {
		if way, _ := f.field.Target(""); way == definition.Desired {
			desired = append(desired, f)
		} else {
			others = append(others, f)
		}
	}
	if len(desired) > 0 {
		if err := h.setDesired(ctx, c, t, desired, &out); err != nil {
			return err
		}
	}
	for _, f := range others {
		if err := h.send(ctx, c, t, &f, &out); err != nil {
			return fmt.Errorf("cannot set %s%s: %w", f.Name, out.alreadySet(), err)
		}
		out.Fields = append(out.Fields, f)
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (r *SetResult) alreadySet() string {
	if len(r.Fields) == 0 {
		return ""
	}
	var names []string
	for _, f := range r.Fields {
		names = append(names, f.Name)
	}
	return " after setting " + strings.Join(names, ", ")
}

// checkValues converts the values to the types of their fields, and then to what the device expects. It adds
// its warnings to out.
func checkValues(t *target, values map[string]json.RawMessage, out *SetResult) (fields []SetField, _ error) {
	if len(values) == 0 {
		_, choices := writableNames(t.Type.Type)
		return nil, invalidf("give at least one field of the type %s with its value; %s", t.Name, choices)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		f, err := writableField(t.Type.Type, name)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(fields, func(other SetField) bool { return other.field == f }) {
			return nil, invalidf("the field %s is given twice", f.Name)
		}
		value, ok := driver.TypedValue(f, values[name])
		if !ok {
			return nil, invalidf("cannot set %s to %.60s; expected %s", f.Name, values[name], expected(f))
		}
		written, err := t.Write(f, value, t.recipient())
		if err != nil {
			return nil, invalidf("cannot set %s to %.60s: %v", f.Name, value, err)
		}
		if written.Warning != "" {
			out.Warnings = append(out.Warnings, written.Warning)
		}
		way, to := f.Target(t.name())
		queued := way != definition.Method && t.sensor == nil && !t.doc.Presence.Connected
		fields = append(fields, SetField{Name: f.Name, Value: value, Write: way + "." + to, Sent: f.Content(written.Value), Queued: queued, field: f, between: t.SentAlike(f, value, t.recipient())})
	}
	return fields, nil
}

// writableNames returns the names of a type's writable fields, also as a phrase for an error.
func writableNames(t *definition.Type) (names []string, choices string) {
	names = slices.DeleteFunc(t.FieldNames(), func(name string) bool { return t.Field(name).Write == "" })
	if len(names) == 0 {
		return nil, "it has no field with 'write'"
	}
	return names, "its writable fields are " + strings.Join(names, ", ")
}

func writableField(t *definition.Type, name string) (*definition.Field, error) {
	names, choices := writableNames(t)
	switch f := t.Field(name); {
	case f == nil:
		return nil, invalidf("the type %s has no field %.60q%s", t.Name, name, cmp.Or(spelling.DidYouMean(name, names), "; "+choices))
	case f.Write == "":
		return nil, invalidf("the field %s of the type %s cannot be set; %s", f.Name, t.Name, choices)
	default:
		return f, nil
	}
}

func expected(f *definition.Field) string {
	text := map[definition.Kind]string{
		definition.Number: "a number", definition.Integer: "a whole number", definition.Boolean: "true, false, on, off, 1 or 0",
		definition.Text: "a text", definition.Point: "a point, such as 45.46,9.19",
	}[f.Kind]
	switch {
	case f.Min != nil && f.Max != nil:
		return fmt.Sprintf("%s from %g to %g", text, *f.Min, *f.Max)
	case f.Min != nil:
		return fmt.Sprintf("%s of at least %g", text, *f.Min)
	case f.Max != nil:
		return fmt.Sprintf("%s of at most %g", text, *f.Max)
	}
	return text
}

// setDesired changes the desired properties of some fields with one patch, because they may share an object.
func (h *handler) setDesired(ctx context.Context, c *rest.Call, t *target, fields []SetField, out *SetResult) error {
	merged := map[string]json.RawMessage{}
	for _, f := range fields {
		_, path := f.field.Target("")
		mergeInto(merged, nested(strings.Split(path, "."), []byte(f.Sent)))
	}
	patch, after := rest.Marshal(merged), t.doc.Twin
	_, _ = after.Apply(&device.TwinChange{Body: patch}, t.now) // the hub refuses the patch for the same reason
	var change device.FieldChange
	for _, f := range fields {
		path := f.field.DesiredPath()
		w := device.Wanted{Field: f.Name, Value: f.Value, Between: f.between, Desired: propertyAt(&after.Desired, path), Previous: propertyAt(&t.doc.Twin.Desired, path)}
		if old, _ := t.notesOf(f.field); old != nil && device.Confirms(old.Desired, w.Previous) && t.offlineSince(old.Time) {
			w.Previous = old.Previous // the device never saw the value that this write replaces
		}
		change.Fields = append(change.Fields, w)
	}
	if _, err := h.Forward(ctx, c, noting(c, change), http.MethodPatch, patch, pathOf("twins", t.ref)...); err != nil {
		return err
	}
	out.Fields = fields
	// The hub does not record who reads a twin. But a device that uses its twin usually reports something.
	if twin := &t.doc.Twin; !t.doc.Presence.Updated.IsZero() && twin.Reported.Version == 1 && twin.ModelID == "" {
		out.Warnings = append(out.Warnings, fmt.Sprintf("%s has never reported a property, so it may not read its twin either; a plain MQTT device needs a field with 'write: topic.TOPIC'", t.ref))
	}
	return nil
}

// nested returns a twin patch that has some JSON at a path below the desired properties. nil stands for null.
func nested(path []string, content []byte) []byte {
	for _, name := range slices.Backward(append([]string{"properties", "desired"}, path...)) {
		content = rest.Marshal(map[string]json.RawMessage{name: content})
	}
	return content
}

// mergeInto merges an object into a patch, and reports false if the text is not an object.
func mergeInto(patch map[string]json.RawMessage, text []byte) bool {
	var members map[string]json.RawMessage
	if json.Unmarshal(text, &members) != nil || members == nil {
		return false
	}
	for name, value := range members {
		if inner := (map[string]json.RawMessage{}); mergeInto(inner, patch[name]) && mergeInto(inner, value) {
			value = rest.Marshal(inner)
		}
		patch[name] = value
	}
	return true
}

// send invokes a field's method or queues a field's message. It adds its warnings to out.
func (h *handler) send(ctx context.Context, c *rest.Call, t *target, f *SetField, out *SetResult) (err error) {
	way, name, _ := strings.Cut(f.Write, ".")
	message := device.CommandInput{Body: f.Sent, Topic: name}
	change := device.FieldChange{Fields: []device.Wanted{{Field: f.Name, Value: f.Value, Between: f.between}}}
	switch {
	case way == definition.Method:
		f.Response, err = h.invoke(ctx, c, t.ref, name, f.Sent)
		if err != nil {
			change.Failure = err.Error()
		}
	case t.sensor != nil && t.sensor.Publish != nil:
		if err = t.sensor.Publish(ctx, c.User.Name, name, f.Sent); err != nil {
			return err
		}
	case t.sensor != nil:
		_, old := t.notesOf(f.field)
		relayed := device.FieldChange{Fields: []device.Wanted{{Field: f.Name, Value: f.Value, Sensor: t.ref.Device, Assignment: t.sensor.Assignment}}}
		change.Fields[0].Relayed, err = h.sendToGateway(ctx, c, noting(c, relayed), t.sensor, message, old != nil && old.Queued != nil)
		if err != nil {
			return err
		}
	default:
		_, err = h.Forward(ctx, c, noting(c, change), http.MethodPost, rest.Marshal(message), append(pathOf("devices", t.ref), "commands")...)
		return err
	}
	change.Fields[0].Time = t.now // the device may have reported the value since
	// A method that has used up the request's time must still reach the audit trail.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), noteTimeout)
	defer cancel()
	if _, lost := h.Fleet.ChangeWanted(ctx, t.ref, noting(c, change)); lost != nil && err == nil {
		out.Warnings = append(out.Warnings, fmt.Sprintf("%s was set, but the hub cannot store the wanted value: %v", f.Name, lost))
	}
	return err
}

// invoke returns the device's response to a method.
func (h *handler) invoke(ctx context.Context, c *rest.Call, ref device.Ref, name, payload string) (response []byte, err error) {
	body := rest.Marshal(map[string]any{"methodName": name, "payload": json.RawMessage(payload)})
	if response, err = h.Forward(ctx, c, c.Audit, http.MethodPost, body, append(pathOf("twins", ref), "methods")...); err != nil {
		return nil, err
	}
	var answer struct {
		Status  int
		Payload json.RawMessage
	}
	if json.Unmarshal(response, &answer) != nil || answer.Status >= 300 {
		return nil, fmt.Errorf("the device answered the method %s with the status %d and the payload %.200s%.0w", name, answer.Status, answer.Payload, rest.ErrConflict)
	}
	return response, nil
}

func pathOf(resource string, ref device.Ref) []string {
	if ref.Module == "" {
		return []string{resource, ref.Device}
	}
	return []string{resource, ref.Device, "modules", ref.Module}
}

// checkSensor refuses the writes that cannot go through a sensor's gateway. A desired property only gets a
// warning, because rules and queries can still read it. s is nil for other devices.
func checkSensor(c *rest.Call, s *device.Sensor, fields []SetField) (warnings []string, _ error) {
	if s == nil {
		return nil, nil
	}
	for _, f := range fields {
		switch way, _ := f.field.Target(""); {
		case way == definition.Desired && !s.Connects:
			warnings = append(warnings, fmt.Sprintf("%s changed only in the twin, because a sensor behind a gateway receives no desired properties; %s", f.Name, sensorRemedy))
		case way == definition.Method && !s.Connects:
			return nil, invalidf("cannot set %s, because a sensor behind a gateway receives no method calls; %s", f.Name, sensorRemedy)
		case way == definition.Topic && s.Unwritable != "":
			return nil, invalidf("cannot set %s, because %s", f.Name, s.Unwritable)
		case way == definition.Topic:
			if err := checkSensorTopic(c, f.field); err != nil {
				return nil, err
			}
		}
	}
	return warnings, nil
}

func checkSensorTopic(c *rest.Call, f *definition.Field) error {
	if c.Group != nil && !f.NamesDevice() {
		return fmt.Errorf("%w: the topic of %s lacks the sensor's name, so it could affect devices outside your group; ask an admin to %s", rest.ErrForbidden, f.Name, sensorRemedy)
	}
	return nil
}

// sendToGateway queues a field's message for a sensor's gateway, and returns its sequence number. It bypasses
// the route for messages, because the right to the sensor is enough. A limited user may not know the gateway,
// so that user's errors omit it. replaces says that the message takes the place of a queued message.
func (h *handler) sendToGateway(ctx context.Context, c *rest.Call, by device.Audit, s *device.Sensor, in device.CommandInput, replaces bool) (sequence int64, _ error) {
	command, err := in.To(device.Ref{Device: s.Via})
	if err != nil {
		return 0, err
	}
	command.Audit = by
	if c.Group == nil || replaces {
		sequence, err = h.Fleet.SendCommand(ctx, command)
	} else {
		sequence, err = h.sendWithinShare(ctx, command)
	}
	switch {
	case err != nil && c.Group == nil:
		return 0, fmt.Errorf("cannot queue the message for the gateway %s: %w", s.Via, err)
	case err != nil && !errors.Is(err, device.ErrArgument):
		return 0, fmt.Errorf("the sensor's gateway cannot take the message now; try again later%.0w", err)
	}
	return sequence, err
}

// sendWithinShare queues a limited user's message. The sensors of all groups share the gateway's queue, so
// the second half of the queue is kept for topics that have no waiting message.
func (h *handler) sendWithinShare(ctx context.Context, command device.NewCommand) (sequence int64, _ error) {
	stored, _ := h.queues.LoadOrStore(command.DeviceID, new(sync.Mutex))
	turn := stored.(*sync.Mutex) // or parallel requests would all see a short queue
	turn.Lock()
	defer turn.Unlock()
	queue, err := h.Fleet.Commands(ctx, command.Ref())
	if err != nil {
		return 0, err
	}
	if len(queue) >= device.MaxCommands/2 && slices.ContainsFunc(queue, func(c device.Command) bool { return c.Topic == command.Topic }) {
		return 0, device.ErrQueueFull
	}
	return h.Fleet.SendCommand(ctx, command)
}
