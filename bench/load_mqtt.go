package bench

import (
	"encoding/binary"
	"fmt"
	"io"
)

// mqttWire sends MQTT 3.1.1 with QoS 1.
type mqttWire struct{}

func (mqttWire) listener() string { return "mqtts" }

func (mqttWire) signIn(c *loadConn, d mqttClient, listen bool) error {
	var filters []string
	if listen {
		filters = []string{"devices/%s/messages/devicebound/#"}
	}
	return subscribeIdle(c.Conn, &d, filters)
}

func (mqttWire) messages(payloads [][]byte) func(mqttClient) func([]byte, uint32) []byte {
	payloads = payloads[:min(len(payloads), loadVariants)]
	return func(d mqttClient) func([]byte, uint32) []byte {
		packets := make([][]byte, len(payloads))
		for i, payload := range payloads {
			packets[i], _ = publishFrame(d.topic, payload)
		}
		return func(b []byte, n uint32) []byte {
			i := d.variant(n, len(packets))
			b = append(b, packets[i]...)
			binary.BigEndian.PutUint16(b[len(b)-len(payloads[i])-2:], uint16(n%(1<<16-1))+1)
			return b
		}
	}
}

func (mqttWire) acked(c *loadConn) (int, error) {
	var b [4]byte
	if _, err := io.ReadFull(c.r, b[:]); err != nil {
		return 0, err
	}
	if b[0] != 0x40 || b[1] != 2 {
		return 0, fmt.Errorf("the node sent the packet % x instead of an acknowledgement", b)
	}
	return 1, nil
}
