package bench

import "github.com/gemello/gemello/internal/rawmqtt"

// mqttClient is one client of a broker: what its CONNECT says and where it
// publishes.
type mqttClient struct {
	id, user, password string
	topic              string
	host               string // the hub's host name, for AMQP
}

// keepAlive is what clients announce, in seconds; runs are shorter, so that no
// pings disturb them.
const keepAlive = 1177

// appendConnect appends an MQTT 3.1.1 CONNECT with a clean session.
func appendConnect(b []byte, c *mqttClient) []byte {
	hello := rawmqtt.Connect{ClientID: c.id, KeepAlive: keepAlive}
	if c.user != "" {
		hello.User, hello.Password, hello.Flags = c.user, c.password, rawmqtt.HasPassword
	}
	return append(b, hello.Encode()...)
}

// appendSubscribe appends a SUBSCRIBE with packet id 1 to one filter with QoS 0.
func appendSubscribe(b []byte, filter string) []byte {
	return append(b, rawmqtt.Subscribe(rawmqtt.V311, 1, 0, filter)...)
}

// publishFrame returns a QoS 1 PUBLISH and where its packet id stands.
func publishFrame(topic string, payload []byte) (frame []byte, idAt int) {
	frame = rawmqtt.Publish{Flags: rawmqtt.QoS1, Topic: topic, Body: string(payload)}.Encode(rawmqtt.V311)
	return frame, len(frame) - len(payload) - 2
}
