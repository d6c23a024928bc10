package sparkplug

import (
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"github.com/gemello/gemello/sql/jsontext"
)

// Events converts messages to events, one message at a time. The zero value is ready for use.
type Events struct {
	// Unnamed counts the metrics so far that had neither a name nor a known alias.
	Unnamed int

	prefix []byte // the members that all events of the message have
}

// Sink receives each event of a message. text is the buffer with the event's JSON appended, and raw is
// the event's part of the payload. The sink returns false to end the conversion.
type Sink func(text, raw []byte) bool

// Convert appends the events of a message to a buffer. A message without metrics, such as a DDEATH, is one
// event without a name. birth is the newest birth of the message's scope, or nil. The error is
// [ErrTooLarge] if the buffer would exceed limit bytes. After an error, all events must be discarded.
func (e *Events) Convert(dst []byte, limit int, t *Topic, payload []byte, birth *Birth, sink Sink) error {
	w := writer{out: dst, limit: limit, birth: birth}
	e.prefix = t.appendMembers(e.prefix[:0])
	if t.IsState() {
		return e.convertState(&w, payload, sink)
	}
	h := w.header(payload)
	e.prefix = appendOptional(append(e.prefix, `,"seq":`...), h.seq, h.hasSeq)
	if h.metrics == 0 && w.err == nil {
		e.event(&w, &metric{timestamp: h.timestamp, hasTimestamp: h.hasTimestamp}, nowhere)
		sink(w.out, payload)
		return nil
	}
	number := 1
	for m, raw := range w.metrics(payloadSchema(), payload) {
		if !m.hasTimestamp {
			m.timestamp, m.hasTimestamp = h.timestamp, h.hasTimestamp
		}
		place := birth.complete(&m, topLevel)
		if len(m.name) == 0 && m.hasAlias {
			e.Unnamed++
		}
		if e.event(&w, &m, place); w.err != nil || !sink(w.out, raw) {
			break
		}
		number++
	}
	switch {
	case w.err == nil, errors.Is(w.err, ErrTooLarge):
		return w.err
	case h.metrics == 0:
		return fmt.Errorf("the payload is not valid Sparkplug B: %w", w.err)
	}
	return fmt.Errorf("the payload is not valid Sparkplug B (after %d valid metrics): %w", number-1, w.err)
}

// label returns the name of a metric or, if that is unknown, the number of its alias.
func (m *metric) label() []byte {
	if len(m.name) == 0 && m.hasAlias {
		return strconv.AppendUint(nil, m.alias, 10)
	}
	return m.name
}

func (e *Events) event(w *writer, m *metric, place int32) {
	w.out = append(append(w.out, e.prefix...), `,"name":`...)
	if name := m.label(); len(name) > 0 {
		w.out = jsontext.AppendString(w.out, name)
	} else {
		w.text("null")
	}
	w.out = appendOptional(append(w.out, `,"alias":`...), m.alias, m.hasAlias)
	w.out = m.dataType.appendJSON(append(w.out, `,"dataType":`...))
	w.text(`,"value":`)
	w.value(m.dataType, m.value, place, 0)
	if w.text(`,"timestamp":`); m.hasTimestamp {
		w.out = appendTime(w.out, m.timestamp)
	} else {
		w.text("null")
	}
	w.out = strconv.AppendBool(append(w.out, `,"isHistorical":`...), m.historical)
	w.out = strconv.AppendBool(append(w.out, `,"isTransient":`...), m.transient)
	if m.value.kind == templateValue {
		w.aboutTemplate(m.value.bytes)
	}
	if len(m.properties) > 0 {
		w.text(`,"properties":`)
		w.propertySet(m.properties, 1)
	}
	if len(m.metadata) > 0 {
		w.text(`,"metadata":`)
		w.metadata(m.metadata)
	}
	if w.text("}"); len(w.out) > w.limit && w.err == nil {
		w.err = ErrTooLarge
	}
}

func appendOptional(dst []byte, n uint64, present bool) []byte {
	if !present {
		return append(dst, "null"...)
	}
	return strconv.AppendUint(dst, n, 10)
}

// convertState makes the state of a host application an event with the metric "online".
func (e *Events) convertState(w *writer, payload []byte, sink Sink) error {
	var s struct {
		Online    *bool
		Timestamp *uint64
	}
	if text := string(payload); text == "ONLINE" || text == "OFFLINE" { // Sparkplug 2.2
		s.Online = new(text == "ONLINE")
	} else if json.Unmarshal(payload, &s) != nil || s.Online == nil {
		return errors.New(`the payload of a STATE message must be like {"online":true,"timestamp":1700000000000}, or ONLINE or OFFLINE`)
	}
	m := metric{name: []byte("online"), dataType: typeBoolean, value: value{kind: booleanValue}}
	if *s.Online {
		m.value.bits = 1
	}
	if s.Timestamp != nil {
		m.timestamp, m.hasTimestamp = *s.Timestamp, true
	}
	if e.event(w, &m, nowhere); w.err == nil {
		sink(w.out, payload)
	}
	return w.err
}
