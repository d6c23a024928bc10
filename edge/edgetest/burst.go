package edgetest

import (
	"slices"

	"github.com/gemello/gemello/internal/rawmqtt"
)

// PublishAll sends messages with QoS 1, several at a time, and waits for all PUBACKs.
func (d *Device) PublishAll(topic string, bodies []string) {
	d.T.Helper()
	for window := range slices.Chunk(bodies, 100) {
		for i, body := range window {
			d.Send(rawmqtt.Publish{Flags: rawmqtt.QoS1, ID: uint16(i + 1), Topic: topic, Body: body}.Encode(d.Level))
		}
		for range window {
			d.Expect(rawmqtt.TypePuback)
		}
	}
}
