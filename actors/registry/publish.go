package registry

import (
	"context"
	"errors"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
)

// Telemetry is a message of a device on its way to the log.
type Telemetry struct {
	DeviceID, ModuleID string
	Bag                string // canonical property bag
	Auth               string // scope and type of the credential
	GenerationID       string
	ModelID            string
	Body               []byte
	Channel            Channel
}

// Publish appends telemetry to the device log; done runs after the log has
// acknowledged it. Publish blocks while the appender is full.
func (reg *Registry) Publish(ctx context.Context, m Telemetry, done func(error)) {
	reg.PublishMixed(ctx, []Telemetry{m}, done)
}

// PublishMixed is Publish for the messages of any senders, and keeps the order of each sender. done runs
// once. After an error, some of the messages may be in the log.
func (reg *Registry) PublishMixed(ctx context.Context, all []Telemetry, done func(error)) {
	s, held := reg.takeSlices(), 0
	for i := range all {
		if held > MaxHeldReadings {
			result := make(chan error, 1)
			reg.appendStamped(ctx, s, func(err error) { result <- err })
			if err := <-result; err != nil {
				done(err)
				return
			}
			s, held = reg.takeSlices(), 0
		}
		m, from := &all[i], len(s.headers)
		headers, err := reg.appendReadings(ctx, appendHeaders(s.headers, m), m)
		if err != nil {
			done(err)
			return
		}
		held += len(headers[len(headers)-1].Value)     // the readings come last
		s.headers = append(headers, eventlog.Header{}) // for the clock, which is read after the drivers have run
		s.records = append(s.records, eventlog.Record{Topic: reg.topics.DeviceLog, Key: []byte(m.DeviceID), Value: m.Body, Headers: s.headers[from:]})
	}
	reg.appendStamped(ctx, s, done)
}

// appendStamped appends records whose last header is reserved for the clock.
func (reg *Registry) appendStamped(ctx context.Context, s *recordSlices, done func(error)) {
	clock, stamp := reg.clockHeader()
	for i := range s.records {
		r := &s.records[i]
		r.Headers[len(r.Headers)-1], r.Timestamp = clock, stamp
	}
	reg.appendSlices(ctx, s, true, done)
}

// telemetryHeaders is how many headers telemetry has at most.
const telemetryHeaders = 8

func appendHeaders(h []eventlog.Header, m *Telemetry) []eventlog.Header {
	h = append(h, eventlog.Header{Key: device.HeaderKind, Value: kindTelemetry})
	for _, f := range [...]struct{ key, value string }{
		{device.HeaderModule, m.ModuleID}, {device.HeaderBag, m.Bag}, {device.HeaderAuth, m.Auth},
		{device.HeaderGeneration, m.GenerationID}, {device.HeaderModel, m.ModelID},
	} {
		if f.value != "" {
			h = append(h, eventlog.Header{Key: f.key, Value: []byte(f.value)})
		}
	}
	return h
}

// Content is what the messages of a batch don't have in common.
type Content struct {
	Body []byte
	Bag  string // canonical property bag
}

// withEach returns a copy of the message for each content.
func (m Telemetry) withEach(contents []Content) []Telemetry {
	all := make([]Telemetry, len(contents))
	for i, c := range contents {
		m.Body, m.Bag = c.Body, c.Bag
		all[i] = m
	}
	return all
}

// PublishAll appends telemetry of one device in its order. m has what all messages share. done
// runs once: after the log has acknowledged all, or with an error, and then some of it may be in the log.
func (reg *Registry) PublishAll(ctx context.Context, m Telemetry, contents []Content, done func(error)) {
	reg.publishAll(ctx, m, contents, true, done)
}

// TryPublishAll is PublishAll that never blocks. If the appender is full or the drivers would have to
// wait, it appends nothing, does not call done and returns false.
func (reg *Registry) TryPublishAll(ctx context.Context, m Telemetry, contents []Content, done func(error)) bool {
	return reg.publishAll(ctx, m, contents, false, done)
}

