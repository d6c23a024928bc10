package https

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/bodies"
)

// maxBatch bounds the messages of one batch.
const maxBatch = 1000

// batchItem is a message of a batch.
type batchItem struct {
	Body *string `json:"body"`
	// Base64 is what Java says; the body is base64 unless it is false.
	Base64     *bool           `json:"base64Encoded"`
	Properties json.RawMessage `json:"properties"`
}

// decodeBatch reads a batch. The error is ErrInvalid or ErrTooLarge, and then
// nothing of the batch may be used.
func decodeBatch(b []byte) ([]ingest.Message, error) {
	b = device.JSONText(b)
	if n := bodies.JSONValues(b, 1); n > maxBatch {
		return nil, fmt.Errorf("%w: the batch has %d messages; at most %d are allowed; send several smaller batches", ingest.ErrTooLarge, n, maxBatch)
	}
	var items []batchItem
	if err := json.Unmarshal(b, &items); err != nil {
		return nil, fmt.Errorf("%w: the batch is not a JSON array of messages: %w", ingest.ErrInvalid, err)
	}
	messages := make([]ingest.Message, 0, len(items))
	total := 0
	for i := range items {
		m, size, err := items[i].message()
		if err != nil {
			return nil, fmt.Errorf("message %d of the batch is invalid: %w", i, err)
		}
		if total += size; total > ingest.MaxMessage {
			return nil, fmt.Errorf("%w: the message bodies and properties in the batch exceed the limit of %d bytes; send several smaller batches", ingest.ErrTooLarge, ingest.MaxMessage)
		}
		messages = append(messages, m)
	}
	return messages, nil
}

func (it *batchItem) message() (ingest.Message, int, error) {
	if it.Body == nil {
		return ingest.Message{}, 0, fmt.Errorf("%w: the message has no body", ingest.ErrInvalid)
	}
	body := []byte(*it.Body)
	if it.Base64 == nil || *it.Base64 {
		var err error
		if body, err = base64.StdEncoding.DecodeString(*it.Body); err != nil {
			return ingest.Message{}, 0, fmt.Errorf("%w: the message body is not valid base64", ingest.ErrInvalid)
		}
	}
	values, err := it.properties()
	if err != nil {
		return ingest.Message{}, 0, err
	}
	props := make([]ingest.Property, 0, len(values))
	for _, name := range slices.Sorted(maps.Keys(values)) {
		key := systemKey(strings.ToLower(name))
		if key == "" {
			if key = name; len(name) >= len(appPrefix) && strings.EqualFold(name[:len(appPrefix)], appPrefix) {
				key = name[len(appPrefix):]
			}
			if key == "" || strings.HasPrefix(key, "$.") {
				return ingest.Message{}, 0, fmt.Errorf("%w: %.40q is not a valid property name", ingest.ErrInvalid, name)
			}
		}
		value, err := scalar(values[name])
		if err != nil {
			return ingest.Message{}, 0, fmt.Errorf("property %.40q: %w", name, err)
		}
		props = append(props, ingest.Property{Key: key, Value: value})
	}
	return message(body, props)
}

// properties decodes the properties of a message, unless there are more than can fit.
func (it *batchItem) properties() (values map[string]json.RawMessage, err error) {
	if len(it.Properties) == 0 {
		return nil, nil
	}
	if n := bodies.JSONValues(it.Properties, 1); n > ingest.MaxBag/2 {
		return nil, fmt.Errorf("%w: %d properties exceed the limit of %d bytes", ingest.ErrTooLarge, n, ingest.MaxBag)
	}
	if err := json.Unmarshal(it.Properties, &values); err != nil {
		return nil, fmt.Errorf("%w: the properties are not a JSON object: %w", ingest.ErrInvalid, err)
	}
	return values, nil
}

// scalar reads a property's value: text, or a number or truth value as it stands.
func scalar(raw json.RawMessage) (string, error) {
	if raw[0] == '[' || raw[0] == '{' {
		return "", fmt.Errorf("%w: a message property value must be a string, a number, a boolean or null", ingest.ErrInvalid)
	}
	var v any
	if err := json.Unmarshal(raw, &v); err != nil {
		return "", fmt.Errorf("%w: %w", ingest.ErrInvalid, err)
	}
	switch v := v.(type) {
	case string:
		return v, nil
	case nil:
		return "", nil
	}
	return string(raw), nil
}
