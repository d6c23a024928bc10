package payload

import (
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// SetReadings gives an envelope the readings of its message, which are empty if the sender has no type.
// The envelope must already have its arrival time.
func SetReadings(e *sql.Envelope, readings device.Readings) {
	e.Readings, e.Measured = nil, 0
	if len(readings) == 0 {
		return
	}
	e.Readings = readings
	if r, ok := readings.Single(); ok {
		e.Measured = measured(e, r.Time)
	}
}

func measured(e *sql.Envelope, ms int64) windows.Tick {
	if ms == 0 {
		return e.Enqueued
	}
	return windows.Tick(ms) * windows.Millisecond
}

// Object returns the text that a reader of JSON tries to scan first: the message's only reading, or else
// its payload. If that text is not one object, the reader needs a [Decoder] with the same envelope.
func Object(e *sql.Envelope, value []byte) []byte {
	if e.Readings == nil {
		return device.JSONText(value)
	}
	r, _ := device.Readings(e.Readings).Single()
	return r.JSON
}

// Enter makes an envelope describe the event with an index.
func (b *Batch) Enter(i int, e *sql.Envelope) {
	event := &b.Events[i]
	if event.Measured != 0 {
		e.Measured = event.Measured
	}
	if b.Several {
		e.Event, e.Share = i+1, float64(len(event.JSON))/float64(max(b.Size, 1))
	}
}

// splitReadings returns the readings of the current message as its events.
func (d *Decoder) splitReadings() (Batch, *Error) {
	size := 0 // with the shared members in each reading
	for r := range device.Readings(d.Envelope.Readings).All() {
		size += len(r.JSON)
		if r.Error == nil {
			d.out.events = append(d.out.events, Event{JSON: r.JSON, Raw: r.JSON, Measured: measured(d.Envelope, r.Time)})
			continue
		}
		detail, ok := jsontext.Parse(r.Error)
		if !ok {
			return Batch{}, malformed("the stored reading is malformed")
		}
		d.out.events = append(d.out.events, Event{Err: &Error{Detail: detail.Str()}})
	}
	events := d.out.events
	if len(events) == 1 && events[0].Err != nil {
		return Batch{}, events[0].Err
	}
	return Batch{Events: events, Several: len(events) != 1, Size: max(size, len(d.Envelope.Readings))}, nil
}
