package driver

import (
	"cmp"

	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

// chooseInput decides once whether the driver with an index gets the frames of uplinks.
func (t *Type) chooseInput(i int, c *compiled) {
	c.takesFrames = c.Envelope == definition.LoRaWAN
	if c.Envelope == "" && c.Decoder != "" {
		parses, sure := unwrap.ParsesJSON(string(c.Decoder))
		c.takesFrames, c.mayUnwrap = !parses, !sure || unwrap.ParsesProtobuf(string(c.Decoder))
		if !sure {
			const text = "it is unclear whether the decoder expects a LoRaWAN uplink's frame or the whole message; set 'envelope' to lorawan for the frame, or to none"
			t.Warnings = append(t.Warnings, definition.Invalid(definition.InDriver(i, "decoder"), text).Error())
		}
	}
	t.takesFrames = t.takesFrames || c.takesFrames
}

// addUnwrapping prepares what each and pairs do.
func (t *Type) addUnwrapping(c *compiled) {
	c.namesByTopic = c.Pairs != nil && c.Pairs.Name == definition.TopicName
	if c.Each != "" {
		c.present = &unwrap.Present{Pairs: c.Pairs}
		for _, from := range c.sources[:len(t.Fields)] {
			c.present.Reads = append(c.present.Reads, from.reads)
		}
	}
}

// getsWhole reports whether a driver gets the whole of a message that is an uplink, or resembles an uplink.
func (c *compiled) getsWhole(u *unwrap.Uplink) bool {
	return !c.takesFrames || (c.mayUnwrap && u.JSON == nil)
}

// decode returns the events that a driver finds in the current message.
func (r *Reader) decode(c *compiled) (b unwrap.Batch, fault *payload.Error) {
	switch u := r.uplink; {
	case u == nil && c.Envelope == definition.LoRaWAN:
		fault = &payload.Error{Detail: "it is no JSON uplink of The Things Stack or ChirpStack; for bare frames, remove 'envelope'"}
	case u == nil:
		b.Batch, fault = r.decoder.Decode(&c.format)
	case u.Fault != "":
		fault = &payload.Error{Detail: u.Fault}
	default:
		received := &sql.Envelope{Enqueued: cmp.Or(u.Time, r.message.Arrival), Properties: func(yield func(name, value string) bool) { yield("fPort", u.Port) }}
		// A frame may begin like compressed data by chance.
		decoder := payload.Decoder{Uncompressed: true, Envelope: received, Functions: r.decoder.Functions}
		decoder.Reset(u.Frame)
		b.Batch, fault = decoder.Decode(&c.format)
	}
	if fault == nil && c.Each != "" {
		fault = b.Each(c.Each, c.present)
	}
	if fault == nil && c.Pairs != nil {
		topic := ""
		if c.namesByTopic {
			topic = r.topic()
		}
		fault = b.Join(c.Driver, c.reads, r.message.Arrival, topic)
	}
	return b, fault
}
