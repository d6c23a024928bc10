package edgetest

import "slices"

// PublishAll sends messages with QoS 1, several at a time, and waits for all PUBACKs.
func (d *Device) PublishAll(topic string, bodies []string) {
	d.t.Helper()
	for window := range slices.Chunk(bodies, 100) {
		for _, body := range window {
			_, id := d.nextID()
			d.write(publish|2, text(topic), id, []byte(body))
		}
		for range window {
			d.take("PUBACK", func(m Message) bool { return m.kind == puback })
		}
	}
}
