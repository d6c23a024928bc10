package faults

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
)

// The faults of sinks, for gemello verify --sinks and --set-back.
const (
	Position Fault = "position" // PostgreSQL and Kafka sinks resume a little before their stored positions
	File     Fault = "file"     // a file sink loses the first record that a new writer receives
	Action   Fault = "action"   // an action sink does not recognize the rows of an earlier writer

	WebhookID Fault = "webhook-id" // the ID of a post depends on the offset and not on the record
)

// breakSink returns a sink with the fault, if the fault applies to the sink's kind.
func (f Fault) breakSink(d definition.Sink, s sinks.Sink) sinks.Sink {
	switch kind := d.Kind(); {
	case f == Position && (kind == definition.KindPostgres || kind == definition.KindKafka), f == File && kind == definition.KindFiles,
		f == Action && kind == definition.KindAction, f == WebhookID && kind == definition.KindWebhook && !d.Alarms:
		return faultySink{s, f}
	}
	return s
}

type faultySink struct {
	sinks.Sink
	fault Fault
}

func (s faultySink) Open(ctx context.Context, p sinks.Partition) (sinks.Writer, error) {
	if s.fault == Action {
		p.SinkID = rand.Text()
	}
	if s.fault == WebhookID { // the copy has no fingerprints
		p = sinks.Partition{Sink: p.Sink, Topic: p.Topic, Number: p.Number, DeadLetter: p.DeadLetter, Skip: p.Skip}
	}
	w, err := s.Sink.Open(ctx, p)
	if r, ok := w.(sinks.Resumer); ok && s.fault == Position {
		return earlyResumer{r}, err
	}
	if f, ok := w.(fileWriter); ok && s.fault == File {
		return &lossyWriter{fileWriter: f}, err
	}
	return w, err
}

type earlyResumer struct{ sinks.Resumer }

func (r earlyResumer) Resume() (int64, bool) {
	offset, found := r.Resumer.Resume()
	return max(0, offset-10), found
}

type fileWriter interface {
	sinks.Resumer
	Flush(ctx context.Context, now time.Time) (delivered int64, again time.Time, err error)
}

type lossyWriter struct {
	fileWriter
	lost bool
}

func (w *lossyWriter) Write(ctx context.Context, b sinks.Batch) error {
	if !w.lost && len(b.Records) > 0 {
		w.lost, b.Records = true, b.Records[1:]
	}
	return w.fileWriter.Write(ctx, b)
}
