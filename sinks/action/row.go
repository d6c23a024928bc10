package action

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/plainjson"
)

// request is what a row asks for.
type request struct {
	action device.Action     // without its source
	call   device.MethodCall // of device.KindMethod
}

// maxPath bounds the parts of a dotted column name. A twin allows fewer levels.
const maxPath = 16

// columns are the members of a row.
type columns map[string]json.RawMessage

// parse reads a row for an action of the given kind. The error says what is wrong with the row.
func parse(kind string, value []byte, on topics) (request, error) {
	r := request{action: device.Action{Kind: kind}}
	var row columns
	if err := json.Unmarshal(value, &row); err != nil || row == nil {
		return r, errors.New("the row is not a JSON object")
	}
	ref := &r.action.Ref
	var err error
	if ref.Device, err = row.text("deviceId"); err != nil {
		return r, err
	}
	if ref.Device == "" {
		return r, errors.New("the result row has no deviceId; make the query select the device's ID AS deviceId")
	}
	if ref.Module, err = row.text("moduleId"); err != nil {
		return r, err
	}
	if err := ref.Valid(); err != nil {
		return r, err
	}
	switch kind {
	case device.KindTwin:
		r.action.Body, err = row.patch()
	case device.KindCommand:
		r.action.Command, err = row.command(*ref, on.topic)
	default:
		r.call, err = row.call(on)
		r.action.Body = []byte(cmp.Or(on.topic, r.call.Name))
	}
	return r, err
}

// patch returns the body of a twin update.
func (c columns) patch() ([]byte, error) {
	desired, err := c.record("desired")
	if err != nil {
		return nil, err
	}
	tags, err := c.record("tags")
	switch {
	case err != nil:
		return nil, err
	case desired == nil && tags == nil:
		return nil, errors.New("the result row for a twin update has neither desired nor tags; select a column such as [desired.fan] or [tags.state]")
	case desired == nil:
		return fmt.Appendf(nil, `{"tags":%s}`, tags), nil
	case tags == nil:
		return fmt.Appendf(nil, `{"properties":{"desired":%s}}`, desired), nil
	}
	return fmt.Appendf(nil, `{"tags":%s,"properties":{"desired":%s}}`, tags, desired), nil
}

// command returns the row's cloud-to-device message.
func (c columns) command(ref device.Ref, topic string) (none device.NewCommand, err error) {
	m := device.CommandMessage{Topic: topic}
	if m.Body, err = c.value("message"); err != nil {
		return none, err
	}
	if m.Body == nil {
		return none, errors.New("the row has no message; make the query select text or a record as a column named 'message'")
	}
	if m.Body[0] == '"' {
		m.Body = []byte(textOf(m.Body))
	} else {
		m.ContentType, m.ContentEncoding = "application/json", "utf-8"
	}
	if m.MessageID, err = c.text("messageId"); err != nil {
		return none, err
	}
	if m.CorrelationID, err = c.text("correlationId"); err != nil {
		return none, err
	}
	properties, err := c.record("properties")
	if err != nil {
		return none, err
	}
	if properties != nil {
		var all columns
		if err := json.Unmarshal(properties, &all); err != nil {
			return none, fmt.Errorf("cannot read the message properties in the result row: %w", err)
		}
		m.Properties = make(map[string]string, len(all))
		for name, v := range all {
			if strings.EqualFold(name, device.TopicProperty) { // a device's data could otherwise choose any topic
				return none, fmt.Errorf("a row cannot set the property %s; give the sink an MQTT topic with --mqtt-topic", device.TopicProperty)
			}
			if !isNull(v) {
				m.Properties[name] = textOf(v)
			}
		}
	}
	return m.To(ref)
}

// call returns the row's direct method call.
func (c columns) call(on topics) (m device.MethodCall, err error) {
	m.Topic, m.ResponseTopic = on.topic, on.response
	if m.Name, err = c.text("method"); err != nil {
		return m, err
	}
	if m.Name == "" && m.Topic == "" {
		return m, errors.New("the row has no method; make the query select the name of the direct method as a column named 'method'")
	}
	if m.Payload, err = c.value("payload"); err != nil {
		return m, err
	}
	if m.ConnectTimeout, err = c.seconds("connectTimeoutInSeconds", 0, 0, device.MaxConnectTimeout); err != nil {
		return m, err
	}
	m.ResponseTimeout, err = c.seconds("responseTimeoutInSeconds", device.DefaultMethodResponse, device.MinResponseTimeout, device.MaxResponseTimeout)
	if err != nil {
		return m, err
	}
	return m, m.Check()
}

