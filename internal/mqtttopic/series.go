package mqtttopic

import (
	"cmp"
	"slices"
	"strings"
)

// maxTopic is how many bytes of a topic's end are compared and shown.
const maxTopic = 200

// Series notices that a field of a device has two series on different topics. It has a fixed number of slots, and
// fields that share a slot displace each other. In a very large fleet, it can therefore take more messages to notice.
//
// The zero value is ready to use. A Series is not safe for concurrent use.
type Series struct {
	// Wary makes any two topics that name different things count as two series, whatever their values are. That
	// suits alarms, where the first value of another series may already do harm.
	Wary bool
	// Slots is the number of slots, of up to 300 bytes each; 0: defaultSlots.
	Slots uint64

	traces map[uint32]trace
}

// Digest stands for a value. It has the value of a number, and a hash of anything else.
type Digest struct {
	Number float64
	Hash   uint64
}

// Sighting is one value of a field.
type Sighting struct {
	Topic    string
	Value    Digest
	Measured int64 // 0 if the value has no time of its own
}

// trace is the newest value of a field, or of a field on one topic.
type trace struct {
	key      uint64
	topic    []byte // empty in the trace of one topic
	value    Digest
	measured int64
	repeated bool // the previous value had the same topic
}

// OtherTopic notes a value of a sender's field. If the previous value belongs to another series, OtherTopic
// returns that value's topic, and otherwise "". scope tells the readers and their groups apart.
//
// A second topic alone proves nothing, because a device can report one quantity in several kinds of messages, or
// move to a new topic. Topics such as tele/plug/STATE and stat/plug/RESULT are one series by their words. For any
// others, the values decide, unless [Series.Wary] is set.
func (c *Series) OtherTopic(scope uint64, sender, field string, s *Sighting) (other string) {
	topic := s.Topic[max(0, len(s.Topic)-maxTopic):]
	key := Mix(Mix(scope, sender), field)
	last, known := c.trace(key)
	now := trace{key: key, value: s.Value, measured: s.Measured, repeated: known && string(last.topic) == topic}

	if known && !now.repeated {
		previous := string(last.topic)
		switch {
		case onlyNamesKind(topic, previous, field): // the more specific topic is worth keeping
			return ""
		case onlyNamesKind(previous, topic, field):
		case c.Wary || areChannels(previous, topic) || c.contradicts(last, topic, &now):
			other = previous
		}
		if !c.Wary {
			ofTopic := Mix(key, previous)
			c.put(trace{key: ofTopic, value: last.value})
		}
	}

	now.topic = append(last.topic[:0], topic...)
	c.put(now)
	return other
}

// contradicts reports whether a value cannot continue the series of the last value, which had another topic.
func (c *Series) contradicts(last trace, topic string, now *trace) bool {
	if own, returns := c.trace(Mix(last.key, topic)); returns {
		// One series would have passed the last value on its way.
		return !last.value.liesBetween(own.value, now.value)
	}

	// A new topic that follows an established one may be the device's new name.
	overlaps := now.measured != 0 && now.measured <= last.measured
	return now.value != last.value && (overlaps || !last.repeated)
}

// onlyNamesKind reports whether a topic differs from another, but only by levels that name the field or a kind of message.
func onlyNamesKind(topic, other, field string) (differs bool) {
	others, name := strings.Split(other, "/"), field[strings.LastIndexByte(field, '.')+1:]
	for level := range strings.SplitSeq(topic, "/") {
		switch {
		case slices.Contains(others, level):
		case namesKindOfMessage(level) || strings.EqualFold(level, name):
			differs = true
		default:
			return false
		}
	}
	return differs
}

// areChannels reports whether two topics differ only in a number of one digit.
func areChannels(a, b string) bool {
	if len(a) != len(b) {
		return false
	}

	at := 0
	for a[at] == b[at] {
		at++
	}

	isDigit := func(text string, i int) bool { return 0 <= i && i < len(text) && text[i]-'0' <= 9 }
	standsAlone := !isDigit(a, at-1) && !isDigit(a, at+1)
	return isDigit(a, at) && isDigit(b, at) && standsAlone && a[at+1:] == b[at+1:]
}

// namesKindOfMessage reports whether a level of a topic says how a device reports, and not about what.
func namesKindOfMessage(level string) bool {
	switch strings.ToLower(level) {
	case "tele", "stat", "cmnd", "state", "status", "result", "rpc", "event", "events", "telemetry", "data", "info",
		"report", "update", "periodic", "change", "changed", "onchange", "live", "history", "log", "backlog",
		"alarm", "alert", "heartbeat", "response", "get", "set", "json", "up", "uplink":
		return true
	}
	return false
}

func (d Digest) liesBetween(a, b Digest) bool {
	if areNumbers := d.Hash|a.Hash|b.Hash == 0; areNumbers {
		return min(a.Number, b.Number) <= d.Number && d.Number <= max(a.Number, b.Number)
	}
	return d == a || d == b
}

const defaultSlots = 1 << 12

func (c *Series) slot(key uint64) uint32 { return uint32(key % cmp.Or(c.Slots, defaultSlots)) }

// trace returns what a key's slot holds, and whether that belongs to the key.
func (c *Series) trace(key uint64) (trace, bool) {
	t, used := c.traces[c.slot(key)]
	return t, used && t.key == key
}

func (c *Series) put(t trace) {
	if c.traces == nil {
		c.traces = map[uint32]trace{}
	}
	c.traces[c.slot(t.key)] = t
}

// Forget empties all slots.
func (c *Series) Forget() { clear(c.traces) }

// Mix adds a text to a hash, as FNV-1a does. The same input gives the same findings on every node.
func Mix(hash uint64, text string) uint64 {
	const offset, prime = 14695981039346656037, 1099511628211
	hash ^= offset
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * prime
	}
	return hash ^ hash>>32
}
