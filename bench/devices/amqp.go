package devices

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"sync"

	"github.com/Azure/go-amqp"
)

// amqpClient is a device's connection over AMQP.
type amqpClient struct {
	conn            *amqp.Conn
	events, answers *amqp.Sender
	calls           *amqp.Receiver
	twinRequests    *amqp.Sender
	twinMessages    *amqp.Receiver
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
		var twin sync.WaitGroup
		defer twin.Wait()
		twin.Go(func() {
			defer c.conn.Close()
			for c.receiveTwin(d.installer) == nil {
			}
		})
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
	if c.calls, err = s.NewReceiver(ctx, device+"/methods/devicebound", &amqp.ReceiverOptions{Credit: receiveMax}); err != nil {
		return err
	}
	if c.twinRequests, err = s.NewSender(ctx, device+"/twin", nil); err != nil {
		return err
	}
	if c.twinMessages, err = s.NewReceiver(ctx, device+"/twin", &amqp.ReceiverOptions{Credit: receiveMax}); err != nil {
		return err
	}
	return c.sendTwin(ctx, "subscribe", amqp.Annotations{"operation": "PUT", "resource": "/notifications/twin/properties/desired"}, nil)
}

func (c *amqpClient) sendTwinRequest(ctx context.Context, requestID string, patch []byte) error {
	if patch == nil {
		return c.sendTwin(ctx, requestID, amqp.Annotations{"operation": "GET"}, nil)
	}
	return c.sendTwin(ctx, requestID, amqp.Annotations{"operation": "PATCH", "resource": "/properties/reported"}, patch)
}

// sendTwin sends a twin request (azure-iot-wire 4.3).
func (c *amqpClient) sendTwin(ctx context.Context, requestID string, operation amqp.Annotations, body []byte) error {
	m := amqp.NewMessage(body)
	m.Annotations, m.Properties = operation, &amqp.MessageProperties{CorrelationID: requestID}
	return c.twinRequests.Send(ctx, m, nil)
}

// receiveTwin waits for a twin response or a change of desired properties, and passes it to the installer.
func (c *amqpClient) receiveTwin(in *installer) error {
	m, err := c.twinMessages.Receive(context.Background(), nil)
	if err != nil {
		return err
	}
	if status, isResponse := m.Annotations["status"].(int32); isResponse && m.Properties != nil {
		in.responded(twinResponse{fmt.Sprint(m.Properties.CorrelationID), int(status), m.GetData()})
	} else {
		in.desiredChanged(m.GetData())
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	return c.twinMessages.AcceptMessage(ctx, m)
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
