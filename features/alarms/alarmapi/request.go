package alarmapi

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms/tracker"
)

const (
	// maxBody has room for the longest valid rule, even if JSON escapes every character.
	maxBody = 256 << 10
	// maxDevices limits how often a request can repeat the parameter device.
	maxDevices = 1000
)

func invalidf(format string, args ...any) error {
	return fmt.Errorf("%w%.0w", fmt.Errorf(format, args...), device.ErrArgument)
}

func reply(c *rest.Call, v any) error { return c.Reply(http.StatusOK, rest.Marshal(v)) }

// Decode reads a JSON body. It refuses unknown members, because a misspelled key would mute a whole
// rule, and a misspelled notify would tell nobody.
func Decode(c *rest.Call, into any) error {
	var raw json.RawMessage
	if err := c.Decode(maxBody, &raw); err != nil {
		return err
	}
	if err := rest.DecodeJSON(raw, into); err != nil {
		return err
	}
	strict := json.NewDecoder(bytes.NewReader(raw))
	strict.DisallowUnknownFields()
	if err := strict.Decode(into); err != nil {
		return invalidf("the request body has an %.200s", strings.TrimPrefix(err.Error(), "json: "))
	}
	return nil
}

// optionalBool returns the value of a parameter, or nil if the parameter is absent or empty.
func optionalBool(q url.Values, name string) (*bool, error) {
	switch text := q.Get(name); text {
	case "":
		return nil, nil
	case "true", "false":
		return new(text == "true"), nil
	default:
		return nil, invalidf("the parameter '%s' must be true or false, not %.20q", name, text)
	}
}

func isTrue(q url.Values, name string) (bool, error) {
	value, err := optionalBool(q, name)
	return value != nil && *value, err
}

// devicesOf returns the values of the parameter device that are not empty.
func devicesOf(q url.Values) (ids []string, err error) {
	for _, id := range q["device"] {
		if id != "" {
			ids = append(ids, id)
		}
	}
	if len(ids) > maxDevices {
		return nil, invalidf("the request names %d devices, and the limit is %d", len(ids), maxDevices)
	}
	return ids, nil
}

// withStatus adds to an error of the engine the error that selects the response's status.
func withStatus(err error) error {
	switch {
	case errors.Is(err, tracker.ErrNoRule), errors.Is(err, tracker.ErrNotActive):
		return fmt.Errorf("%w%.0w", err, device.ErrNoObject)
	case errors.Is(err, tracker.ErrNoMemory):
		return fmt.Errorf("%w%.0w", err, device.ErrUnavailable)
	}
	return err
}
