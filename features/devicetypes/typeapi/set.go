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

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/internal/spelling"
	"github.com/gemello/gemello/sql/jsontext"
)

const maxSetBody = 64 << 10

// SetField says how one field was set.
type SetField struct {
	Name  string          `json:"name"`
	Value json.RawMessage `json:"value"`
	Write string          `json:"write"`
	// Response is the device's answer to a method, with its status and payload.
	Response json.RawMessage `json:"response,omitempty"`

	field *definition.Field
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
	ref := refOf(c)
	e, err := h.typeOf(ctx, ref)
	switch {
	case err != nil:
		return err
	case e == nil:
		return fmt.Errorf("%w: %s has no type, so it has no fields to set; apply a type that selects it, or patch its twin", rest.ErrConflict, ref)
	}
	sensor, err := h.Fleet.Sensor(ctx, ref)
	if err != nil {
		return err
	}
	name := ref.Device
	if sensor != nil {
		name = sensor.Name
	}
	fields, err := checkValues(&e.Type, name, values)
	if err != nil {
		return err
	}
	warnings, err := checkSensor(c, sensor, fields)
	if err != nil {
		return err
	}
	var desired, others []SetField
	for _, f := range fields {
		if way, _ := f.field.Target(""); way == definition.Desired {
			desired = append(desired, f)
		} else {
			others = append(others, f)
		}
	}
	if len(desired) > 0 {
		if _, err := h.Forward(ctx, c, http.MethodPatch, desiredPatch(desired), pathOf("twins", ref)...); err != nil {
			return err
		}
	}
	out := SetResult{desired, warnings}
	for _, f := range others {
		if f.Response, err = h.send(ctx, c, ref, sensor, &f); err != nil {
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

// checkValues converts the values to the types of their fields.
func checkValues(t *definition.Type, deviceID string, values map[string]json.RawMessage) (fields []SetField, _ error) {
	writable := slices.DeleteFunc(t.FieldNames(), func(name string) bool { return t.Field(name).Write == "" })
	choices := "its writable fields are " + strings.Join(writable, ", ")
	if len(writable) == 0 {
		choices = "it has no field with 'write'"
	}
	if len(values) == 0 {
		return nil, invalidf("give at least one field of the type %s with its value; %s", t.Name, choices)
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		f := t.Field(name)
		switch {
		case f == nil:
			return nil, invalidf("the type %s has no field %.60q%s", t.Name, name, cmp.Or(spelling.DidYouMean(name, writable), "; "+choices))
		case f.Write == "":
			return nil, invalidf("the field %s of the type %s cannot be set; %s", f.Name, t.Name, choices)
		case slices.ContainsFunc(fields, func(other SetField) bool { return other.field == f }):
			return nil, invalidf("the field %s is given twice", f.Name)
		}
		v, _ := jsontext.Parse(values[name]) // the body is valid JSON
		value, problem := driver.AppendValue(nil, f, v)
		if problem != "" {
			return nil, invalidf("cannot set %s to %.60s; expected %s", f.Name, values[name], expected(f))
		}
		if f.Kind == definition.Number { // some firmware reads 21, but not 21.0
			value = []byte(strings.TrimSuffix(string(value), ".0"))
		}
		way, target := f.Target(deviceID)
		fields = append(fields, SetField{Name: f.Name, Value: value, Write: way + "." + target, field: f})
	}
	return fields, nil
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

// desiredPatch returns one twin patch for some fields, which may share an object.
func desiredPatch(fields []SetField) []byte {
	patch := map[string]json.RawMessage{}
	for _, f := range fields {
		_, path := f.field.Target("")
		content := []byte(f.field.Content(f.Value))
		for _, name := range slices.Backward(strings.Split("properties.desired."+path, ".")) {
			content = rest.Marshal(map[string]json.RawMessage{name: content})
		}
		mergeInto(patch, content)
	}
	return rest.Marshal(patch)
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

// send invokes a field's method and returns the device's response, or queues a field's message.
func (h *handler) send(ctx context.Context, c *rest.Call, ref device.Ref, sensor *device.Sensor, f *SetField) (response []byte, err error) {
	way, name, _ := strings.Cut(f.Write, ".")
	content := f.field.Content(f.Value)
	if way == definition.Topic && sensor != nil {
		return nil, h.sendToGateway(ctx, c, sensor, device.CommandInput{Body: content, Topic: name})
	}
	if way == definition.Topic {
		_, err := h.Forward(ctx, c, http.MethodPost, rest.Marshal(device.CommandInput{Body: content, Topic: name}), append(pathOf("devices", ref), "commands")...)
		return nil, err
	}
	body := rest.Marshal(map[string]any{"methodName": name, "payload": json.RawMessage(content)})
	if response, err = h.Forward(ctx, c, http.MethodPost, body, append(pathOf("twins", ref), "methods")...); err != nil {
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
	const remedy = "give the field 'write: topic.TOPIC' with {{deviceId}} in the topic"
	if s == nil {
		return nil, nil
	}
	for _, f := range fields {
		switch way, _ := f.field.Target(""); {
		case way == definition.Desired && !s.Connects:
			warnings = append(warnings, fmt.Sprintf("%s changed only in the twin, because a sensor behind a gateway receives no desired properties; %s", f.Name, remedy))
		case way == definition.Method && !s.Connects:
			return nil, invalidf("cannot set %s, because a sensor behind a gateway receives no method calls; %s", f.Name, remedy)
		case way == definition.Topic && s.Unwritable != "":
			return nil, invalidf("cannot set %s, because %s", f.Name, s.Unwritable)
		case way == definition.Topic && c.Group != nil && !f.field.NamesDevice():
			return nil, fmt.Errorf("%w: the topic of %s lacks the sensor's name, so it could affect devices outside your group; ask an admin to %s", rest.ErrForbidden, f.Name, remedy)
		}
	}
	return warnings, nil
}

// sendToGateway queues a field's message for a sensor's gateway. It bypasses the route for messages, because
// the right to the sensor is enough. A limited user may not know the gateway, so that user's errors omit it.
func (h *handler) sendToGateway(ctx context.Context, c *rest.Call, s *device.Sensor, in device.CommandInput) error {
	command, err := in.To(device.Ref{Device: s.Via})
	if err != nil {
		return err
	}
	command.Audit = c.Audit
	if c.Group == nil {
		_, err = h.Fleet.SendCommand(ctx, command)
		if err != nil {
			return fmt.Errorf("cannot queue the message for the gateway %s: %w", s.Via, err)
		}
		return nil
	}
	if err = h.sendWithinShare(ctx, command); err != nil && !errors.Is(err, device.ErrArgument) {
		return fmt.Errorf("the sensor's gateway cannot take the message now; try again later%.0w", err)
	}
	return err
}

// sendWithinShare queues a limited user's message. The sensors of all groups share the gateway's queue, so
// the second half of the queue is kept for topics that have no waiting message.
func (h *handler) sendWithinShare(ctx context.Context, command device.NewCommand) error {
	stored, _ := h.queues.LoadOrStore(command.DeviceID, new(sync.Mutex))
	turn := stored.(*sync.Mutex) // or parallel requests would all see a short queue
	turn.Lock()
	defer turn.Unlock()
	queue, err := h.Fleet.Commands(ctx, command.Ref())
	if err != nil {
		return err
	}
	if len(queue) >= device.MaxCommands/2 && slices.ContainsFunc(queue, func(c device.Command) bool { return c.Topic == command.Topic }) {
		return device.ErrQueueFull
	}
	_, err = h.Fleet.SendCommand(ctx, command)
	return err
}
