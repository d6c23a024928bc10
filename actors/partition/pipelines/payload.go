package pipelines

import (
	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/sql"
)

// A record is one event, or several: an array of objects, or an object a line.
//
// The events of a record have its offset, arrival and key and are taken in the
// order of its text, each by all pipelines before the next. Nothing is committed
// between them, so a record counts as a whole or not at all. A rebuild can only
// begin with a whole record: a rewind mark made by its fifth event has the clocks
// from before the first.
//
// The first release read one object a record and refused what lies around it, too.
// Records that it has applied are refused again when they are replayed, or the
// clocks would not be those of the checkpoint: SplitFrom is where its part ends.

// SplitFrom returns the first offset whose record may hold several events.
func (c *Core) SplitFrom() int64 { return c.o.SplitFrom }

// read gives the events of a record to the pipelines.
func (c *Core) read(r *partition.Record) error {
	if r.Offset < c.o.SplitFrom {
		if err := c.scan(r.Value); err != nil {
			return c.unreadable(r, err)
		}
		return c.apply(r)
	}
	text := device.JSONText(r.Value)
	err := c.scan(text)
	if err == nil {
		return c.apply(r)
	}
	if len(text) > sql.MaxPayload {
		return c.unreadable(r, err)
	}
	events, several, fault := c.scanner.Events(text)
	if fault != nil {
		return c.unreadable(r, fault)
	}
	if !several {
		return c.unreadable(r, err)
	}
	if len(events) == 0 {
		return c.pass(r)
	}
	one := &c.event
	for i, event := range events {
		*one = *r
		one.Value, one.Event = event, i+1
		c.envelope.Share = float64(len(event)) / float64(len(text))
		if err = c.scan(event); err != nil {
			err = c.unreadable(one, err)
		} else {
			err = c.apply(one)
		}
		if err != nil {
			return err
		}
	}
	*one = partition.Record{}
	c.summarize(r)
	return nil
}

// unreadable sends a record or event that is none to the dead letters.
func (c *Core) unreadable(r *partition.Record, err error) error {
	reason := partition.ReasonMalformed
	if len(r.Value) > sql.MaxPayload {
		reason = partition.ReasonTooLarge
	}
	c.refuse(r, reason, err.Error())
	return c.pass(r)
}

// scan reads the payload of a record or event. Pipelines that share are too many to tell each.
func (c *Core) scan(text []byte) error {
	if len(c.sharing.shared) == 0 {
		return c.scanner.Scan(text, &c.envelope)
	}
	for _, p := range c.sharing.alone {
		p.env.Reset(&c.envelope)
	}
	return c.scanner.Read(text, &c.envelope)
}

// apply gives the event that was scanned last to the pipelines.
func (c *Core) apply(r *partition.Record) error {
	c.other = c.scanner.NamesOther(&c.envelope)
	if s := &c.sharing; len(s.shared) > 0 {
		copy(s.visits, s.at)
		for _, sh := range s.shared {
			sh.admit(r)
		}
		return c.toAll(r, (*pipeline).apply)
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) {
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
			sh.pass(r)
		}
		return c.toAll(r, (*pipeline).pass)
	}
	for _, p := range c.pipes {
		if p.reads(r.Offset) {
			if err := p.pass(r); err != nil {
				return err
			}
		}
	}
	return nil
}

// begun returns the clocks before the record that an event belongs to.
func (p *pipeline) begun(r *partition.Record) windows.Clocks {
	if r.Event <= 1 {
		p.before = p.clocks()
	}
	return p.before
}
