package device

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"math"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/internal/plainjson"
)

const (
	// HeaderFields makes a twin, command or wanted record the write of some typed fields. Its value is a
	// [FieldChange] as JSON. All nodes must know the header before such a record is appended.
	HeaderFields = "fields"
	// KindWanted is the kind of the records that carry HeaderFields alone. The body is empty.
	KindWanted = "wanted"
)

// WantedLife is how long the hub waits for a device to report the value of a method or a message. It
// exceeds the life of a queued message, so that an expiry stays visible for at least a day.
const WantedLife = MaxCommandTTL + 24*time.Hour

// FieldChange says which typed fields a request sets or withdraws.
type FieldChange struct {
	Withdraw bool `json:"withdraw,omitempty"`
	// Failure says why a method has failed. Such a change is only for the audit trail.
	Failure string   `json:"failure,omitempty"`
	Fields  []Wanted `json:"fields"`
}

// Wanted is the value that somebody has written to a typed field (docs/internals/formats/device-types.md).
type Wanted struct {
	Field string `json:"field"`
	// Value has the type and the unit of the field, whatever was sent to the device. The core
	// stores it [Abridged].
	Value json.RawMessage `json:"value"`
	By    string          `json:"by,omitempty"`
	Time  time.Time       `json:"time,omitzero"`

	// Between has the least and the greatest number that are sent as the same value, if the conversion rounds.
	Between []float64 `json:"between,omitempty"`
	// Matched is the time of the field's latest value, if that was the wanted value even before the write. An
	// earlier write may still change the device, so only another report confirms this write.
	Matched time.Time `json:"matched,omitzero"`

	// Desired is what was written to a desired property, and Previous is what a withdrawal puts back.
	Desired  json.RawMessage `json:"desired,omitempty"`
	Previous json.RawMessage `json:"previous,omitempty"`

	// Sequence identifies the message that carries the value. A sensor's message is in the queue of its
	// gateway, so the gateway has a Wanted with the Sequence, the ID of the Sensor and its
	// [Sensor.Assignment]. The sensor's own Wanted has that number in Relayed.
	Sequence   int64  `json:"sequence,omitempty"`
	Sensor     string `json:"sensor,omitempty"`
	Assignment string `json:"assignment,omitempty"`
	Relayed    int64  `json:"relayed,omitempty"`
	// End and Ended say how and when the message has left the queue.
	End   CommandEnd `json:"end,omitempty"`
	Ended time.Time  `json:"ended,omitzero"`

	// Queued is the head of the message while it is in the queue. It is not stored.
	Queued *Command `json:"queued,omitempty"`
}

// Is reports whether w is about a field of a sensor, or of the device itself if sensor is empty.
func (w *Wanted) Is(sensor, field string) bool {
	return w.Sensor == sensor && strings.EqualFold(w.Field, field)
}

// IsConfirmedBy reports whether a value of the field, which is JSON, shows that the device has obeyed.
func (w *Wanted) IsConfirmedBy(value []byte) bool {
	if n, err := strconv.ParseFloat(string(value), 64); err == nil && len(w.Between) == 2 && w.Between[0] <= n && n <= w.Between[1] {
		return true
	}
	return Confirms(Abridged(w.Value), Abridged(value))
}

// Lapsed reports whether the hub has stopped waiting for the value. A desired property never lapses.
func (w *Wanted) Lapsed(now time.Time) bool {
	return w.Desired == nil && now.Sub(w.Time) > WantedLife
}

// Abridged returns a JSON value as it is, unless it is a long text. Such a text gives way to its beginning,
// its length and a checksum, so that two long texts can still be compared.
func Abridged(value []byte) []byte {
	const longest, kept = 256, 160 // bytes
	var text string
	if len(value) <= longest || json.Unmarshal(value, &text) != nil || len(text) <= longest {
		return value
	}

	start := strings.ToValidUTF8(text[:kept], "")
	return plainjson.Encode(fmt.Sprintf("%s… (%d bytes, CRC %08x)", start, len(text), crc32.ChecksumIEEE([]byte(text))))
}

// Confirms reports whether a device's answer is the wanted value. Both are JSON. A device may keep a
// fraction in 32 bits, and a conversion such as (69.8 - 32) / 1.8 is not exact.
func Confirms(wanted, answer []byte) bool {
	x, errX := strconv.ParseFloat(string(wanted), 64)
	y, errY := strconv.ParseFloat(string(answer), 64)
	if errX == nil && errY == nil {
		bothWhole := x == math.Trunc(x) && y == math.Trunc(y)
		return x == y || (!bothWhole && math.Abs(x-y) <= 1e-6*max(1, math.Abs(x)))
	}
	var a, b any // the escapes and the order of members do not count
	return json.Unmarshal(wanted, &a) == nil && json.Unmarshal(answer, &b) == nil && reflect.DeepEqual(a, b)
}

// Remove ends the command with a sequence number as purged, and returns the command if the queue had it.
func (q *CommandQueue) Remove(sequence int64) []EndedCommand {
	return q.filter(func(c *Command) CommandEnd {
		if c.Sequence == sequence {
			return EndPurged
		}
		return ""
	})
}

// Find returns a copy of the command with a sequence number, or nil.
func (q *CommandQueue) Find(sequence int64) *Command {
	for _, c := range q.items {
		if c.Sequence == sequence {
			return &c
		}
	}
	return nil
}
