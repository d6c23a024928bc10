package sinks

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/persistence/eventlog"
)

// Limits of a dead letter, which keep it below the size that the log accepts even if every byte
// needs an escape sequence.
const (
	maxPayload = 64 << 10
	maxKey     = 4 << 10
	maxDetail  = 2 << 10
)

// deadLetterRow is a row of the dead-letter topic (docs/internals/formats/dead-letter.md).
type deadLetterRow struct {
	Reason        string `json:"reason"`
	Detail        string `json:"detail"`
	Sink          string `json:"sink"`
	Source        string `json:"source"`
	Partition     int32  `json:"partition"`
	Offset        int64  `json:"offset"`
	Key           string `json:"key,omitempty"`
	Payload       string `json:"payload,omitempty"`
	PayloadBase64 []byte `json:"payloadBase64,omitempty"`
	PayloadSize   int    `json:"payloadSize"`
}

// detailOf returns the text that explains a rejection.
func detailOf(cause error) string {
	// The reason says that the record was rejected, so only the destination's message is kept.
	detail := strings.TrimPrefix(cause.Error(), ErrRefused.Error()+": ")
	return strings.ToValidUTF8(detail[:min(len(detail), maxDetail)], "")
}

func encodeDeadLetter(sink string, r *Record, cause error) []byte {
	row := deadLetterRow{
		Reason: "sink", Detail: detailOf(cause), Sink: sink,
		Source: r.Topic, Partition: r.Partition, Offset: r.Offset, PayloadSize: len(r.Value),
	}
	if len(r.Key) <= maxKey && utf8.Valid(r.Key) {
		row.Key = string(r.Key)
	}
	if quoted := r.Value[:min(len(r.Value), maxPayload)]; utf8.Valid(quoted) {
		row.Payload = string(quoted)
	} else {
		row.PayloadBase64 = quoted
	}
	text, err := json.Marshal(&row)
	if err != nil {
		panic(err) // a struct of strings and integers
	}
	return text
}

// origin tells which sink wrote a dead letter, and from which topic the sink read the record.
type origin struct {
	Sink   string `json:"sink"`
	Source string `json:"source"`
}

// originOf returns the origin of a record of the dead-letter topic. Sink is empty if the record is
// not the dead letter of a sink.
func originOf(r *Record) (o origin) {
	if json.Unmarshal(r.Value, &o) != nil {
		return origin{}
	}
	return o
}

// deadLetter is Partition.DeadLetter.
func (p *partition) deadLetter(ctx context.Context, r *Record, cause error) error {
	if p.isLeftOut(r) {
		return nil
	}
	o := &p.w.o
	if o.Topic == o.DeadLetterTopic {
		// Two sinks that reject each other's dead letters would otherwise never stop.
		if from := originOf(r); from.Sink != "" && from.Source == o.DeadLetterTopic {
			o.Logger.Warn("a sink skipped a record that its destination rejected; no dead letter is written, because the record already reports an undeliverable dead letter and would cause a loop", "partition", r.Partition, "offset", r.Offset, "err", cause)
			p.skip(r)
			return nil
		}
	}
	letter := &Record{Topic: o.DeadLetterTopic, Partition: -1}
	if len(r.Key) <= maxKey {
		letter.Key = r.Key
	}
	if o.DeadLetterRow != nil {
		letter.Value = o.DeadLetterRow(r, cause)
	} else {
		letter.Value = encodeDeadLetter(o.Name, r, cause)
		letter.Headers = []eventlog.Header{{Key: writerHeader, Value: p.stamp().encode()}}
	}
	if err := p.w.append(ctx, letter); err != nil {
		return fmt.Errorf("cannot write to the dead-letter topic: %w", err)
	}
	p.leaveOut(r, &p.w.status.DeadLetters, o.Meters.DeadLetters)
	p.noteRejection(cause)
	return nil
}

// append writes a record, and returns when the record is durable.
func (w *Worker) append(ctx context.Context, r *Record) error {
	done := make(chan error, 1)
	w.o.Appender.Append(ctx, r, func(_ *Record, err error) { done <- err })
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