func (reg *Registry) publishAll(ctx context.Context, m Telemetry, contents []Content, wait bool, done func(error)) (taken bool) {
	var read Readings
	if d := reg.activeDrivers(); d != nil {
		var err error
		sender := m // so that only a hub with types allocates it
		switch read, err = d.Read(ctx, &sender, contents, wait); {
		case errors.Is(err, ErrWouldWait), errors.Is(err, ErrReadSingly) && !wait:
			return false
		case errors.Is(err, ErrReadSingly):
			reg.PublishMixed(ctx, m.withEach(contents), done)
			return true
		case err != nil:
			done(err)
			return true
		case read != nil:
			defer func() { read.Release(taken) }()
		}
	}
	clock, stamp := reg.clockHeader()
	m.Bag = ""
	shared := append(appendHeaders(make([]eventlog.Header, 0, telemetryHeaders), &m), clock)
	key := []byte(m.DeviceID)
	s := reg.takeSlices()
	records, headers := s.records, s.headers
	for i, c := range contents {
		own := shared
		if c.Bag != "" || read != nil {
			from := len(headers)
			if headers = append(headers, shared...); c.Bag != "" {
				headers = append(headers, eventlog.Header{Key: device.HeaderBag, Value: []byte(c.Bag)})
			}
			if read != nil {
				headers = append(headers, eventlog.Header{Key: device.HeaderReadings, Value: read.Of(i)})
			}
			own = headers[from:len(headers):len(headers)]
		}
		records = append(records, eventlog.Record{Topic: reg.topics.DeviceLog, Key: key, Value: c.Body, Headers: own, Timestamp: stamp})
	}
	s.records, s.headers = records, headers
	return reg.appendSlices(ctx, s, wait, done)
}

// takeSlices returns empty slices for appendSlices. A record and its headers are larger than a
// typical message, and with a large fleet every garbage collection is expensive.
func (reg *Registry) takeSlices() *recordSlices {
	if s, ok := reg.batches.Get().(*recordSlices); ok {
		return s
	}
	return &recordSlices{}
}

// appendSlices appends the records of s, and keeps s for reuse. Unless wait is set, it returns false
// if the appender is full.
func (reg *Registry) appendSlices(ctx context.Context, s *recordSlices, wait bool, done func(error)) bool {
	noted := func(err error) {
		reg.noteAppend(ctx, err)
		done(err)
	}
	taken := true
	if wait {
		reg.appender.AppendAll(ctx, s.records, noted)
	} else {
		taken = reg.appender.TryAppendAll(s.records, noted)
	}
	if len(s.records) <= maxKeptRecords {
		clear(s.records)
		clear(s.headers)
		s.records, s.headers = s.records[:0], s.headers[:0]
		reg.batches.Put(s)
	}
	return taken
}

// HeldUntil returns the time until which telemetry is held back for a shared sync, or the zero time.
func (reg *Registry) HeldUntil() time.Time { return reg.appender.HeldUntil() }

// recordSlices are those of a batch, which the next one uses again: they are most of the memory that
// it takes.
type recordSlices struct {
	records []eventlog.Record
	headers []eventlog.Header
}

// maxKeptRecords bounds the batches whose slices are kept.
const maxKeptRecords = 1000

var kindTelemetry = []byte(device.KindTelemetry)

// Connection is the beginning or end of a session.
type Connection struct {
	Ref       device.Ref
	Session   string
	Connected bool
	ModelID   string // what a session that begins says it is, "" if nothing
	Audit     device.Audit

	// Expiry is how many seconds the session outlives the connection. nil: as its
	// beginning said, which by itself says that it does not. Clean tells that it is
	// a new one, whatever the partition has of an earlier one.
	Expiry *uint32
	Clean  bool
}

// Presence appends a connect or disconnect of a session; nobody waits for it.
func (reg *Registry) Presence(ctx context.Context, c Connection) {
	reg.NotePresence(ctx, c, func(int64, error) {})
}

// NotePresence is Presence that calls done once the log has the record, with its offset, or
// with the error.
func (reg *Registry) NotePresence(ctx context.Context, c Connection, done func(offset int64, err error)) {
	kind := device.KindDisconnected
	if c.Connected {
		kind = device.KindConnected
		reg.twinChanged(c.Ref) // the device may have reported a property through another node
	}
	h := append(devices.ControlHeaders(c.Ref, c.Audit), partition.Header{Key: device.HeaderSession, Value: []byte(c.Session)})
	if c.Connected && c.ModelID != "" {
		h = append(h, partition.Header{Key: device.HeaderModel, Value: []byte(c.ModelID)})
	}
	expiry := c.Expiry
	if c.Connected && expiry != nil && *expiry == 0 {
		expiry = nil // which is what a beginning says by itself
	}
	h = devices.SessionHeaders(h, expiry, c.Clean)
	r := ControlRecord(reg.topics.DeviceLog, kind, c.Ref.Device, nil, h)
	reg.append(ctx, r, func(err error) {
		if err != nil {
			reg.logger.Warn("cannot write a device's connection status to the log; the device may be shown with the wrong connection state", "kind", kind, "err", err)
		}
		done(r.Offset, err)
	})
}
