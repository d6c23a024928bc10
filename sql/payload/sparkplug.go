package payload

import (
	"errors"
	"fmt"

	"github.com/gemello/gemello/sql/payload/sparkplug"
	"github.com/gemello/gemello/sql/pipeline"
)

// sparkplugDecoder converts the metrics of Sparkplug B to JSON.
type sparkplugDecoder struct {
	events   sparkplug.Events
	inflater inflater // for the body of a payload that wraps another one
}

// Unnamed returns how many metrics of Sparkplug the decoder has read in all whose alias was unknown.
func (d *Decoder) Unnamed() int { return d.sparkplug.events.Unnamed }

// convertSparkplug adds an event for each metric. A message on a topic outside of Sparkplug has no events,
// because gateways often publish other things too.
func (d *Decoder) convertSparkplug(data []byte) *Error {
	name, ok := d.mqttTopic()
	if !ok {
		return malformed("the message has no property %q, which the format sparkplug needs for the MQTT topic, such as spBv1.0/GROUP/NDATA/NODE", sparkplug.TopicProperty)
	}
	topic, err := sparkplug.ParseTopic(name)
	if errors.Is(err, sparkplug.ErrOtherTopic) {
		return nil
	} else if err != nil {
		return &Error{Detail: err.Error()}
	}
	var birth *sparkplug.Birth
	if d.Births != nil && !topic.IsBirth() && !topic.IsState() {
		birth = d.Births(topic.Scope(string(d.Envelope.Key)))
	}
	data, fault := d.unwrapSparkplug(data)
	if fault != nil {
		return fault
	}
	out := &d.out
	err = d.sparkplug.events.Convert(out.text, out.maxSize, &topic, data, birth, func(text, raw []byte) bool {
		out.text = text
		fault = out.add(raw, nil)
		return fault == nil
	})
	if err != nil {
		tooLarge := errors.Is(err, sparkplug.ErrTooLarge)
		if tooLarge {
			err = fmt.Errorf("the metrics of the payload exceed the limit of %d bytes when they are converted to JSON; send them in several messages", out.maxSize)
		}
		return &Error{Detail: err.Error(), TooLarge: tooLarge}
	}
	return fault
}

// mqttTopic returns the topic that the sender has used, even if an enrichment has the property's name.
func (d *Decoder) mqttTopic() (string, bool) {
	switch e := d.Envelope; {
	case e == nil || e.Property == nil:
		return "", false
	case e.SentProperty != nil:
		return e.SentProperty(sparkplug.TopicProperty)
	default:
		return e.Property(sparkplug.TopicProperty)
	}
}

// unwrapSparkplug returns the inner payload of a compressed one, and any other payload as it is.
func (d *Decoder) unwrapSparkplug(data []byte) ([]byte, *Error) {
	body, ok := sparkplug.Compressed(data)
	if !ok {
		return data, nil
	}
	z := &d.sparkplug.inflater
	z.compression, z.out = compressionOf(body), z.out[:0]
	z.in.Reset(body)
	err := z.inflate(MaxDecompressed)
	z.in.Reset(nil)
	if d.inflater.total += len(z.out); err != nil {
		return nil, &Error{TooLarge: errors.Is(err, errLimit), Detail: fmt.Sprintf("cannot decompress the %s body of the Sparkplug payload: %v", z.compression, err)}
	}
	return z.out, checkExpansion(&Format{kind: pipeline.Sparkplug}, z.out, z.compression, len(d.value))
}

// ReadBirth returns what the current payload defines as a Sparkplug birth. It returns nil if the payload
// cannot be read.
func (d *Decoder) ReadBirth() *sparkplug.Birth {
	f := Format{kind: pipeline.Sparkplug}
	data, compression, fault := d.inflater.decompress(&f, d.value, MaxDecompressed)
	if fault != nil || len(data) > MaxDecompressed || compression != "" && checkExpansion(&f, data, compression, len(d.value)) != nil {
		return nil
	}
	if data, fault = d.unwrapSparkplug(data); fault != nil {
		return nil
	}
	return sparkplug.ReadBirth(data)
}
