package driver

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// Sample is a message for a dry run of a type. At most one of Body, Hex and Base64 is set.
type Sample struct {
	Device string `json:"device,omitempty"`
	// Twin is an object with tags and properties.
	Twin       json.RawMessage   `json:"twin,omitempty"`
	Properties map[string]string `json:"properties,omitempty"`
	Body       string            `json:"body,omitempty"`
	Hex        string            `json:"hex,omitempty"`
	Base64     string            `json:"base64,omitempty"`
	Arrival    time.Time         `json:"arrival,omitzero"`
}

// Payload returns the bytes of the message.
func (s *Sample) Payload() (b []byte, err error) {
	switch {
	case s.Body != "" && s.Hex+s.Base64 != "" || s.Hex != "" && s.Base64 != "":
		return nil, errors.New("give only one of body, hex and base64")
	case s.Hex != "":
		b, err = hex.DecodeString(strings.TrimPrefix(strings.Join(strings.Fields(s.Hex), ""), "0x"))
	case s.Base64 != "":
		b, err = base64.StdEncoding.DecodeString(s.Base64)
	default:
		return []byte(s.Body), nil
	}
	if err != nil {
		return nil, fmt.Errorf("cannot decode the message's bytes: %w", err)
	}
	return b, nil
}

// Result is what a type makes of a sample.
type Result struct {
	// Driver counts from 1, and is 0 if no driver's condition holds.
	Driver   int                    `json:"driver"`
	Readings []Reading              `json:"readings"`
	Problems []device.DriverProblem `json:"problems"`
}

// Reading is one reading of a sample.
type Reading struct {
	Time time.Time `json:"time"`
	// Values is an object with the type's fields and the message's other members.
	Values json.RawMessage `json:"values"`
	// Unfit names the fields that the message had without a usable value.
	Unfit []string `json:"unfit,omitempty"`
}

// Try reads a sample. A sample without an arrival time arrives at now. An error wraps device.ErrArgument.
func (r *Reader) Try(s *Sample, now time.Time, functions sql.Functions) (Result, error) {
	body, err := s.Payload()
	if err != nil {
		return Result{}, fmt.Errorf("%w%.0w", err, device.ErrArgument)
	}
	twin, ok := jsontext.Parse(s.Twin)
	if len(s.Twin) > 0 && (!ok || twin.Kind() != windows.Record) {
		return Result{}, fmt.Errorf("the twin must be an object with tags and properties%.0w", device.ErrArgument)
	}
	if !s.Arrival.IsZero() {
		now = s.Arrival
	}
	properties := history.AppendProperties(nil, func(yield func(name, value string) bool) {
		for _, name := range slices.Sorted(maps.Keys(s.Properties)) {
			if !yield(name, s.Properties[name]) {
				return
			}
		}
	})
	m := &Message{Sender: device.ParseRef(s.Device), Bag: device.Bag(history.AppendBag(nil, properties)), Body: body, Arrival: windows.TickOf(now)}
	for _, path := range r.t.TwinPaths {
		m.Twin = append(m.Twin, memberAt(twin, path))
	}
	readings, driver, problems := r.Read(nil, m, functions)
	out := Result{Driver: driver + 1, Readings: []Reading{}, Problems: append([]device.DriverProblem{}, problems...)}
	for one := range readings.All() {
		if one.Error != nil {
			continue // it is among the problems
		}
		at := now.Truncate(time.Millisecond)
		if one.Time != 0 {
			at = time.UnixMilli(one.Time)
		}
		out.Readings = append(out.Readings, Reading{at.UTC(), one.JSON, slices.Collect(one.UnfitFields())})
	}
	return out, nil
}

// memberAt follows a path. As in the hub, a name in another case matches if no member has the exact name.
func memberAt(v windows.Value, path []string) windows.Value {
	for _, name := range path {
		if v.Kind() != windows.Record {
			return windows.Value{}
		}
		fields := v.Record().Fields
		i := slices.IndexFunc(fields, func(f windows.Field) bool { return f.Name == name })
		if i < 0 {
			i = slices.IndexFunc(fields, func(f windows.Field) bool { return strings.EqualFold(f.Name, name) })
		}
		if i < 0 {
			return windows.Value{}
		}
		v = fields[i].Value
	}
	return v
}
