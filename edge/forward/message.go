package forward

import (
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Message is a record of an upstream topic or an input topic.
type Message struct {
	Offset         int64
	Device, Module string // the sender
	Generation     string
	Auth           string // scope and type of the sender's credential
	Model          string
	Bag            string // canonical property bag, as the sender gave it
	Body           []byte // refers to the record

	// Accepted is the message's timestamp in the device log. Ask a [Clock] for the message's age,
	// because the gateway's clock may have been wrong.
	Accepted time.Time
	TTL      time.Duration // 0: the message never expires
}

// Decode reads a stored message. A record without a readable time never expires.
func Decode(r *eventlog.Record) Message {
	m := Message{Offset: r.Offset, Device: string(r.Key), Body: r.Value}
	for _, h := range r.Headers {
		switch h.Key {
		case device.HeaderModule:
			m.Module = string(h.Value)
		case device.HeaderGeneration:
			m.Generation = string(h.Value)
		case device.HeaderAuth:
			m.Auth = string(h.Value)
		case device.HeaderModel:
			m.Model = string(h.Value)
		case device.HeaderBag:
			m.Bag = string(h.Value)
		}
	}
	m.Accepted, m.TTL = lifetime(r)
	return m
}

// lifetime returns the Accepted and TTL of a record.
func lifetime(r *eventlog.Record) (accepted time.Time, ttl time.Duration) {
	ms, err := strconv.ParseInt(string(eventlog.HeaderValue(r, devices.HeaderAccepted)), 10, 64)
	if err != nil {
		return r.Timestamp, 0
	}
	if text := eventlog.HeaderValue(r, devices.HeaderTTL); text != nil {
		if seconds, err := strconv.ParseUint(string(text), 10, 32); err == nil {
			ttl = time.Duration(seconds) * time.Second
		}
	}
	return time.UnixMilli(ms), ttl
}

// Size returns how many bytes a record counts towards the limit of a store: its size before
// compression.
func Size(r *eventlog.Record) int64 {
	const framing = 8 // the lengths, offset and timestamp of a record
	n := framing + len(r.Key) + len(r.Value)
	for i := range r.Headers {
		n += 2 + len(r.Headers[i].Key) + len(r.Headers[i].Value)
	}
	return int64(n)
}
