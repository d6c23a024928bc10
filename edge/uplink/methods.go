package uplink

import (
	"context"

	"github.com/Azure/go-amqp"
)

const methodsResource = "methods/devicebound"

// Method is a direct method call from the hub. The hub does not say how long the caller waits.
type Method struct {
	Name    string
	Payload []byte // JSON

	session *Session
	id      any
}

// ServeMethods tells the hub that the identity takes method calls, and passes each call to handle.
// Calls wait while handle runs. A nil handle stops the calls. ServeMethods returns when the hub has
// attached or detached the link.
func (s *Session) ServeMethods(ctx context.Context, handle func(*Method)) error {
	if handle == nil {
		return s.subscribe(ctx, &s.methods, methodsResource, 0, nil)
	}
	return s.subscribe(ctx, &s.methods, methodsResource, 16, func(_ *amqp.Receiver, m *amqp.Message) {
		if name, ok := m.ApplicationProperties["IoThub-methodname"].(string); ok && m.Properties != nil {
			handle(&Method{Name: name, Payload: m.GetData(), session: s, id: m.Properties.CorrelationID})
		}
	})
}

// Answer sends the result of the call to the hub.
func (m *Method) Answer(ctx context.Context, status int, payload []byte) error {
	s := m.session
	var sender *amqp.Sender
	err := s.link(ctx, func() (err error) {
		if s.answers == nil {
			s.answers, err = s.conn.newSender(address(s.ref, methodsResource), amqp.SenderSettleModeSettled, nil)
		}
		sender = s.answers
		return err
	})
	if err != nil {
		return err
	}
	return s.send(ctx, sender, &amqp.Message{
		Properties:            &amqp.MessageProperties{CorrelationID: m.id},
		ApplicationProperties: map[string]any{"IoThub-status": int64(status)},
		Data:                  [][]byte{payload},
	})
}