// get returns a column regardless of case, or nil if it is missing or null. The exact spelling is
// preferred, and then the first in sort order.
func (c columns) get(name string) []byte {
	v, exact := c[name]
	if !exact {
		best := ""
		for other := range c {
			if strings.EqualFold(other, name) && (best == "" || other < best) {
				best, v = other, c[other]
			}
		}
	}
	if isNull(v) {
		return nil
	}
	return v
}

func isNull(v []byte) bool { return len(v) == 0 || string(v) == "null" }

// textOf returns the content of a JSON string, and any other value as JSON.
func textOf(v []byte) string {
	var s string
	if json.Unmarshal(v, &s) != nil {
		return string(v)
	}
	return s
}

// text returns a column that holds a string or a number, or "" if it is missing.
func (c columns) text(name string) (string, error) {
	v := c.get(name)
	if v != nil && strings.IndexByte(`"-0123456789`, v[0]) < 0 {
		return "", fmt.Errorf("the result row's column %s must be text, not %.40s", name, v)
	}
	return textOf(v), nil
}

// seconds returns a column that holds a number of seconds within bounds.
func (c columns) seconds(name string, missing, least, most time.Duration) (time.Duration, error) {
	v := c.get(name)
	if v == nil {
		return missing, nil
	}
	var n float64
	if json.Unmarshal(v, &n) != nil || n < least.Seconds() || n > most.Seconds() {
		return 0, fmt.Errorf("the result row's column %s must be a number from %.0f to %.0f, not %.40s", name, least.Seconds(), most.Seconds(), v)
	}
	return time.Duration(n * float64(time.Second)), nil
}

// record is value for a column that must be a JSON object. The object may be given as text.
func (c columns) record(name string) ([]byte, error) {
	v, err := c.value(name)
	if v == nil || err != nil {
		return nil, err
	}
	object := v
	if v[0] == '"' {
		object = bytes.TrimSpace([]byte(textOf(v)))
	}
	if !json.Valid(object) || object[0] != '{' {
		return nil, fmt.Errorf("the result row's column %s must be a record or the text of a JSON object, not %.40s", name, v)
	}
	return object, nil
}

// value returns a column as JSON, or nil if it is missing. SQL has no expression that builds a
// record, so the columns "name.a" and "name.b.c" stand for the record {"a":…,"b":{"c":…}}.
func (c columns) value(name string) ([]byte, error) {
	whole := c.get(name)
	var root map[string]any
	for _, column := range slices.Sorted(maps.Keys(c)) {
		first, path, dotted := strings.Cut(column, ".")
		if !dotted || !strings.EqualFold(first, name) {
			continue
		}
		if whole != nil {
			return nil, fmt.Errorf("the row has both %s and %.60q; select either the whole record or its fields", name, column)
		}
		if root == nil {
			root = map[string]any{}
		}
		if !setPath(root, strings.SplitN(path, ".", maxPath), c[column]) {
			return nil, fmt.Errorf("the row's column %.60q conflicts with another column that sets the same field or a part of its path", column)
		}
	}
	if root == nil {
		return whole, nil
	}

	text, err := plainjson.Marshal(root)
	if err != nil {
		return nil, fmt.Errorf("cannot build the JSON object %s from the result row's columns: %w", name, err)
	}
	return text, nil
}

// setPath stores a value in nested records. It reports false if the path is already in use.
func setPath(record map[string]any, path []string, v json.RawMessage) bool {
	for _, name := range path[:len(path)-1] {
		if record[name] == nil {
			record[name] = map[string]any{}
		}
		inner, ok := record[name].(map[string]any)
		if !ok {
			return false
		}
		record = inner
	}
	last := path[len(path)-1]
	_, used := record[last]
	record[last] = v
	return !used
}
