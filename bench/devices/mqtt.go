package devices

import (
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

const methodPrefix = "$iothub/methods/POST/"

// mqttClient is a device's connection over MQTT.
type mqttClient struct {
	conn  *paho.Client
	topic string
}

// signInMQTT signs the device in and subscribes to direct methods and to its twin.
func (d *simulated) signInMQTT(ctx context.Context, conn net.Conn) (client, error) {
	o := d.fleet.o
	c := &mqttClient{topic: "devices/" + d.id + "/messages/events/%24.ct=application%2Fjson&%24.ce=utf-8"}
	handlers := []func(paho.PublishReceived) (bool, error){d.answer, d.notifyInstaller}
	if o.Thermostats {
		handlers = append(handlers, d.followTwin)
	}
	c.conn = paho.NewClient(paho.ClientConfig{
		ClientID:          d.id,
		Conn:              packets.NewThreadSafeConn(conn),
		PacketTimeout:     callTimeout,
		OnPublishReceived: handlers,
	})
	most := uint16(receiveMax)
	ack, err := c.conn.Connect(ctx, &paho.Connect{
		ClientID: d.id, KeepAlive: keepAlive, CleanStart: true,
		Username: o.Connection.HostName + "/" + d.id + "/?api-version=" + apiVersion + "&DeviceClientType=gemello-simulate", UsernameFlag: true,
		Password: []byte(d.password(o)), PasswordFlag: true,
		Properties: &paho.ConnectProperties{ReceiveMaximum: &most},
	})
	switch {
	case err == nil:
	case ack == nil:
		return nil, err
	case ack.ReasonCode == packets.ConnackBadUsernameOrPassword || ack.ReasonCode == packets.ConnackNotAuthorized:
		return nil, ErrUnauthorized
	default:
		return nil, fmt.Errorf("the hub rejected the connection with MQTT reason code 0x%02x", ack.ReasonCode)
	}
	topics := []paho.SubscribeOptions{{Topic: methodPrefix + "#"}, {Topic: twinResponses + "#"}, {Topic: desiredChanges + "#"}}
	if _, err := c.conn.Subscribe(ctx, &paho.Subscribe{Subscriptions: topics}); err != nil {
		c.close()
		return nil, fmt.Errorf("cannot subscribe to the device's MQTT topics: %w", err)
	}
	return c, nil
}

func (c *mqttClient) publish(ctx context.Context, reading []byte) error {
	_, err := c.conn.Publish(ctx, &paho.Publish{QoS: 1, Topic: c.topic, Payload: reading})
	return err
}

func (c *mqttClient) sendTwinRequest(ctx context.Context, requestID string, patch []byte) error {
	topic := twinRequest
	if patch != nil {
		topic = reportedRequest
	}
	_, err := c.conn.Publish(ctx, &paho.Publish{Topic: topic + requestID, Payload: patch})
	return err
}

func (c *mqttClient) done() <-chan struct{} { return c.conn.Done() }

func (c *mqttClient) close() {
	_ = c.conn.Disconnect(&paho.Disconnect{}) // the connection may be gone already
	<-c.conn.Done()
}

// notifyInstaller passes twin responses and changes of desired properties to the installer.
func (d *simulated) notifyInstaller(m paho.PublishReceived) (bool, error) {
	if strings.HasPrefix(m.Packet.Topic, desiredChanges) {
		d.installer.desiredChanged(m.Packet.Payload)
		return true, nil
	}
	var status, requestID int
	if _, err := fmt.Sscanf(m.Packet.Topic, twinResponses+"%d/?$rid=%d", &status, &requestID); err != nil {
		return false, nil // the other requests of a thermostat have no numeric ID
	}
	d.installer.responded(twinResponse{strconv.Itoa(requestID), status, m.Packet.Payload})
	return true, nil
}

// answer echoes the payload of a direct method with status 200. It ignores other messages.
func (d *simulated) answer(m paho.PublishReceived) (bool, error) {
	rest, ok := strings.CutPrefix(m.Packet.Topic, methodPrefix)
	_, query, found := strings.Cut(rest, "/?")
	if !ok || !found {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	_, err := m.Client.Publish(ctx, &paho.Publish{Topic: "$iothub/methods/res/200/?" + query, Payload: m.Packet.Payload})
	if err == nil {
		d.fleet.answered.Add(1)
	}
	return true, err
}
