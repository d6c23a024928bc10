package bridge

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
	"github.com/eclipse/paho.golang/paho/session/state"

	"github.com/gemello/gemello/ingest"
)

// use311 is the remedy for a broker that lacks MQTT 5 or shared subscriptions.
const use311 = `set the bridge's protocol key to "3.1.1"`

// client5 is a client for MQTT 5.
type client5 struct {
	paho   *paho.Client
	server paho.ConnackProperties
}

// manualAcks keeps the client from acknowledging messages, so that the bridge can do it. The
// client's own manual mode sends acknowledgements on a timer and drops the unsent ones when it
// disconnects, so the broker would resend stored messages after a clean stop.
type manualAcks struct{ *state.State }

func (manualAcks) Ack(*packets.Publish) error { return nil }

func (c *config) connect5(ctx context.Context, clientID string, receive func(*publication), lost func(error)) (client, error) {
	request := &paho.Connect{
		ClientID: clientID, KeepAlive: uint16(keepAlive / time.Second),
		Properties: &paho.ConnectProperties{
			SessionExpiryInterval: new(uint32(min(c.SessionExpiry/time.Second, math.MaxUint32))),
			ReceiveMaximum:        new(uint16(c.MaxInflight)),
			MaximumPacketSize:     new(uint32(c.maxPacket())),
			RequestProblemInfo:    true,
		},
	}
	password, err := c.password()
	if err != nil {
		return nil, err
	}
	request.Username, request.UsernameFlag = c.User, c.User != ""
	request.Password, request.PasswordFlag = password, password != nil
	conn, err := c.dial(ctx)
	if err != nil {
		return nil, err
	}
	session := state.NewInMemory()
	c5 := &client5{paho: paho.NewClient(paho.ClientConfig{
		Conn: packets.NewThreadSafeConn(conn), Session: manualAcks{session}, PacketTimeout: requestTimeout,
		OnClientError: lost,
		OnServerDisconnect: func(d *paho.Disconnect) {
			lost(fmt.Errorf("the broker closed the connection: %s", reasonName(d.Packet().Reason(), d.ReasonCode)))
		},
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){func(r paho.PublishReceived) (bool, error) {
			p := publication5(r.Packet)
			header := &packets.Publish{QoS: r.Packet.QoS, PacketID: r.Packet.PacketID}
			p.ack = func() {
				if header.QoS == 0 {
					return
				}
				if err := session.Ack(header); err != nil {
					lost(err)
				}
			}
			receive(p)
			return true, nil
		}},
	})}
	answer, err := c5.paho.Connect(ctx, request)
	if err != nil {
		return nil, connectError5(answer, err)
	}
	c5.server = paho.ConnackProperties{SharedSubAvailable: true, SubIDAvailable: true}
	if answer.Properties != nil {
		c5.server = *answer.Properties
	}
	return c5, nil
}

func connectError5(answer *paho.Connack, err error) error {
	switch {
	case answer != nil && answer.ReasonCode == packets.ConnackUnsupportedProtocolVersion:
		return errors.New("the broker does not support MQTT 5; " + use311)
	case answer != nil && answer.ReasonCode != packets.ConnackSuccess:
		return fmt.Errorf("%w: %s", errRejected, reasonName((&packets.Connack{ReasonCode: answer.ReasonCode}).Reason(), answer.ReasonCode))
	case errors.Is(err, io.EOF):
		// The CONNACK packet of MQTT 3.1.1 is shorter than that of MQTT 5.
		return errors.New("the broker did not answer in MQTT 5; if it supports only MQTT 3.1.1, " + use311)
	}
	return err
}

// reasonName shortens the client's description of a reason code, which has the form
// "Name - Explanation".
func reasonName(description string, code byte) string {
	name, _, _ := strings.Cut(description, " - ")
	return strings.TrimSpace(fmt.Sprintf("%s (reason code 0x%02x)", strings.ToLower(name), code))
}

// publication5 translates a packet. The content type and the correlation data become system
// properties, and user properties become application properties.
func publication5(packet *paho.Publish) *publication {
	p := &publication{topic: packet.Topic, payload: packet.Payload}
	from := packet.Properties
	if from == nil {
		return p
	}
	if from.SubscriptionIdentifier != nil {
		p.subscriptionID = *from.SubscriptionIdentifier
	}
	for _, system := range []ingest.Property{{Key: "$.ct", Value: from.ContentType}, {Key: "$.cid", Value: string(from.CorrelationData)}} {
		if system.Value != "" {
			p.properties = append(p.properties, system)
		}
	}
	for _, u := range from.User {
		p.properties = append(p.properties, ingest.Property{Key: u.Key, Value: u.Value})
	}
	return p
}

func (c *client5) subscribe(ctx context.Context, filter string, id int) (bool, error) {
	if !c.server.SharedSubAvailable {
		return false, errors.New("the broker does not support shared subscriptions; " + use311)
	}
	// MQTT sends no retained messages for a shared subscription, but Mosquitto before 2.0.13 does.
	request := &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: filter, QoS: 1, RetainHandling: packets.RetainDoNotSend}}}
	marked := id != 0 && c.server.SubIDAvailable
	if marked {
		request.Properties = &paho.SubscribeProperties{SubscriptionIdentifier: &id}
	}
	answer, err := c.paho.Subscribe(ctx, request)
	if err != nil && answer != nil && len(answer.Reasons) > 0 {
		err = fmt.Errorf("the broker rejected the subscription: %s", reasonName((&packets.Suback{Reasons: answer.Reasons}).Reason(0), answer.Reasons[0]))
	}
	return marked, err
}

func (c *client5) unsubscribe(ctx context.Context, filters []string) error {
	_, err := c.paho.Unsubscribe(ctx, &paho.Unsubscribe{Topics: filters})
	return err
}

func (c *client5) disconnect() {
	_ = c.paho.Disconnect(&paho.Disconnect{}) // fails only if the connection is already closed
}

// endSession ends the session in the DISCONNECT packet. A new connection with a clean start would
// also end it, but could discard messages if another node has resumed the session meanwhile.
func (c *client5) endSession(context.Context) error {
	return c.paho.Disconnect(&paho.Disconnect{Properties: &paho.DisconnectProperties{SessionExpiryInterval: new(uint32(0))}})
}
