package devices

import (
	"context"
	"fmt"
	"net"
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

// signInMQTT signs the device in and subscribes to direct methods, and a thermostat to its twin.
func (d *simulated) signInMQTT(ctx context.Context, conn net.Conn) (client, error) {
	o := d.fleet.o
	c := &mqttClient{topic: "devices/" + d.id + "/messages/events/%24.ct=application%2Fjson&%24.ce=utf-8"}
	c.conn = paho.NewClient(paho.ClientConfig{
		ClientID:          d.id,
		Conn:              packets.NewThreadSafeConn(conn),
		PacketTimeout:     callTimeout,
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){d.answer, d.followTwin},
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
	topics := []paho.SubscribeOptions{{Topic: methodPrefix + "#"}}
	if o.Thermostats {
		topics = append(topics, paho.SubscribeOptions{Topic: twinResponses + "#"}, paho.SubscribeOptions{Topic: desiredChanges + "#"})
	}
	if _, err = c.conn.Subscribe(ctx, &paho.Subscribe{Subscriptions: topics}); err == nil && o.Thermostats {
		err = requestTwin(ctx, c.conn)
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("cannot subscribe to the device's MQTT topics: %w", err)
	}
	return c, nil
}

func (c *mqttClient) publish(ctx context.Context, reading []byte) error {
	_, err := c.conn.Publish(ctx, &paho.Publish{QoS: 1, Topic: c.topic, Payload: reading})
	return err
}

func (c *mqttClient) done() <-chan struct{} { return c.conn.Done() }

func (c *mqttClient) close() {
	_ = c.conn.Disconnect(&paho.Disconnect{}) // the connection may be gone already
	<-c.conn.Done()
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
