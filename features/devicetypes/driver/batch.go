package driver

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/unwrap"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
)

// batchReading turns the events of one message into lines that fit beside the message. It tries these forms:
//
//  1. Each reading has all of its members.
//  2. The members that all readings share are stored once.
//  3. The readings have only the type's fields, in either form, and an error says so.
//  4. There is only an error.
//
// Each attempt reads the events again, because the complete readings can be thirty times as large as a record.
type batchReading struct {
	*Reader
	c *compiled
	s *sql.Scanner
	b *unwrap.Batch

	start, earlierProblems int // the lengths of the readings and of the problems before the batch
}

// batch appends the readings of some events.
func (r *Reader) batch(dst device.Readings, c *compiled, s *sql.Scanner, b *unwrap.Batch) device.Readings {
	if len(b.Events) == 0 {
		return append(dst, device.NoReadings...)
	}

	x := batchReading{r, c, s, b, len(dst), len(r.problems)}
	defer func() { r.lines = slices.Delete(r.lines, 0, len(r.lines)) }() // a pooled reader keeps no values

	dst, ok := x.fit(dst, true)
	if ok {
		return x.checkMissing(dst)
	}

	if dst, ok = x.fit(dst, false); ok {
		return r.fail(dst, TooLarge, "the readings have only the type's fields, because the other members do not fit beside the message; send fewer events in one message")
	}

	r.problems = r.problems[:x.earlierProblems]
	return r.fail(dst[:x.start], TooLarge, "the readings do not fit beside the message; send fewer events in one message")
}

// fit replaces the batch's lines, and reports whether they fit. If whole is false, they have only the fields.
func (x *batchReading) fit(dst device.Readings, whole bool) (device.Readings, bool) {
	dst, ok := x.write(dst[:x.start], whole, nil)
	if ok {
		return dst, true
	}

	var shared device.Shared
	size := 0
	dst, ok = x.write(dst[:x.start], whole, func(to device.Readings, r device.Reading) (device.Readings, bool) {
		shared.Add(r)
		size += len(r.JSON)
		return to, size <= device.MaxExpandedReadings
	})
	if !ok {
		return dst, false
	}

	return x.write(shared.AppendLine(dst[:x.start]), whole, func(to device.Readings, r device.Reading) (device.Readings, bool) {
		return to.AppendReading(shared.Strip(r)), true
	})
}

// write appends a line for each event, and reports whether all lines fit. replace, unless it is nil, appends what
// takes the place of a reading, and reports false to give up.
func (x *batchReading) write(dst device.Readings, whole bool, replace func(device.Readings, device.Reading) (device.Readings, bool)) (device.Readings, bool) {
	x.problems, x.lines = x.problems[:x.earlierProblems], x.lines[:0]
	first := len(dst)

	for i := range x.b.Events {
		var kept bool
		if dst, kept = x.appendEvent(dst, i, whole); !kept {
			continue
		}

		ok := true
		if replace != nil {
			if r, isReading := dst[x.line.from:].Single(); isReading {
				dst, ok = replace(dst[:x.line.from], r)
			}
		}
		if !ok || len(dst)-x.start > x.room() {
			return dst, false
		}

		x.line.to = len(dst)
		x.lines = append(x.lines, x.line)
	}

	if len(dst) > first {
		dst = x.sorted(dst)
	}
	return dst, len(dst)-x.start <= x.room()
}

// appendEvent appends the line of an event, and describes it in Reader.line. It reports false if the event has no line.
func (x *batchReading) appendEvent(dst device.Readings, i int, whole bool) (device.Readings, bool) {
	event, hidden := x.b.Event(i), x.b.Hidden(i)
	x.b.Enter(i, &x.envelope)
	x.line = line{from: len(dst), isPresent: hidden != nil}

	var problems []device.DriverProblem
	if x.line.isPresent {
		problems = slices.Clone(x.problems)
	}

	dst = x.eventOrError(dst, &event, whole)
	if x.line.hasValues && x.b.HasPresent {
		x.line.fields = bytes.Clone(x.fields)
	}

	if x.line.isPresent && !x.isNews(hidden) {
		x.problems = problems
		return dst[:x.line.from], false
	}
	return dst, true
}

func (x *batchReading) eventOrError(dst device.Readings, event *payload.Event, whole bool) device.Readings {
	var err error = event.Err
	if event.Err == nil {
		if dst, err = x.event(dst, x.c, x.s, event.JSON, whole); err == nil {
			return dst
		}
	}

	x.note(Unreadable, "", func() string { return err.Error() + "; the event is " + preview(event.Raw) })
	return x.appendError(dst, err.Error())
}

// isNews reports whether the outer members, which were read last, deserve a reading beside their elements.
func (x *batchReading) isNews(hidden []int) bool {
	// An outer member may only be a factor, for example.
	isUnfit := func(field int) bool { return bytes.Contains(x.unfit, bytes.TrimSuffix(x.t.keys[field], []byte(":"))) }
	hasValue := func(field int) bool { return x.valueIn(&x.line, field) != nil }
	if !slices.ContainsFunc(hidden, hasValue) {
		return slices.ContainsFunc(hidden, isUnfit)
	}
	if !x.c.hasTime || x.line.time == 0 {
		return true
	}

	// Many logs end with the present reading, which must not count twice.
	for _, logged := range slices.Backward(x.lines) {
		if logged.time == x.line.time {
			differs := func(field int) bool { return !bytes.Equal(x.valueIn(&logged, field), x.valueIn(&x.line, field)) }
			return slices.ContainsFunc(hidden, differs)
		}
	}
	return true
}

// valueIn returns the JSON of a field in a line, or nil.
func (x *batchReading) valueIn(l *line, field int) []byte {
	for rest := l.fields; len(rest) > 0; {
		start := jsonscan.StringEnd(rest, 0) + len(":")
		end := jsonscan.Value(rest, start, 0)
		if bytes.Equal(rest[:start], x.t.keys[field]) {
			return rest[start:end]
		}
		rest = rest[end+len(","):]
	}
	return nil
}

// checkMissing adds an error if the message has neither a field nor what the driver unwraps.
func (x *batchReading) checkMissing(dst device.Readings) device.Readings {
	hasValues := slices.ContainsFunc(x.lines, func(l line) bool { return l.hasValues })
	if x.b.Missing == "" || len(x.problems) > 0 || hasValues {
		return dst
	}

	reason := "found no field and no " + x.b.Missing + "; if such messages are normal, give the driver a 'when' that excludes them"
	x.note(Unreadable, "", func() string { return "found no field and no " + x.b.Missing + " in " + preview(x.b.Event(0).JSON) })
	return x.appendError(dst, reason)
}

// fail notes a problem of the whole message, and stores it.
func (r *Reader) fail(dst device.Readings, kind device.ProblemKind, reason string) device.Readings {
	r.note(kind, "", func() string { return reason })
	return r.appendError(dst, reason)
}
