package driver

import (
	"bytes"
	"fmt"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// maxRecord is how many bytes a message, its properties and its readings may have together. The rest of
// the log's limit of a million bytes is for the record's key, its other headers and an error.
const maxRecord = 990_000

// Message is a message of a device.
type Message struct {
	Sender device.Ref
	Bag    device.Bag
	Body   []byte
	// Arrival is the node's time, which stands in for the timestamp that the log will give the message.
	Arrival windows.Tick
	// Twin has the values of the sender's twin at [Type.TwinPaths].
	Twin []windows.Value
	// Imported exempts the message from the driver's max_age.
	Imported bool
}

// Unread is the index of the driver for a message that no driver's condition selects.
const Unread = -1

// Reader applies a type to messages. It reuses its buffers, and is not safe for concurrent use.
type Reader struct {
	t        *Type
	typeName []byte
	when     *sql.Scanner
	scanners []*sql.Scanner // by driver; nil if the driver has no expressions
	decoder  payload.Decoder
	members  jsontext.MemberReader

	// shape has the members of the last event that the driver shapeOf has read.
	shape   []seenMember
	shapeOf *compiled

	// The current message.
	message  *Message
	envelope sql.Envelope
	problems []device.DriverProblem
	clock    windows.Tick   // see Clock
	uplink   *unwrap.Uplink // nil unless the driver reads the frame of an uplink
	lines    []line

	// The current event.
	line    line
	found   []found // by source
	object  []byte  // the reading so far
	fields  []byte  // the end of object, which has the fields
	scanned []byte  // see withTopic
	unfit   []byte  // the names so far, each followed by a comma, after an opening bracket
	name    []byte  // of a member, in lower case
}

// NewReader returns a reader for a type.
func NewReader(t *Type) *Reader {
	r := &Reader{t: t, typeName: []byte(t.Name), when: sql.NewScanner(t.conditions.queries()...), found: make([]found, len(t.Fields)+1)}
	for _, c := range t.drivers {
		var s *sql.Scanner
		if len(c.list) > 0 {
			s = sql.NewScanner(c.queries()...)
		}
		r.scanners = append(r.scanners, s)
	}
	e := &r.envelope
	e.Property = func(name string) (string, bool) { return r.message.Bag.Property(name) }
	e.Properties = func(yield func(name, value string) bool) { r.message.Bag.EachApplicationProperty(yield) }
	e.System = func(header string) string { return logrecord.SystemProperty(header, "", r.message.Bag) }
	r.decoder.Envelope = e
	return r
}

// Read appends the readings of a message to dst. It also returns the index of the driver, and the
// problems, which are valid until the next call. functions runs a driver's JavaScript decoder.
func (r *Reader) Read(dst device.Readings, m *Message, functions sql.Functions) (_ device.Readings, driver int, _ []device.DriverProblem) {
	e := &r.envelope
	r.message, r.problems, r.decoder.Functions = m, r.problems[:0], functions
	e.DeviceID, e.ModuleID, e.Enqueued, e.Processed, e.Event, e.Share = m.Sender.Device, m.Sender.Module, m.Arrival, m.Arrival, 0, 0
	e.MessageID, e.CorrelationID = m.Bag.IDs()
	r.clock = 0
	r.decoder.Reset(m.Body)
	if r.t.takesFrames {
		batch, _ := r.decoder.Decode(&payload.Format{})
		r.uplink = unwrap.ParseUplink(m.Body, batch.Events)
	}
	driver = r.choose()
	if driver != Unread && r.uplink != nil && r.t.drivers[driver].getsWhole(r.uplink) {
		r.uplink = nil
	}
	dst = r.read(dst, driver)
	r.decoder.Reset(nil)
	r.message, r.decoder.Functions, r.uplink = nil, nil, nil
	return dst, driver, r.problems
}

// room returns how many bytes the readings of the current message may have.
func (r *Reader) room() int { return maxRecord - len(r.message.Body) - len(r.message.Bag) }

// choose returns the index of the first driver whose condition holds.
func (r *Reader) choose() int {
	x := &r.t.conditions
	if len(x.list) == 0 {
		return 0
	}
	r.envelope.Twin = r.message.Twin[x.from:x.to]
	if !r.t.whenPayload || r.when.Scan(r.withProperties(r.firstEvent()), &r.envelope) != nil {
		_ = r.when.Scan(r.withProperties(nil), &r.envelope) // only huge properties fail, and are then NULL
	}
	for i, condition := range x.list {
		env := r.when.Env(i)
		if holds, _ := condition.Truth(env); len(env.Errors) > 0 {
			r.note(Failed, "", func() string { return fmt.Sprintf("the condition of driver %d: %v", i+1, &env.Errors[0]) })
		} else if holds {
			return i
		}
	}
	if len(x.list) < len(r.t.drivers) {
		return len(x.list)
	}
	return Unread
}

// firstEvent returns the first event of the current message as JSON, or nil.
func (r *Reader) firstEvent() []byte {
	if r.uplink != nil && r.uplink.JSON != nil {
		return r.uplink.JSON
	}
	batch, _ := r.decoder.Decode(&payload.Format{})
	if len(batch.Events) == 0 {
		return nil
	}
	return batch.Events[0].JSON
}

// withProperties returns an object with the message's properties, if a condition could read them, and with
// the members of an event. Of two members with the same name, a scanner takes the last.
func (r *Reader) withProperties(event []byte) []byte {
	if event != nil && r.message.Bag == "" {
		return event
	}
	r.object = append(r.object[:0], '{')
	if r.t.whenPayload {
		r.message.Bag.EachApplicationProperty(func(name, value string) bool {
			r.object = append(jsontext.AppendString(append(jsontext.AppendString(r.object, []byte(name)), ':'), []byte(value)), ',')
			return true
		})
	}
	if members, ok := bytes.CutPrefix(bytes.TrimSpace(event), []byte("{")); ok && !bytes.HasPrefix(bytes.TrimSpace(members), []byte("}")) {
		r.object = append(r.object, members...)
		return r.object
	}
	return append(bytes.TrimSuffix(r.object, []byte(",")), '}')
}

func (r *Reader) read(dst device.Readings, driver int) device.Readings {
	body := r.message.Body
	if r.uplink != nil && r.uplink.Fault == "" {
		if body = r.uplink.Frame; len(body) == 0 {
			return append(dst, device.NoReadings...)
		}
	}
	if driver == Unread {
		return r.readWithoutDriver(dst, body)
	}

	c := r.t.drivers[driver]
	r.envelope.Twin = r.message.Twin[c.from:c.to]
	if c.format.IsJSON() && c.Each == "" && c.Pairs == nil { // one plain object, the usual payload, needs no decoder
		r.line.isPresent = false
		if out, err := r.event(dst, c, r.scanners[driver], device.JSONText(body), true); err == nil && len(out)-len(dst) <= r.room() {
			return out
		} else if err == nil {
			r.problems = r.problems[:0] // they are found again
		}
	}

	batch, fault := r.decode(c)
	if fault == nil {
		return r.batch(dst, c, r.scanners[driver], &batch)
	}

	reason := fmt.Sprintf("driver %d cannot read the message: %s", driver+1, fault.Detail)
	r.note(Unreadable, "", func() string { return reason + "; the message is " + preview(body) })
	return r.appendError(dst, reason)
}

// readWithoutDriver keeps the members of a JSON message that are not fields. Conditions often leave out status
// messages on purpose, so the message is a failure only if it loses a value, or if a condition has failed.
func (r *Reader) readWithoutDriver(dst device.Readings, body []byte) device.Readings {
	const reason = "no driver's condition holds"
	isFailure := len(r.problems) > 0
	r.note(NoDriver, "", func() string { return reason + "; the message is " + preview(body) })

	batch, fault := r.decoder.Decode(&payload.Format{})
	if fault != nil || len(batch.Events) == 0 {
		return r.appendError(dst, reason)
	}

	for i := range batch.Events {
		err := r.members.Read(batch.Events[i].JSON, func(name, _, _ []byte) {
			isFailure = isFailure || r.t.plain.members[string(r.lower(name))] != nil
		})
		if err != nil {
			return r.appendError(dst, reason)
		}
	}

	dst = r.batch(dst, r.t.plain, nil, &unwrap.Batch{Batch: batch})
	if isFailure {
		return r.appendError(dst, reason+", so the message's fields have no values; add a driver for such messages")
	}
	return dst
}

func (r *Reader) appendError(dst device.Readings, reason string) device.Readings {
	return append(jsontext.AppendString(dst, []byte(device.TypeErrorPrefix+r.t.Name+": "+clip(reason))), '\n')
}

// preview returns the beginning of a payload as quoted text, or in hexadecimal.
func preview(b []byte) string {
	const most = 80
	if len(b) == 0 || payload.IsText(b) {
		return fmt.Sprintf("%.*q", most, bytes.TrimSpace(b))
	}
	return fmt.Sprintf("0x%.*x", most/2, b)
}
