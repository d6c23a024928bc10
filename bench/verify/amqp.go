package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"

	"github.com/Azure/go-amqp"
)

// amqpWire is one AMQP 1.0 connection of a device. The client is of another make than the
// hub's side, so that they don't share a misunderstanding. It sends nothing again by itself.
type amqpWire struct {
	conn    net.Conn
	of      *session
	events  *amqp.Sender
	twin    *amqp.Sender
	answers *amqp.Sender // of methods

	mu       sync.Mutex // guards the following
	next     uint16
	commands map[uint16]func() error // settle them
}

// The operations on a twin.
const (
	reportedResource = "/properties/reported"
	desiredResource  = "/notifications/twin/properties/desired"
)

// dialAMQP signs a device in and attaches its links.
func dialAMQP(ctx context.Context, conn net.Conn, s *session, e *endpoint, id, token string) error {
	c, err := amqp.NewConn(ctx, conn, &amqp.ConnOptions{ContainerID: id, HostName: e.host, SASLType: amqp.SASLTypePlain(id+"@sas."+e.host, token)})
	if err != nil {
		return err
	}
	a := &amqpWire{conn: conn, of: s, commands: map[uint16]func() error{}}
	s.wire = a
	go func() {
		<-c.Done()
		close(s.done)
	}()
	return a.attach(ctx, c, "/devices/"+id)
}

func (a *amqpWire) attach(ctx context.Context, c *amqp.Conn, device string) error {
	links, err := c.NewSession(ctx, nil)
	if err != nil {
		return err
	}
	if a.events, err = links.NewSender(ctx, device+"/messages/events", nil); err != nil {
		return err
	}
	if err := a.attachTwin(ctx, links, device+"/twin"); err != nil {
		return err
	}
	if a.of.hears.method != nil {
		at := device + "/methods/devicebound"
		if a.answers, err = links.NewSender(ctx, at, nil); err == nil {
			err = a.hear(ctx, links, at, a.called)
		}
	}
	if a.of.hears.command != nil && err == nil {
		err = a.hear(ctx, links, device+"/messages/devicebound", a.commanded)
	}
	return err
}

// attachTwin subscribes to desired properties, too, if the device hears of them.
func (a *amqpWire) attachTwin(ctx context.Context, links *amqp.Session, at string) (err error) {
	if a.twin, err = links.NewSender(ctx, at, &amqp.SenderOptions{SettlementMode: amqp.SenderSettleModeSettled.Ptr()}); err != nil {
		return err
	}
	subscribed := make(chan int, 1)
	a.of.answers["desired"] = func(status int, _ int64, _ []byte) { subscribed <- status }
	if err := a.hear(ctx, links, at, a.twinSays); err != nil || a.of.hears.desired == nil {
		return err
	}
	if err := a.send(ctx, "PUT", desiredResource, "desired", nil); err != nil {
		return err
	}
	select {
	case status := <-subscribed:
		if status != 200 {
			return fmt.Errorf("cannot subscribe to desired properties: %w: the hub returned status %d", errRefused, status)
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// hear hands what comes by a link to take until the connection ends. A link that the hub ends
// alone ends the connection, too: the device comes again.
func (a *amqpWire) hear(ctx context.Context, links *amqp.Session, at string, take func(*amqp.Receiver, *amqp.Message)) error {
	r, err := links.NewReceiver(ctx, at, nil)
	if err != nil {
		return err
	}
	go func() {
		defer a.close()
		for {
			m, err := r.Receive(context.Background(), nil)
			if err != nil {
				return
			}
			take(r, m)
		}
	}()
	return nil
}

func (a *amqpWire) publish(_ string, payload []byte, _ bool, acked func()) error {
	receipt, err := a.events.SendWithReceipt(context.Background(), amqp.NewMessage(payload), nil)
	if err != nil {
		return err
	}
	go func() {
		state, err := receipt.Wait(context.Background())
		if _, ok := state.(*amqp.StateAccepted); err != nil || !ok {
			a.close() // what has no outcome or was refused is sent again by another connection
			return
		}
		acked()
	}()
	return nil
}

func (a *amqpWire) ask(topic, rid string, body []byte) error {
	if topic == reportedRequest {
		return a.send(context.Background(), "PATCH", reportedResource, rid, body)
	}
	return a.send(context.Background(), "GET", "", rid, body)
}

func (a *amqpWire) send(ctx context.Context, operation, resource, rid string, body []byte) error {
	m := amqp.NewMessage(body)
	m.Properties = &amqp.MessageProperties{CorrelationID: rid}
	m.Annotations = amqp.Annotations{"operation": operation}
	if resource != "" {
		m.Annotations["resource"] = resource
	}
	return a.twin.Send(ctx, m, nil)
}

// twinSays takes an answer, which has the id of its request, or a change of desired properties.
func (a *amqpWire) twinSays(_ *amqp.Receiver, m *amqp.Message) {
	if rid := correlation(m); rid != "" {
		status, _ := m.Annotations["status"].(int32)
		version, _ := m.Annotations["version"].(int64)
		a.of.answered(rid, int(status), version, m.GetData())
		return
	}
	var patch struct {
		Version int64 `json:"$version"`
	}
	if a.of.hears.desired != nil {
		_ = json.Unmarshal(m.GetData(), &patch) // the run finds a patch without a version
		a.of.hears.desired(patch.Version, m.GetData())
	}
}

// correlation is the id of the request that a message belongs to.
func correlation(m *amqp.Message) string {
	if m.Properties == nil || m.Properties.CorrelationID == nil {
		return ""
	}
	return fmt.Sprint(m.Properties.CorrelationID) // text, or the UUID of a call
}

func (a *amqpWire) called(_ *amqp.Receiver, m *amqp.Message) {
	name, _ := m.ApplicationProperties["IoThub-methodname"].(string)
	a.of.hears.method(a.of, correlation(m), name, m.GetData())
}

func (a *amqpWire) answer(rid string, status int, payload []byte) error {
	m := amqp.NewMessage(payload)
	m.Properties = &amqp.MessageProperties{CorrelationID: rid}
	m.ApplicationProperties = map[string]any{"IoThub-status": int32(status)}
	return a.answers.Send(context.Background(), m, nil)
}

func (a *amqpWire) commanded(r *amqp.Receiver, m *amqp.Message) {
	a.mu.Lock()
	a.next++
	number := a.next
	a.commands[number] = func() error { return r.AcceptMessage(context.Background(), m) }
	a.mu.Unlock()
	id := ""
	if m.Properties != nil {
		id, _ = m.Properties.MessageID.(string)
	}
	a.of.hears.command(a.of, number, id)
}

var errSettled = errors.New("the cloud-to-device message was already acknowledged or was never delivered")

func (a *amqpWire) settle(number uint16) error {
	a.mu.Lock()
	settle := a.commands[number]
	delete(a.commands, number)
	a.mu.Unlock()
	if settle == nil {
		return errSettled
	}
	return settle()
}

// close breaks the connection off, as a device does that loses its network.
func (a *amqpWire) close() { a.conn.Close() }
