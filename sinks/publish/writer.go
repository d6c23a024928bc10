package publish

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/duration"
	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/rows"
	"github.com/gemello/gemello/sinks/template"
)

// writer publishes the rows of one partition.
type writer struct {
	sink      *Sink
	partition sinks.Partition
	scanner   rows.Scanner
}

// Write implements sinks.Writer. A template can make messages much larger than their rows, so a batch
// may take several calls of the broker.
func (w *writer) Write(ctx context.Context, b sinks.Batch) error {
	var messages []bus.Message
	size := 0
	for _, record := range b.Records {
		if record.Value == nil || w.sink.isBackfill(record) || sinks.IsRepaired(record) {
			w.partition.Skip(record)
			continue
		}
		m, cause := w.message(record)
		if cause != nil {
			if err := w.partition.DeadLetter(ctx, record, cause); err != nil {
				return err
			}
			continue
		}
		messages = append(messages, m)
		if size += len(m.Topic) + len(m.Payload); size >= batchBytes {
			if err := w.publish(ctx, messages); err != nil {
				return err
			}
			messages, size = nil, 0
		}
	}
	return w.publish(ctx, messages)
}

// Close implements sinks.Writer.
func (w *writer) Close() {}

func (w *writer) publish(ctx context.Context, messages []bus.Message) error {
	if len(messages) == 0 {
		return nil
	}
	if err := w.sink.o.Broker.Publish(ctx, bus.Principal{Kind: bus.Sink, Name: w.partition.Sink}, messages); err != nil {
		return fmt.Errorf("cannot publish to the MQTT broker: %w", err)
	}
	return nil
}

// isBackfill reports whether a row was already too old when its query computed it.
func (s *Sink) isBackfill(r *sinks.Record) bool {
	return s.maxAge > 0 && r.Timestamp.Sub(sinks.InputTime(r)) > s.maxAge
}

// message returns the message for a record, or why the record is a dead letter.
func (w *writer) message(record *sinks.Record) (m bus.Message, err error) {
	s := w.sink
	if !s.allowWriters {
		if err := sinks.CheckWriter(record); err != nil {
			return m, err
		}
	}
	if s.maxAge > 0 && s.o.Now().Sub(sinks.InputTime(record)) > s.maxAge {
		return m, fmt.Errorf("the row is older than the sink's maximum age of %s", duration.Format(s.maxAge))
	}
	row := template.NewRow(&w.scanner, record)
	m = bus.Message{Payload: record.Value, QoS: s.qos, Retain: s.retain, ClientID: w.partition.Topic}
	if m.Topic, err = s.topic.Render(row); err != nil {
		return m, err
	}
	if s.body != nil {
		if m.Payload, err = s.body.Render(row); err != nil {
			return m, err
		}
	}
	if err := s.o.MaxMessage.Check(&m); err != nil {
		return m, fmt.Errorf("cannot publish the row to %.100q: %w", m.Topic, err)
	}
	s.placeholders.Observe(row)
	return m, nil
}
