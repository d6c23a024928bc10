package conditions

import (
	"bytes"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms/coverage"
	"github.com/gemello/gemello/features/alarms/tracker"
	"github.com/gemello/gemello/internal/mqtttopic"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/twoseries"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/rowid"
)

// Evaluator applies the records of one source to all rules of a tracker that read the source. It must be
// used by the tracker's goroutine.
//
// # Steps for a record
//
//  1. The rules about silence whose key is the sender hear the record, whatever its payload is. They
//     also hear the gateway that has forwarded the record.
//  2. The payload is divided into events as a pipeline does, and each event is scanned once.
//  3. Each rule evaluates its raising condition. Rules with the same key or event time share its value,
//     and rules with Remember share a [memory] of the fields that the event lacks.
//  4. The rule's coverage counts whether the event has given the rule usable values.
//  5. The clearing condition is evaluated only if the tracker has state for the key, and the values are
//     written only if the tracker asks for them. A normal message therefore allocates at most its topic.
type Evaluator struct {
	// GatewayOf returns the device that speaks for a sensor, or "". It may be nil.
	GatewayOf func(deviceID string) string

	tracker *tracker.Tracker
	topic   string
	origins mqtttopic.Origins // of hidden device IDs

	// See series.go.
	series      twoseries.Check
	batchQuota  twoseries.Quota
	quotaMinute windows.Tick

	// What Sync has made of the rules.
	byName     map[string]*rule
	watching   []*rule    // the rules with a raising condition
	listeners  []listener // the rules about silence, by their tables of senders
	following  []*rule    // the rules that twin changes evaluate
	memories   []*memory
	selectors  []string
	twinPaths  [][]string
	corrected  windows.Tick // see ExpectCorrections; 0 if none are expected
	scanner    *sql.Scanner // nil if no rule reads payloads
	deviceID   *derived     // the field deviceId of a topic's rows; nil for the messages of devices
	properties bool
	hiddenID   *derived // the payload's own deviceId; nil for a topic

	// The current record.
	record        *partition.Record
	sender        Sender
	cause         tracker.Cause
	mqttTopic     string
	messages      int64 // counts the records
	inspectsBatch bool  // the record has several events, which are checked for two series
	decisive      bool  // the last judgement could change the alarm
	envelope      sql.Envelope
	turn          uint64 // counts events, so that a derived value knows whether it is current
	decoder       payload.Decoder
	reading       device.Reading // of the current event; the zero value if the sender has no type
	text          []byte         // of the current event
	doubtful      bool           // the event may have an unfit field
	nulls         nulls
	latestTurn    uint64 // the turn of the last call of ApplyLatest
	priming       bool   // the record only updates the last values

	filled      []*lastField // whose columns have last values for the current rule
	recalled    recalled
	present     func() []byte // presentValues, bound once
	observed    *rule         // whose values the tracker may ask for
	observation tracker.Observation
	values      valuesWriter
}

// Sender is what the caller knows about the device that sent a message. The zero value stands for a
// sender without a twin, and is enough unless [Evaluator.NeedsTwins].
type Sender struct {
	// Twin has the values at [Evaluator.TwinPaths]. It is nil if all of them are NULL.
	Twin []windows.Value
	// Selected says which of [Evaluator.Selectors] select the device. It is nil if none does.
	Selected []bool
}

// NewEvaluator returns an evaluator for a topic, or for the messages of devices if the topic is "". It
// has no rules until [Evaluator.Sync] is called.
func NewEvaluator(t *tracker.Tracker, topic string) *Evaluator {
	e := &Evaluator{tracker: t, topic: topic, origins: mqtttopic.Origins{}, series: newSeriesCheck()}
	e.observation.Values = func() []byte { return e.values.write(e.observed.members) }
	e.observation.Remarks = func(event remark.Event) { e.note(e.observed, event) }
	e.present = e.presentValues
	e.bindProperties()
	e.decoder.Envelope = &e.envelope
	return e
}

// TwinPaths returns the paths of the twin columns that the rules read, as [sql.Scanner.TwinPaths] does.
func (e *Evaluator) TwinPaths() [][]string { return e.twinPaths }

// Selectors returns the different Devices conditions of the rules that have a raising condition. The
// tracker itself asks about those of the rules about silence.
func (e *Evaluator) Selectors() []string { return e.selectors }

