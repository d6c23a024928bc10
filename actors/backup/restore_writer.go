package backup

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// maxBatchRecords and maxBatchBytes bound one transaction.
const (
	maxBatchRecords = 8000
	maxBatchBytes   = 8 << 20
)

// logWriter writes the records of a restore. It appends those of the device log, and commits all others in
// batches. The restore's goroutine owns all fields but appendErr.
type logWriter struct {
	log          *eventlog.Log
	hub          string
	noteProgress func() // postpones the restore's timeout

	term  *eventlog.Term // nil before the first commit
	batch []eventlog.Record
	bytes int // of the batch

	appender  *eventlog.Appender    // nil before open
	appendErr atomic.Pointer[error] // the first one, set by callbacks of the appender
}

// recordSink takes a record for the restored log.
type recordSink func(topic string, partition int32, key string, value []byte) error

func (w *logWriter) open() (err error) {
	w.appender, err = w.log.NewAppender(eventlog.AppenderOptions{})
	return err
}

func (w *logWriter) close() {
	if w.term != nil {
		w.term.Close()
	}
	if w.appender != nil {
		w.appender.Close()
	}
}

// add adds a record to the batch.
func (w *logWriter) add(topic string, p int32, key string, value []byte) {
	w.batch = append(w.batch, eventlog.Record{Topic: topic, Partition: p, Key: []byte(key), Value: value})
	w.bytes += len(key) + len(value)
}

// write adds a record to the batch, and flushes a full batch.
func (w *logWriter) write(ctx context.Context, topic string, p int32, key string, value []byte) error {
	w.add(topic, p, key, value)
	if len(w.batch) < maxBatchRecords && w.bytes < maxBatchBytes {
		return nil
	}
	return w.flush(ctx)
}

// sink returns a function that calls write.
func (w *logWriter) sink(ctx context.Context) recordSink {
	return func(topic string, p int32, key string, value []byte) error {
		return w.write(ctx, topic, p, key, value)
	}
}

// append sends a record to the device log. The next flush reports a failure.
func (w *logWriter) append(ctx context.Context, rec *eventlog.Record) {
	w.appender.Append(ctx, rec, func(_ *eventlog.Record, err error) {
		if err != nil {
			w.appendErr.CompareAndSwap(nil, &err)
		}
	})
}

// flush makes the batch and the appended records durable.
func (w *logWriter) flush(ctx context.Context) error {
	if len(w.batch) > 0 {
		if err := w.commit(ctx, w.batch); err != nil {
			return fmt.Errorf("cannot restore the device state: %w", err)
		}
	}
	w.batch = nil
	w.bytes = 0

	err := w.appender.Flush(ctx)
	if failed := w.appendErr.Load(); failed != nil {
		err = *failed
	}
	if err != nil {
		return fmt.Errorf("cannot restore the device histories: %w", err)
	}
	return nil
}

// commit writes records in one transaction.
func (w *logWriter) commit(ctx context.Context, records []eventlog.Record) (err error) {
	if w.term == nil {
		w.term, err = w.log.NewTerm(ctx, w.hub+".restore", eventlog.TermOptions{Timeout: time.Minute})
		if err != nil {
			return err
		}
	}

	if err := w.term.Commit(ctx, records); err != nil {
		return err
	}
	w.noteProgress()
	return nil
}
