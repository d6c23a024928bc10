package register

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/eclipse/paho.golang/packets"
	"github.com/eclipse/paho.golang/paho"
)

const responseTopic = "$dps/registrations/res/"

type mqttConnection struct {
	client    *paho.Client
	responses chan *paho.Publish
	rid       int
}

func signInMQTT(ctx context.Context, nc *tls.Conn, resource, token string) (connection, error) {
	// The library waits for its own timeout when a connection is lost before an acknowledgement.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	id := path.Base(resource)
	c := &mqttConnection{responses: make(chan *paho.Publish, 1)}
	c.client = paho.NewClient(paho.ClientConfig{
		ClientID: id, Conn: packets.NewThreadSafeConn(nc), PacketTimeout: requestTimeout,
		OnPublishReceived: []func(paho.PublishReceived) (bool, error){c.receive},
		OnClientError:     func(error) { cancel() },
	})
	receiveMax := uint16(4) // the library reserves room for each
	ack, err := c.client.Connect(ctx, &paho.Connect{
		ClientID: id, KeepAlive: 60, CleanStart: true, Properties: &paho.ConnectProperties{ReceiveMaximum: &receiveMax},
		Username: resource + "/api-version=" + apiVersion + "&ClientVersion=gemello", UsernameFlag: true,
		Password: []byte(token), PasswordFlag: true,
	})
	switch {
	case err == nil:
	case ack == nil:
		return nil, err
	case ack.ReasonCode == packets.ConnackBadUsernameOrPassword || ack.ReasonCode == packets.ConnackNotAuthorized:
		return nil, ErrUnauthorized
	default:
		return nil, fmt.Errorf("the provisioning service rejected the connection with MQTT reason code 0x%02x", ack.ReasonCode)
	}
	if _, err := c.client.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: responseTopic + "#"}}}); err != nil {
		c.close()
		return nil, fmt.Errorf("cannot subscribe to the responses of the provisioning service: %w", err)
	}
	return c, nil
}

func (c *mqttConnection) receive(m paho.PublishReceived) (bool, error) {
	select {
	case c.responses <- m.Packet:
	default: // only one request is open at a time
	}
	return true, nil
}

func (c *mqttConnection) ask(ctx context.Context, operation string, body []byte) (response, error) {
	c.rid++
	rid := strconv.Itoa(c.rid)
	topic := "$dps/registrations/PUT/iotdps-register/?$rid=" + rid
	if operation != "" {
		topic, body = "$dps/registrations/GET/iotdps-get-operationstatus/?$rid="+rid+"&operationId="+url.QueryEscape(operation), nil
	}
	if _, err := c.client.Publish(ctx, &paho.Publish{Topic: topic, Payload: body}); err != nil {
		return response{}, err
	}
	select {
	case m := <-c.responses:
		code, query, _ := strings.Cut(strings.TrimPrefix(m.Topic, responseTopic), "/?")
		status, err := strconv.Atoi(code)
		values, _ := url.ParseQuery(query) // the request ID is missing after an error
		if err != nil || values.Get("$rid") != rid {
			return response{}, fmt.Errorf("the provisioning service answered on the unexpected topic %q", m.Topic)
		}
		return response{status, seconds(values.Get("retry-after")), m.Payload}, nil
	case <-c.client.Done():
		return response{}, errors.New("the provisioning service closed the connection")
	case <-ctx.Done():
		return response{}, ctx.Err()
	}
}

func (c *mqttConnection) close() {
	_ = c.client.Disconnect(&paho.Disconnect{}) // the connection may be gone already
	<-c.client.Done()
}
