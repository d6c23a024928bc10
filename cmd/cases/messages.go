package cases

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

// item is an entry of a list of records, as the message that a device would send.
type item struct {
	value      []byte
	file       string            // that has the value instead
	binary     bool              // the entry has one of the tags !!binary, !hex, !file and !message
	properties map[string]string // of a !message, like the following
	device     string
	arrival    windows.Tick
}

// messages returns the payloads that a pipeline with these settings gets from an input.
//
// Each entry of a list is one message. A file or a text is divided into one message for each event,
// so that each event has its own arrival time, key and line number. For a pipeline that reads JSON,
// the events of CSV, CBOR and Avro are converted to JSON.
//
// With keepBroken, content that can't be divided is one message for the query to refuse.
func (c *Content) messages(p pipeline.Payload, keepBroken bool) (records, error) {
	if p.Format != pipeline.JSON && (c.Format != "" && string(c.Format) != string(p.Format) || c.Delimiter != 0 && string(c.Delimiter) != p.Delimiter) {
		return records{}, fmt.Errorf("the input's format or delimiter differs from that of the pipeline (%s); remove the keys 'format' and 'delimiter' from the input", p)
	}
	if c.items != nil && (c.raw || p.Format != pipeline.JSON || slices.ContainsFunc(c.items, func(it item) bool { return it.binary })) {
		return c.listed()
	}
	format := p.Format
	if format == pipeline.JSON && (c.format() == CBOR || c.format() == Avro) {
		format = pipeline.Format(c.format())
	}
	if c.File == "" && format.Binary() && len(c.Text) > 0 {
		return records{}, fmt.Errorf("the format %s cannot be written as text; name a file, or list the messages with !hex or !!binary", format)
	}
	c.numbered = c.File != "" && format.Binary()
	data := c.Text
	var err error
	if c.File != "" {
		if data, err = readBytes(c.File); err != nil {
			return records{}, err
		}
	}
	all, err := c.divide(data, format, p, keepBroken)
	if fault, ok := errors.AsType[*payload.Error](err); ok {
		if keepBroken {
			return records{[][]byte{data}, []int{1}}, nil
		}
		if c.File == "" {
			return records{}, fmt.Errorf("%s: %w", c.place(1), fault)
		}
		return records{}, fmt.Errorf("%s: %w", c.File, fault)
	}
	return all, err
}

func (c *Content) listed() (all records, err error) {
	for i, it := range c.items {
		if it.file != "" {
			if it.value, err = readBytes(it.file); err != nil {
				return records{}, err
			}
		}
		all.add(it.value, i+1)
	}
	return all, nil
}

// divide makes messages for a pipeline with the settings p of content in a format.
func (c *Content) divide(data []byte, format pipeline.Format, p pipeline.Payload, keepBroken bool) (all records, err error) {
	convert := p.Format != format
	p.Format = format
	f := payload.NewFormat(p)
	if c.File != "" {
		var fault *payload.Error
		if data, _, fault = f.Decompress(data, maxFile); fault != nil {
			return records{}, fault
		}
		if !format.Binary() {
			if data, err = decodeText(c.File, data); err != nil {
				return records{}, err
			}
		}
	}
	if format == pipeline.JSON {
		return c.parse(data, keepBroken)
	}
	messages, fault := f.Split(data)
	if fault != nil {
		return records{}, fault
	}
	var decoder payload.Decoder
	for _, m := range messages {
		if convert {
			decoder.Reset(m.Value)
			if batch, _ := decoder.Decode(&f); len(batch.Events) == 1 && batch.Events[0].Err == nil {
				m.Value = slices.Clone(batch.Events[0].JSON) // the query refuses any other message
			}
		}
		all.add(m.Value, m.Number)
	}
	return all, nil
}
