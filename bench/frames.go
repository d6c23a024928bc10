package bench

import (
	"encoding/binary"

	"github.com/gemello/gemello/internal/rawmqtt"
)

// mqttClient is one client of a broker: what its CONNECT says and where it
// publishes.
type mqttClient struct {
	id, user, password string
	topic              string
	host               string // the hub's host name, for AMQP
	sensors            int    // if above 0, the client publishes to so many topics below topic in turn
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

// publishFrame returns a QoS 1 PUBLISH and the offset of its packet ID. Some load generators call it for
// every message, so it avoids the copies that [rawmqtt.Publish.Encode] makes.
func publishFrame(topic string, payload []byte) (frame []byte, idAt int) {
	size := 2 + len(topic) + 2 + len(payload)
	frame = append(make([]byte, 0, 1+binary.MaxVarintLen32+size), rawmqtt.TypePublish<<4|rawmqtt.QoS1)
	frame = rawmqtt.AppendText(binary.AppendUvarint(frame, uint64(size)), topic)
	return append(append(frame, 0, 0), payload...), len(frame)
}
