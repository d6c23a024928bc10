package faults

import (
	"context"
	"slices"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// The faults that gemello verify --mqtt must detect.
const (
	MQTTAck     Fault = "mqtt-ack"     // messages are acknowledged before the log has them
	MQTTSession Fault = "mqtt-session" // every connection begins a new session
	MQTTRetain  Fault = "mqtt-retain"  // a connection does not replace the message that it has just retained
	MQTTWill    Fault = "mqtt-will"    // wills are not stored
)

// faultyBroker admits clients to sessions that break a guarantee.
type faultyBroker struct {
	bus.Broker
	fault Fault
}

func (b faultyBroker) Connect(ctx context.Context, h bus.Hello, out bus.Outlet) (bus.Session, error) {
	h.CleanStart = h.CleanStart || b.fault == MQTTSession
	if b.fault == MQTTWill {
		h.Will = nil
	}
	s, err := b.Broker.Connect(ctx, h, out)
	if err != nil {
		return nil, err
	}
	return &faultySession{Session: s, fault: b.fault}, nil
}

type faultySession struct {
	bus.Session
	delayed
	fault Fault
	topic string // of the last message
}

func (s *faultySession) TryPublish([]bus.Message, func(error)) bool { return false }

func (s *faultySession) Publish(all []bus.Message, done func(error)) {
	all = slices.Clone(all)
	for i := range all {
		m := &all[i]
		m.Payload, m.Properties = slices.Clone(m.Payload), slices.Clone(m.Properties)
		m.Retain = m.Retain && (s.fault != MQTTRetain || m.Topic != s.topic)
		s.topic = m.Topic
	}
	if s.fault != MQTTAck {
		s.Session.Publish(all, done)
		return
	}
	s.later(func() { s.Session.Publish(all, func(error) {}) })
	done(nil)
}

func (s *faultySession) Close(f bus.Farewell) {
	s.later(func() { s.Session.Close(f) })
}
