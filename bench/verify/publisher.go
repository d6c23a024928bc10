package verify

import (
	"context"

	"github.com/gemello/gemello/device/credential"
)

// Publisher is a plain MQTT connection that only sends telemetry, for the fault tests in other packages.
type Publisher struct {
	id      string
	session *session
}

// DialPublisher connects a device or a module (DEVICE/MODULE), whose token is signed for the host name.
func DialPublisher(ctx context.Context, address, host, id string, key credential.Key) (*Publisher, error) {
	s, err := dial(ctx, &endpoint{protocol: MQTT, addr: address, host: host}, id, key, hearing{})
	if err != nil {
		return nil, err
	}
	return &Publisher{id: id, session: s}, nil
}

// Publish sends a message with QoS 1. It calls acked from another goroutine when the PUBACK arrives.
func (p *Publisher) Publish(payload []byte, acked func()) error {
	return p.PublishWith("", payload, acked)
}

// PublishWith is like Publish, and adds a property bag such as "a=1&b=2".
func (p *Publisher) PublishWith(bag string, payload []byte, acked func()) error {
	return p.session.wire.(*mqttWire).publishWith(p.id, bag, payload, false, acked)
}

// Done is closed when the connection has ended, after the last call of an acked function.
func (p *Publisher) Done() <-chan struct{} { return p.session.done }

// Close ends the connection, and waits for Done.
func (p *Publisher) Close() {
	p.session.close()
	<-p.session.done
}
