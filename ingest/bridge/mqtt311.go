package bridge

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"

	mqtt "github.com/eclipse/paho.mqtt.golang"
	"github.com/eclipse/paho.mqtt.golang/packets"
)

const (
	protocolLevel311 = 4
	subackFailure    = 0x80
)

// client311 is a client for MQTT 3.1.1.
type client311 struct {
	config   *config
	clientID string
	paho     mqtt.Client
	conn     net.Conn
}

func (c *config) connect311(ctx context.Context, clientID string, receive func(*publication), lost func(error)) (client, error) {
	options := mqtt.NewClientOptions().SetCleanSession(false).SetAutoAckDisabled(true).
		SetConnectionLostHandler(func(_ mqtt.Client, err error) { lost(err) }).
		SetDefaultPublishHandler(func(_ mqtt.Client, m mqtt.Message) {
			receive(&publication{topic: m.Topic(), payload: m.Payload(), retained: m.Retained(), ack: m.Ack})
		})
	c311 := &client311{config: c, clientID: clientID}
	if err := c311.open(ctx, options); err != nil {
		return nil, err
	}
	return c311, nil
}

func (c *client311) open(ctx context.Context, options *mqtt.ClientOptions) error {
	password, err := c.config.password()
	if err != nil {
		return err
	}
	return c.openWith(ctx, options, string(password))
}

func (c *client311) openWith(ctx context.Context, options *mqtt.ClientOptions, password string) error {
	conn, err := c.config.dial(ctx)
	if err != nil {
		return err
	}
	options.AddBroker("tcp://" + c.config.address).SetProtocolVersion(protocolLevel311).SetClientID(c.clientID).
		SetUsername(c.config.User).SetPassword(password).
		SetAutoReconnect(false).SetKeepAlive(keepAlive).SetConnectTimeout(dialTimeout).
		SetCustomOpenConnectionFn(func(*url.URL, mqtt.ClientOptions) (net.Conn, error) {
			return truncating(conn, c.config.maxPacket()), nil
		})
	c.paho, c.conn = mqtt.NewClient(options), conn
	connecting := c.paho.Connect()
	if err := await(ctx, connecting); err != nil {
		conn.Close()
		<-connecting.Done()
		c.disconnect()
		if code := connecting.(*mqtt.ConnectToken).ReturnCode(); code != packets.Accepted && code != packets.ErrNetworkError {
			return fmt.Errorf("%w: %w", errRejected, err)
		}
		return err
	}
	return nil
}

func await(ctx context.Context, t mqtt.Token) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	select {
	case <-t.Done():
		return t.Error()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

func (c *client311) subscribe(ctx context.Context, filter string, _ int) (bool, error) {
	t := c.paho.Subscribe(filter, 1, nil)
	if err := await(ctx, t); err != nil {
		return false, err
	}
	for _, code := range t.(*mqtt.SubscribeToken).Result() {
		if code == subackFailure {
			return false, errors.New("the broker rejected the subscription; check that the bridge's MQTT user may subscribe to the topic")
		}
	}
	return false, nil
}

func (c *client311) unsubscribe(ctx context.Context, filters []string) error {
	return await(ctx, c.paho.Unsubscribe(filters...))
}

func (c *client311) disconnect() {
	c.paho.Disconnect(uint(disconnectTimeout.Milliseconds()))
	c.conn.Close()
}

// endSession reconnects with a clean session, which is the only way to end one in MQTT 3.1.1.
func (c *client311) endSession(ctx context.Context) error {
	c.disconnect()
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	clean := &client311{config: c.config, clientID: c.clientID}
	if err := clean.open(ctx, mqtt.NewClientOptions().SetCleanSession(true)); err != nil {
		return err
	}
	clean.disconnect()
	return nil
}
