package topicread

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// maxCondition is the longest condition on the records of a topic, in bytes.
const maxCondition = 16 << 10

// topicCondition finds the records of a topic for which a condition is true. It is compiled as
// WHERE of a query over the topic, so it says the same here and in a pipeline. Of topics
// with messages of devices, deviceId and the other columns of the source "devices" are there,
// too, where the payload has no member of that name.
//
// Payloads are read as JSON, which may be compressed. Any other record meets no condition. Of a
// record with several events, one event has to meet the condition.
type topicCondition struct {
	deviceLog bool
	query     *sql.Query
	scanner   *sql.Scanner
	decoder   payload.Decoder
	envelope  sql.Envelope
	record    *api.TopicRecord // at hand
}

// Condition compiles the text twice: as it is, for the places in errors, and in brackets, which
// refuse what is more than a condition.
func (t Reader) Condition(topic, text string) (func(*api.TopicRecord) bool, error) {
	if len(text) > maxCondition {
		return nil, fmt.Errorf("%w: the filter condition has %d bytes, at most %d are allowed", api.ErrSQL, len(text), maxCondition)
	}
	if err := sql.CheckPatterns(text); err != nil {
		return nil, fmt.Errorf("%w: %w", api.ErrSQL, err)
	}
	c := &topicCondition{deviceLog: topic == eventlog.HubTopic(t.Hub, eventlog.TopicDeviceLog)}
	source, options := "input", sql.Options{Inputs: map[string]string{"input": sql.DevicesSource}}
	if c.deviceLog {
		source, options = sql.DevicesSource, sql.Options{}
	}
	for _, form := range []string{"SELECT 1 AS n FROM %s WHERE\n%s", "SELECT 1 AS n FROM %s WHERE (\n%s\n)"} {
		queries, err := sql.Compile(fmt.Sprintf(form, source, text), options)
		if err != nil {
			return nil, fmt.Errorf("%w: cannot compile the filter condition: %w", api.ErrSQL, placeInCondition(err, text))
		}
		c.query = queries[0]
	}
	c.scanner = sql.NewScanner(c.query)
	c.envelope.Property, c.envelope.Properties, c.envelope.System = c.property, c.eachProperty, c.system
	return c.accept, nil
}

// placeInCondition returns the first fault with its place in the condition, which begins in the
// second line of the query.
func placeInCondition(err error, text string) error {
	bad, ok := errors.AsType[*syntax.Error](err)
	if !ok {
		return err
	}
	e := *bad
	e.Line--
	if lines := strings.Count(text, "\n") + 1; e.Line > lines { // at the bracket behind it
		e.Line, e.Column = lines, len([]rune(text[strings.LastIndexByte(text, '\n')+1:]))+1
	}
	e.Line = max(e.Line, 1)
	return &e
}

func (c *topicCondition) accept(r *api.TopicRecord) bool {
	if !c.describe(r) || len(r.Value) == 0 && c.envelope.Readings == nil {
		return false
	}
	accepted := false
	c.decoder.Scan(&payload.Format{}, r.Value, c.scanner, &c.envelope, func() bool {
		accepted = c.query.Accept(c.scanner.Env(0))
		return !accepted
	})
	return accepted
}

// describe fills in the envelope; it reports false for records of the device log that are no
// messages.
func (c *topicCondition) describe(r *api.TopicRecord) bool {
	at := windows.TickOf(r.Timestamp)
	c.record = r
	c.envelope = sql.Envelope{Enqueued: at, Processed: at, Partition: r.Partition, Key: r.Key, Offset: r.Offset, Property: c.envelope.Property, Properties: c.envelope.Properties, System: c.envelope.System}
	e := &c.envelope
	if !c.deviceLog {
		e.DeviceID, _ = headerOf(r, partition.EventConnDevice)
		e.ModuleID, _ = headerOf(r, partition.EventConnModule)
		e.GenerationID, _ = headerOf(r, partition.HeaderNames[partition.HeaderGeneration])
		e.MessageID, _ = headerOf(r, partition.HeaderNames[partition.HeaderMessageID])
		e.CorrelationID, _ = headerOf(r, partition.EventCorrelation)
		return true
	}
	if kind, ok := headerOf(r, device.HeaderKind); ok && kind != "" && kind != device.KindTelemetry {
		return false
	}
	e.DeviceID = string(r.Key)
	e.ModuleID, _ = headerOf(r, device.HeaderModule)
	e.GenerationID, _ = headerOf(r, device.HeaderGeneration)
	e.MessageID, e.CorrelationID = c.bag().IDs()
	readings, _ := headerOf(r, device.HeaderReadings)
	payload.SetReadings(e, device.Readings(readings))
	return true
}

// property finds an application property: in the device log among those of the bag.
func (c *topicCondition) property(name string) (string, bool) {
	if !c.deviceLog {
		return headerOf(c.record, name)
	}
	return c.bag().Property(name)
}

// system returns a system property by the name of its header in the events topic.
func (c *topicCondition) system(header string) string {
	if !c.deviceLog {
		value, _ := headerOf(c.record, header)
		return value
	}
	auth, _ := headerOf(c.record, device.HeaderAuth)
	return logrecord.SystemProperty(header, auth, c.bag())
}

// eachProperty calls yield for each application property, until yield returns false.
func (c *topicCondition) eachProperty(yield func(name, value string) bool) {
	if c.deviceLog {
		c.bag().EachApplicationProperty(yield)
		return
	}
	for _, h := range c.record.Headers {
		if !yield(h.Key, string(h.Value)) {
			return
		}
	}
}

func (c *topicCondition) bag() device.Bag {
	bag, _ := headerOf(c.record, device.HeaderBag)
	return device.Bag(bag)
}

func headerOf(r *api.TopicRecord, name string) (string, bool) {
	for i := range r.Headers {
		if r.Headers[i].Key == name {
			return string(r.Headers[i].Value), true
		}
	}
	return "", false
}
