package definition

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/pipeline"
)

// Envelope says what surrounds the payload of a driver. Without the setting, the decoder's source decides.
type Envelope string

// The envelopes.
const (
	LoRaWAN    Envelope = "lorawan" // an uplink of The Things Stack or ChirpStack
	NoEnvelope Envelope = "none"
)

// Pairs names the members of an event that hold a field's name and its value.
type Pairs struct {
	Name string `json:"name" yaml:"name"`
	// Value lists alternatives. The first member that has a value counts.
	Value Names `json:"value" yaml:"value"`
	// Skip is how many levels of the topic come before the name.
	Skip int `json:"skip,omitempty" yaml:"skip,omitempty"`
}

// TopicName is the name under which a driver reads the MQTT topic, unless the message has such a member.
const TopicName = "topic"

// Names is a list that can also be written as a single name.
type Names []string

// UnmarshalJSON reads a name or a list.
func (n *Names) UnmarshalJSON(text []byte) error {
	if text[0] != '"' {
		return json.Unmarshal(text, (*[]string)(n))
	}
	*n = Names{""}
	return json.Unmarshal(text, &(*n)[0])
}

// IsSenML reports whether the driver's pairs and time are those of SenML.
func (d *Driver) IsSenML() bool {
	return d.Pairs != nil && d.Pairs.Name == "n" && slices.Contains(d.Pairs.Value, "v") && senMLTime.MatchString(d.Time)
}

var senMLTime = regexp.MustCompile(`^t?$|\bbt\b`)

// normalizeUnwrapping checks the settings envelope, each and pairs of the driver with an index.
func (d *Driver) normalizeUnwrapping(i int) error {
	d.Envelope, d.Each = Envelope(strings.ToLower(string(d.Envelope))), strings.TrimSpace(d.Each)
	if d.Envelope != "" && d.Decoder != "" && d.Format == pipeline.JSON {
		d.Format = pipeline.Bytes
	}
	switch {
	case d.Envelope != "" && d.Envelope != LoRaWAN && d.Envelope != NoEnvelope:
		return Invalid(InDriver(i, "envelope"), "unknown envelope %.40q; use lorawan or none", d.Envelope)
	case d.Envelope == LoRaWAN && d.Format == pipeline.JSON:
		return Invalid(InDriver(i, "envelope"), "the frame of an uplink needs a 'decoder'; if the network server decodes the frame, remove 'envelope', and 'select' the decoded members")
	case d.Each != "" && (len(d.Each) > MaxText || strings.ContainsAny(d.Each, "[]*") || slices.Contains(strings.Split(d.Each, "."), "")):
		return Invalid(InDriver(i, "each"), "expected the path of an array, such as readings or data.readings; a message that is an array needs no 'each'")
	case d.Pairs == nil:
		return nil
	}
	const maxAlternatives = 8
	names := append([]string{d.Pairs.Name}, d.Pairs.Value...)
	unusable := slices.ContainsFunc(names, func(name string) bool { return name == "" || len(name) > MaxText })
	if unusable || len(d.Pairs.Value) == 0 || len(d.Pairs.Value) > maxAlternatives || slices.Contains(d.Pairs.Value, d.Pairs.Name) {
		return Invalid(InDriver(i, "pairs"), "expected one member for the name and 1 to %d other members for the value, such as {name: n, value: v} or {name: key, value: [number, text]}", maxAlternatives)
	}

	if d.Pairs.Skip < 0 || (d.Pairs.Skip > 0 && d.Pairs.Name != TopicName) {
		return Invalid(InDriver(i, "pairs"), "'skip' is the number of a topic's levels before the name, as in {name: topic, skip: 2, value: value}")
	}
	return nil
}
