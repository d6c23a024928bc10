package publish

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/template"
)

// Options are the dependencies of a Sink.
type Options struct {
	Broker bus.Publisher // nil: the node has no broker, so Check and Open fail
	// MaxMessage is the size above which a row is a dead letter.
	MaxMessage bus.Limit
	// Columns returns the names of all columns that the topic's rows can have, or nil if they are not
	// known. Columns may be nil.
	Columns func() []string
	Now     func() time.Time // nil: time.Now
}

// Sink publishes each row of a topic as one MQTT message.
type Sink struct {
	o            Options
	topic        *template.Topic
	body         *template.Body // nil: the payload is the row
	placeholders *template.Check
	qos          byte
	retain       bool
	maxAge       time.Duration // 0: no row is too old
	allowWriters bool
}

// New returns the sink of a valid definition that has its defaults. It does no I/O.
func New(d definition.Sink, o Options) (*Sink, error) {
	if o.Now == nil {
		o.Now = time.Now
	}
	s := &Sink{o: o, qos: d.QoS[0] - '0', retain: d.Retain, allowWriters: d.AllowWriters}
	var err error
	if s.topic, err = template.ParseTopic(d.MQTT); err != nil {
		return nil, fmt.Errorf("mqtt: %w", err)
	}
	used := s.topic.Columns()
	if d.Template != "" {
		if s.body, err = template.ParsePayload(d.Template); err != nil {
			return nil, err
		}
		used = append(used, s.body.Columns()...)
	}
	slices.Sort(used)
	s.placeholders = template.NewCheck(slices.Compact(used), o.Columns, "the topic's query has")
	if d.MaxAge != "" {
		if s.maxAge, err = duration.Parse(d.MaxAge); err != nil {
			return nil, fmt.Errorf("max_age: %w", err)
		}
	}
	return s, nil
}

// batchBytes bounds both the rows of a batch and the messages of one call of the broker.
const batchBytes = 1 << 20

// Limits implements sinks.Sink.
func (s *Sink) Limits() sinks.Limits { return sinks.Limits{Records: 1000, Bytes: batchBytes} }

// Check implements sinks.Sink. The sink is no sinks.Tester, because any sample could switch a device.
func (s *Sink) Check(context.Context) error {
	if s.o.Broker == nil {
		return errors.New("this node has no MQTT broker; set mqtt.broker: true in the configuration of every node, and restart the nodes")
	}
	return nil
}

// Open implements sinks.Sink.
func (s *Sink) Open(ctx context.Context, p sinks.Partition) (sinks.Writer, error) {
	if err := s.Check(ctx); err != nil {
		return nil, err
	}
	return &writer{sink: s, partition: p}, nil
}

// Warnings implements sinks.Warner.
func (s *Sink) Warnings() []string { return s.placeholders.Warnings() }

// Close implements sinks.Sink.
func (s *Sink) Close() {}