// NeedsTwins reports whether Apply needs a [Sender].
func (e *Evaluator) NeedsTwins() bool { return len(e.twinPaths)+len(e.selectors) > 0 }

// IsTelemetry reports whether a record of the device log is a message that rules read.
func IsTelemetry(r *partition.Record) bool {
	kind := r.Header(device.HeaderKind)
	return len(kind) == 0 || string(kind) == device.KindTelemetry
}

// Apply gives a record of a partition to the rules. It ignores the records of
// the device log that are not telemetry, and keeps no reference to the record.
func (e *Evaluator) Apply(partition int32, r *partition.Record, s Sender) {
	if e.topic == "" && !IsTelemetry(r) {
		return
	}
	if e.topic != "" && rowid.IsRepaired(r.Header(rowid.Header)) { // it says nothing about the present
		e.turn++
		for _, rule := range e.watching {
			e.skip(rule, "topic", remark.Event{Text: "rules do not read the rows of repairs"})
		}
		return
	}
	e.record, e.sender, e.cause = r, s, tracker.Message
	e.describe(partition)
	e.turn++
	e.hear(func(key *derived) bool { return key.x == nil })
	e.hearGateway()
	if e.scanner != nil {
		e.read(r.Value)
	}
	e.record, e.text = nil, nil
}

// Prime is like Apply for a message from before the rules began. The rules only remember its fields.
func (e *Evaluator) Prime(partition int32, r *partition.Record, s Sender) {
	e.priming = true
	e.Apply(partition, r, s)
	e.priming = false
}

// read applies the events of a payload.
func (e *Evaluator) read(value []byte) {
	readings := device.Readings(e.envelope.Readings)
	if text := payload.Object(&e.envelope, value); e.scanner.Read(text, &e.envelope) == nil { // one plain object needs no decoder
		e.reading, _ = readings.Single()
		e.applyEvent(text)
		return
	}
	e.decoder.Reset(value)
	defer e.decoder.Reset(nil)
	batch, fault := e.decoder.Decode(&payload.Format{})
	if fault != nil {
		e.unreadable(fault.Detail, value)
	}
	e.inspectsBatch = batch.Several && e.admitsBatch()
	lines := slices.Collect(readings.All()) // one for each event, if the sender has a type
	for i := range batch.Events {
		if i < len(lines) {
			e.reading = lines[i]
		}
		text := batch.Events[i].JSON
		batch.Enter(i, &e.envelope)
		if fault := batch.Events[i].Err; fault != nil {
			e.unreadable(fault.Detail, value)
		} else if err := e.scanner.Read(text, &e.envelope); err != nil {
			e.unreadable(err.Error(), text)
		} else {
			e.applyEvent(text)
		}
	}
}

// unreadable counts an event that is not a JSON object for the rules that needed its fields.
func (e *Evaluator) unreadable(reason string, text []byte) {
	for _, r := range e.watching {
		if e.concerns(r) && !e.priming {
			e.skip(r, "", remark.Event{Kind: remark.Unreadable, Text: reason, Payload: text})
			if r.key.x == nil {
				e.deriveKey(r.key)
				e.cover(r, coverage.Lacking)
			}
		}
	}
	// A key such as $twin.tags.site needs no payload, but only a scan gives the columns their values.
	_ = e.scanner.Read([]byte("{}"), &e.envelope) // the text is valid
	e.turn++
	e.hear(func(key *derived) bool { return key.x != nil })
}

// applyEvent applies the event that the scanner shows.
func (e *Evaluator) applyEvent(text []byte) {
	e.turn++
	e.text, e.doubtful = text, e.reading.Unfit != nil || bytes.Contains(text, []byte("null"))
	e.hear(func(key *derived) bool { return key.x != nil })
	for _, m := range e.memories {
		e.update(m)
	}
	if e.priming {
		return
	}
	for _, r := range e.watching {
		if e.concerns(r) {
			e.observe(r)
		}
	}
	e.watchHiddenDevice()
}

// concerns reports whether a rule selects the sender of the current record.
func (e *Evaluator) concerns(r *rule) bool {
	return r.selector < 0 || e.sender.selects(r.selector)
}

