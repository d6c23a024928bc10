package sinktest

import (
	"context"
	"time"

	"github.com/gemello/gemello/sinks"
)

// faultySink runs each call of Write and Flush through around, which may delay the call, leave it
// out or hide its result.
type faultySink struct {
	sinks.Sink
	around func(ctx context.Context, call func() error) error
}

// Open returns a writer that implements the same interfaces as the real writer.
func (s faultySink) Open(ctx context.Context, p sinks.Partition) (sinks.Writer, error) {
	w, err := s.Sink.Open(ctx, p)
	if err != nil {
		return nil, err
	}
	writer := faultyWriter{w, s}
	resumer, resumes := w.(resumer)
	flusher, flushes := w.(sinks.Flusher)
	switch {
	case resumes && flushes:
		return faultyResumingFlusher{faultyFlusher{writer, flusher}, resumer}, nil
	case resumes:
		return faultyResumer{writer, resumer}, nil
	case flushes:
		return faultyFlusher{writer, flusher}, nil
	}
	return writer, nil
}

type resumer interface{ Resume() (int64, bool) }

type faultyWriter struct {
	sinks.Writer
	sink faultySink
}

func (w faultyWriter) Write(ctx context.Context, b sinks.Batch) error {
	return w.sink.around(ctx, func() error { return w.Writer.Write(ctx, b) })
}

type faultyResumer struct {
	faultyWriter
	resumer
}

type faultyFlusher struct {
	faultyWriter
	flusher sinks.Flusher
}

func (w faultyFlusher) Flush(ctx context.Context, now time.Time) (delivered int64, again time.Time, err error) {
	err = w.sink.around(ctx, func() (err error) {
		delivered, again, err = w.flusher.Flush(ctx, now)
		return err
	})
	return delivered, again, err
}

type faultyResumingFlusher struct {
	faultyFlusher
	resumer
}
