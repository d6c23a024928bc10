package devices

import (
	"context"
	"fmt"
	"net"
	"net/url"

	"github.com/Azure/go-amqp"
)

// amqpClient is a device's connection over AMQP.
type amqpClient struct {
	conn            *amqp.Conn
	events, answers *amqp.Sender
	calls           *amqp.Receiver
	ended           chan struct{}
}

// signInAMQP signs the device in as the SDKs do, by a token that is put to $cbs, and attaches its links.
func (d *simulated) signInAMQP(ctx context.Context, conn net.Conn) (_ client, err error) {
	c := &amqpClient{ended: make(chan struct{})}
	if c.conn, err = amqp.NewConn(ctx, conn, &amqp.ConnOptions{ContainerID: d.id, HostName: d.fleet.o.Connection.HostName}); err != nil {
		return nil, err
	}
	if err := c.attach(ctx, d); err != nil {
		c.conn.Close()
		return nil, err
	}
	go func() {
		defer close(c.ended)
		defer c.conn.Close() // the hub ends the links of a device, and leaves the connection
		for c.answer() == nil {
			d.fleet.answered.Add(1)
		}
	}()
	return c, nil
}

func (c *amqpClient) attach(ctx context.Context, d *simulated) error {
	s, err := c.conn.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	o, device := d.fleet.o, "/devices/"+url.PathEscape(d.id)
	if err := putToken(ctx, s, o.Connection.HostName+device, d.password(o)); err != nil {
		return err
	}
	if c.events, err = s.NewSender(ctx, device+"/messages/events", nil); err != nil {
		return err
	}
	if c.answers, err = s.NewSender(ctx, device+"/methods/devicebound", nil); err != nil {
		return err
	}
	c.calls, err = s.NewReceiver(ctx, device+"/methods/devicebound", &amqp.ReceiverOptions{Credit: receiveMax})
	return err
}

// putToken is azure-iot-wire 4.2.
func putToken(ctx context.Context, s *amqp.Session, audience, token string) error {
	out, err := s.NewSender(ctx, "$cbs", nil)
	if err != nil {
		return err
	}
	in, err := s.NewReceiver(ctx, "$cbs", &amqp.ReceiverOptions{TargetAddress: "cbs"})
	if err != nil {
		return err
	}
	if err := out.Send(ctx, &amqp.Message{
		Properties:            &amqp.MessageProperties{MessageID: "token", ReplyTo: new("cbs")},
		ApplicationProperties: map[string]any{"operation": "put-token", "type": "servicebus.windows.net:sastoken", "name": audience},
		Value:                 token,
	}, nil); err != nil {
		return err
	}
	answer, err := in.Receive(ctx, nil)
	if err != nil {
		return err
	}
	switch status := answer.ApplicationProperties["status-code"]; status {
	case int32(200):
		return nil
	case int32(401):
		return ErrUnauthorized
	default:
		return fmt.Errorf("the hub rejected the SAS token with status %v: %v", status, answer.ApplicationProperties["status-description"])
	}
}

// answer waits for a direct method and echoes its payload with status 200.
func (c *amqpClient) answer() error {
	call, err := c.calls.Receive(context.Background(), nil)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	if err := c.calls.AcceptMessage(ctx, call); err != nil {
		return err
	}
	return c.answers.Send(ctx, &amqp.Message{Properties: call.Properties, ApplicationProperties: map[string]any{"IoThub-status": int32(200)}, Data: call.Data}, nil)
}

func (c *amqpClient) publish(ctx context.Context, reading []byte) error {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	m := amqp.NewMessage(reading)
	m.Properties = &amqp.MessageProperties{ContentType: new("application/json"), ContentEncoding: new("utf-8")}
	return c.events.Send(ctx, m, nil)
}

func (c *amqpClient) done() <-chan struct{} { return c.ended }

func (c *amqpClient) close() {
	c.conn.Close()
	<-c.ended
}