// hear reports the current event to the rules about silence whose keys are wanted.
func (e *Evaluator) hear(wanted func(key *derived) bool) {
	for _, l := range e.listeners {
		key := l[0].key
		if !wanted(key) {
			continue
		}
		if e.deriveKey(key); key.problem == "" {
			e.tracker.Heard(l[0].tracked, key.text, e.record.Arrival)
			continue
		}
		for _, r := range l {
			e.skip(r, "key", remark.Event{Kind: remark.NoKey, Text: key.problem})
		}
	}
}

// observe reports the current event to a rule with a raising condition.
func (e *Evaluator) observe(r *rule) {
	if r.key.turn != e.turn {
		e.deriveKey(r.key)
	}
	if r.key.problem != "" {
		e.skip(r, "key", remark.Event{Kind: remark.NoKey, Text: r.key.problem})
		return
	}
	at := e.envelope.Enqueued
	if r.time != nil {
		if e.deriveTime(r.time); r.time.problem != "" {
			e.skip(r, "timestamp-by", remark.Event{Kind: remark.NoTime, Text: r.time.problem, Value: r.time.env.Errors[0].Value})
			e.cover(r, coverage.Lacking)
			if r.noData { // the key is known from now on
				e.tracker.Observe(r.tracked, &tracker.Observation{Key: r.key.text, Arrival: at, Time: at})
			}
			return
		}
		at = r.time.time
	}
	e.observation.Time = at
	if r.memory != nil && r.memory.lacks {
		e.judgeWithLastValues(r, at)
		e.judgeOvertaken(r)
	} else {
		e.judge(r, at)
	}
	if e.cause == tracker.Message {
		e.watchSeries(r, e.decisive)
	}
}

// judge evaluates the conditions of a rule whose key is known, and tells the tracker what they say.
func (e *Evaluator) judge(r *rule, at windows.Tick) {
	when, clears := e.test(r, &r.when, at), tracker.Null
	verdict := e.verdictOn(r, when)
	e.decisive = isDecisive(&r.tracked.Rule, when, clears)
	if e.cause == tracker.Message {
		e.cover(r, verdict)
	}
	if when != tracker.True {
		if r.time == nil && !r.noData && (r.tracked.Idle() || !r.tracked.Tracks(r.key.text)) {
			return
		}
		if r.clear.x != nil {
			clears = e.test(r, &r.clear, at)
		} else if when == tracker.False {
			clears = tracker.True
		}
		e.decisive = e.decisive || clears == tracker.True
	}
	o := &e.observation
	o.Cause, o.Key, o.DeviceID, o.Arrival, o.When, o.Clear = e.cause, r.key.text, e.deviceOfEvent(), e.envelope.Enqueued, when, clears
	e.observed, o.Given, o.Present = r, 0, nil
	if e.cause == tracker.Message && verdict == coverage.Usable {
		o.Given = o.Arrival - e.recalled.age
		o.Taken, o.Secondhand = e.timeOfMeasurement(r, at), e.recalled.measurements
	}
	if e.bringsValues(r, when, verdict) {
		o.Present, o.Measured = e.present, 0
		if e.reading.Time != 0 {
			o.Measured = min(windows.TickOfMillis(e.reading.Time), o.Arrival)
		}
	}
	e.tracker.Observe(r.tracked, o)
}

// bringsValues reports whether the current observation says something new about the values of a rule's alarm.
func (e *Evaluator) bringsValues(r *rule, when tracker.Truth, verdict coverage.Verdict) bool {
	switch {
	case e.cause != tracker.Message: // last values must not get the time of a twin's change
		return e.cause == tracker.TwinChange && r.memory == nil
	case e.observation.Echo || (e.recalled.unfit && !e.recalled.sent):
		return e.doubtful && e.spoils(r)
	}
	return when != tracker.Null || verdict == coverage.Unfit
}

// test evaluates a condition for an event with a time. A condition that fails is NULL.
func (e *Evaluator) test(r *rule, c *condition, at windows.Tick) tracker.Truth {
	c.env.Reset(&e.envelope)
	c.env.Timestamp, r.problems.mismatch = at, false
	value, known := c.x.Truth(c.env)
	switch {
	case len(c.env.Errors) > 0:
		e.skip(r, c.x.flag, c.env.Failure(remark.Failed))
	case value:
		return tracker.True
	case known:
		return tracker.False
	case r.problems.mismatch:
		e.skip(r, c.x.flag, remark.Event{Text: "the condition is NULL because a value has the wrong type"})
	}
	return tracker.Null
}
