package pipelines

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// publisher turns the rows of one output topic into messages of the module.
//
// One transaction appends the messages to the device log and stores the position after their rows.
// After any error the publisher begins a new term, which aborts what is open, and reads the position
// back. So a row becomes one message, whenever the gateway is killed.
//
// Sending the rows like a module's client would repeat those that were not yet acknowledged.
type publisher struct {
	*instance
	topic, output string
	sender        registry.Telemetry
}

const (
	// Limits of the rows in one transaction.
	batchRows, batchBytes = 1000, 256 << 10
	// deleteAfter is how many bytes of published rows are deleted together, to save syncs of the disk.
	deleteAfter = 64 << 10
)

// positionsTopic has the position of each publisher, under the name of its output topic.
func positionsTopic(hub string) eventlog.TopicSpec {
	return eventlog.TopicSpec{Name: eventlog.EdgeStorePrefix(hub) + "output-positions", Partitions: 1, Compacted: true}
}

const positionVersion = 1

// encodePosition includes the ID of the topic, so that the position does not apply to a later topic
// of the same name.
func encodePosition(topicID [16]byte, offset int64) []byte {
	return binary.BigEndian.AppendUint64(append([]byte{positionVersion}, topicID[:]...), uint64(offset))
}

// decodePosition returns 0 for the position in another topic.
func decodePosition(value []byte, topicID [16]byte) (int64, error) {
	if len(value) != 1+len(topicID)+8 || value[0] != positionVersion {
		return 0, fmt.Errorf("the saved read offset in the pipeline's output topic has an unknown format; run the version of gemello that wrote it%.0w", eventlog.ErrCorrupt)
	}
	if [16]byte(value[1:]) != topicID {
		return 0, nil
	}
	return int64(binary.BigEndian.Uint64(value[1+len(topicID):])), nil
}

func (p *publisher) run(ctx context.Context) {
	for {
		err := p.publish(ctx)
		if ctx.Err() != nil {
			return
		}
		p.warn(fmt.Sprintf("cannot publish the rows of the output %s; retrying: %v", p.output, err))
		pause.For(ctx, time.Second)
	}
}

func (p *publisher) warn(text string) {
	p.note(text)
	p.d.o.Logger.Warn("a pipeline module has a problem on this edge gateway; its results may be delayed or missing", "module", p.module, "problem", text)
}

// publish runs one term, until it fails or ctx ends.
func (p *publisher) publish(ctx context.Context) error {
	log := p.d.o.Log
	term, err := log.NewTerm(ctx, p.topic, eventlog.TermOptions{})
	if err != nil {
		return err
	}
	defer term.Close()
	info, err := log.Topic(ctx, p.topic)
	if err != nil {
		return err
	}
	position, err := p.position(ctx, info)
	if err != nil {
		return err
	}
	tail := log.NewTail(info, 0, position)
	defer tail.Close()
	defer p.d.o.Runner.NotePublished(p.topic, 0) // the topic may be deleted and created again
	for undeleted := deleteAfter; ; {
		b, err := tail.Read(ctx, batchRows, batchBytes)
		if err != nil {
			return err
		}
		if len(b.Records) > 0 {
			if err := p.commit(ctx, term, info, &b); err != nil {
				return err
			}
			if undeleted += b.Bytes(); undeleted >= deleteAfter && log.DeleteRecords(ctx, p.topic, 0, b.Next) == nil {
				undeleted = 0 // after a failure, the next batch tries again
			}
		}
		position = max(position, b.Next)
		p.d.o.Runner.NotePublished(p.topic, position)
		if moved := tail.Moved(); moved != nil {
			select {
			case <-moved:
			case <-ctx.Done():
				return ctx.Err()
			}
		}
	}
}

// position returns the offset of the first row that is not published and still exists.
func (p *publisher) position(ctx context.Context, info eventlog.TopicInfo) (position int64, err error) {
	log := p.d.o.Log
	r, found, err := log.LastByKey(ctx, positionsTopic(p.d.o.Hub).Name, 0, []byte(p.topic))
	if found {
		position, err = decodePosition(r.Value, info.ID)
	}
	if err != nil {
		return 0, err
	}
	ranges, err := log.Offsets(ctx, p.topic)
	if err != nil {
		return 0, err
	}
	if lost := ranges[0].Start - position; lost > 0 { // the offsets include those of commit markers
		p.d.metrics.dropped.WithLabelValues(p.module, p.output, "store_full").Add(float64(lost))
		p.warn(fmt.Sprintf("up to %d rows of the output %s were dropped, because too many rows were waiting", lost, p.output))
	}
	return max(position, ranges[0].Start), nil
}

// commit publishes a batch of rows.
func (p *publisher) commit(ctx context.Context, term *eventlog.Term, info eventlog.TopicInfo, b *eventlog.Batch) error {
	records := make([]eventlog.Record, 0, len(b.Records)+1)
	for _, row := range b.Records {
		properties := p.properties(row)
		if ingest.MessageSize(len(row.Value), properties) > ingest.MaxMessage {
			continue
		}
		m := p.sender
		m.Bag, m.Body = string(ingest.AppendBag(nil, properties...)), row.Value
		records = append(records, p.d.o.Record(m))
	}
	published := len(records)
	records = append(records, eventlog.Record{Topic: positionsTopic(p.d.o.Hub).Name, Key: []byte(p.topic), Value: encodePosition(info.ID, b.Next)})
	if err := term.Commit(ctx, records); err != nil {
		return err
	}
	p.d.metrics.published.WithLabelValues(p.module, p.output).Add(float64(published))
	if dropped := len(b.Records) - published; dropped > 0 {
		p.d.metrics.dropped.WithLabelValues(p.module, p.output, "too_large").Add(float64(dropped))
		p.note(fmt.Sprintf("rows of the output %s were dropped, because a message has at most %d KiB; select fewer or shorter columns", p.output, ingest.MaxMessage>>10))
	}
	return nil
}

// properties returns those of the message for a row. A corrected or incomplete row says so in
// the same way as on the hub.
func (p *publisher) properties(row *eventlog.Record) []ingest.Property {
	all := []ingest.Property{{Key: "$.on", Value: p.output}, {Key: "$.ct", Value: "application/json"}, {Key: "$.ce", Value: "utf-8"}}
	for _, h := range row.Headers {
		if h.Key == "kind" || h.Key == "rev" || h.Key == device.HeaderIncomplete {
			all = append(all, ingest.Property{Key: h.Key, Value: string(h.Value)})
		}
	}
	return all
}
