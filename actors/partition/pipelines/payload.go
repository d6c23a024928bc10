package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// A record is one event, or several: an array of objects, an object a line, or lines of CSV.
// Package payload divides it. A late record or dead letter of a whole record has the bytes that
// were sent. That of one among several events has only the event's part of the payload, or a
// record could be repeated 10,000 times.
//
// The events of a record have its offset, arrival and key and are taken in the
// order of its text, each by all pipelines before the next. No checkpoint has a
// position between them, so a record counts as a whole. A rebuild can only
// begin with a whole record: a rewind mark made by its fifth event has the clocks
// from before the first.

// readJSON gives the events of a record to the pipelines that read JSON. One plain object, the usual
// payload, needs no decoder.
func (c *Core) readJSON(r *partition.Record) error {
	if c.scan(payload.Object(&c.envelope, r.Value)) == nil {
		return c.apply(r)
	}
	if c.only != nil {
		return c.decode(r, &c.only.Format)
	}
	c.decoder.Reset(r.Value)
	c.decoder.Envelope = &c.envelope
	err := c.decode(r, &payload.Format{})
	c.decoder.Reset(nil)
	return err
}

// decode gives the events of the decoder's record to the pipelines of a format.
func (c *Core) decode(r *partition.Record, f *payload.Format) error {
	batch, fault := c.decoder.Decode(f)
	return c.readBatch(r, batch, fault)
}

// readBatch gives the pipelines what the decoder has made of a record.
func (c *Core) readBatch(r *partition.Record, batch payload.Batch, fault *payload.Error) error {
	if fault != nil {
		return c.unreadable(r, fault)
	}
	for i := range batch.Remarks {
		c.noteConverted(r, &batch.Remarks[i])
	}
	if batch.Members != nil {
		c.show(batch.Members)
		return c.apply(r)
	}
	if len(batch.Events) == 0 {
		return c.pass(r)
	}
	one := &c.event
	for i := range batch.Events {
		event := &batch.Events[i]
		if *one = *r; batch.Several {
			one.Value, one.Event = event.Raw, i+1
		}
		batch.Enter(i, &c.envelope)
		c.series.text = event.JSON
		var err error
		if event.Err != nil {
			err = c.unreadable(one, event.Err)
		} else {
			err = c.readEvent(one, event.JSON)
		}
		if err != nil {
			return err
		}
	}
	*one, c.series.text, c.series.event.JSON = partition.Record{}, nil, nil
	c.summarize(r)
	return nil
}

// readEvent gives a record or event with this JSON text to the pipelines.
func (c *Core) readEvent(r *partition.Record, text []byte) error {
	if err := c.scan(text); err != nil {
		return c.unreadable(r, &payload.Error{Detail: err.Error(), TooLarge: len(text) > jsontext.MaxPayload})
	}
	return c.apply(r)
}

// unreadable sends a record or event that can't be read to the dead letters.
func (c *Core) unreadable(r *partition.Record, fault *payload.Error) error {
	f := partition.Refusal{Reason: partition.ReasonMalformed, Detail: fault.Detail}
	if fault.TooLarge || len(r.Value) > jsontext.MaxPayload {
		f.Reason = partition.ReasonTooLarge
	}
	c.countRefused(r, f.Reason, f.Detail)
	switch {
	case c.reportedElsewhere(r.Offset):
		return c.pass(r)
	case c.only == nil:
	case c.only.sparkplug && c.badSparkplug && r.Event == 0:
		return c.pass(r) // one dead letter stands for all pipelines that read Sparkplug
	case !fault.Compression:
		f.Pipeline, c.badSparkplug = c.only.name, c.badSparkplug || c.only.sparkplug
	case c.badCompression:
		return c.pass(r) // one dead letter stands for all formats
	default:
		c.badCompression = true
	}
	c.deadLetter(&c.letters, &c.unread.of(r).letters, r, f)
	return c.pass(r)
}

// scan reads the payload of a record or event. Pipelines that share are too many to tell each.
func (c *Core) scan(text []byte) error {
	if len(c.sharing.shared) == 0 {
		return c.scanner.Scan(text, &c.envelope)
	}
	c.resetAlone()
	return c.scanner.Read(text, &c.envelope)
}

// show is scan for an event whose decoder has taken the values that the pipelines read.
func (c *Core) show(members []windows.Value) {
	if len(c.sharing.shared) == 0 {
		c.scanner.Show(members, &c.envelope)
		return
	}
	c.resetAlone()
	c.scanner.ReadMembers(members, &c.envelope)
}

func (c *Core) resetAlone() {
	for _, p := range c.sharing.alone {
		p.env.Reset(&c.envelope)
		for i := range p.others {
			p.others[i].env.Reset(&c.envelope)
		}
	}
}

// apply gives the event that was scanned last to the pipelines.
func (c *Core) apply(r *partition.Record) error {
	c.other = c.scanner.NamesOther(&c.envelope)
	c.inspects = (c.series.hasTopic || r.Event > 0) && c.watchEvent(r)
	if s := &c.sharing; len(s.shared) > 0 {
		copy(s.visits, s.at)
		for _, sh := range s.shared {
			if c.concerns(sh.lead.format) {
				sh.admit(r)
			}
		}
		return c.toAll(r, (*pipeline).apply)
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) && c.concerns(p.format) {
			if err := p.apply(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// pass lets a record or event count for the clocks alone.
func (c *Core) pass(r *partition.Record) error {
	if s := &c.sharing; len(s.shared) > 0 {
		copy(s.visits, s.at)
		for _, sh := range s.shared {
			if c.concerns(sh.lead.format) {
				sh.pass(r)
			}
		}
		return c.toAll(r, (*pipeline).pass)
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) && c.concerns(p.format) {
			if err := p.pass(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// begun returns the clocks before the record that an event belongs to.
func (p *pipeline) begun(r *partition.Record) *windows.Clocks {
	if r.Event <= 1 {
		p.readClocks(&p.before)
	}
	return &p.before
}
