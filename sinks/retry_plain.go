package sinks

import (
	"context"
	"errors"
	"fmt"
	"math/big"

	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	retriedVersion = 1
	retriedBlock   = 4096 // offsets in one bitmap
)

// plainRetrier is the Retrier of a plain Writer. After it has delivered a record, it sets the
// record's bit in a compacted topic (docs/internals/formats/sink-positions.md). A crash between the
// two steps repeats the record, as it does for any record of a plain Writer.
type plainRetrier struct {
	Writer
	p *partition

	key     string // of the bitmap that was read last
	retried big.Int
}

func (r *plainRetrier) topic() eventlog.TopicSpec { return eventlog.SinkFilesTopic(r.p.w.o.Hub) }

// load reads the bitmap of an offset, and returns the number of the offset's bit.
func (r *plainRetrier) load(ctx context.Context, offset int64) (bit int, err error) {
	key := fmt.Sprintf("retried.%s.%d.%d", r.p.stamp().stream, r.p.number, uint64(offset)/retriedBlock)
	if key != r.key {
		stored, found, err := r.p.w.o.Log.LastByKey(ctx, r.topic().Name, 0, []byte(key))
		switch {
		case err != nil:
			return 0, fmt.Errorf("cannot read the list of dead letters that have been redelivered: %w", err)
		case !found:
			r.retried.SetInt64(0)
		case len(stored.Value) == 0 || stored.Value[0] != retriedVersion:
			return 0, fmt.Errorf("cannot decode the record at offset %d of topic %s; if a newer version of gemello wrote it, upgrade this node", stored.Offset, stored.Topic)
		default:
			r.retried.SetBytes(stored.Value[1:])
		}
		r.key = key
	}
	return int(uint64(offset) % retriedBlock), nil
}

func (r *plainRetrier) Pending(ctx context.Context, letters []Letter) ([]Letter, error) {
	if err := r.p.w.o.Log.EnsureTopics(ctx, r.topic()); err != nil {
		return nil, err
	}
	pending := letters[:0]
	for _, l := range letters {
		bit, err := r.load(ctx, l.Offset)
		if err != nil {
			return nil, err
		}
		if l.Own && r.retried.Bit(bit) == 0 {
			pending = append(pending, l)
		}
	}
	return pending, nil
}

func (r *plainRetrier) Retry(ctx context.Context, records []*Record, _ Later) (outcomes []error, err error) {
	for _, record := range records {
		outcome := r.write(ctx, record)
		if outcome == nil || errors.Is(outcome, ErrSkipped) {
			err = r.remember(ctx, record.Offset)
		} else if !errors.Is(outcome, ErrRefused) {
			err = outcome
		}
		if err != nil {
			break
		}
		outcomes = append(outcomes, outcome)
	}
	return outcomes, err
}

// write delivers a record through a writer of its own, which reports to the retry.
func (r *plainRetrier) write(ctx context.Context, record *Record) (outcome error) {
	ctx, cancel := context.WithTimeout(ctx, r.p.w.limits.Timeout)
	defer cancel()
	partition := r.p.describe()
	partition.Retry = true
	partition.Skip = func(*Record) { outcome = ErrSkipped }
	partition.DeadLetter = func(_ context.Context, _ *Record, cause error) error {
		outcome = Refused(cause)
		return nil
	}
	w, err := r.p.w.o.Sink.Open(ctx, partition)
	if err != nil {
		return err
	}
	defer w.Close()
	if err := w.Write(ctx, Batch{From: record.Offset, Next: record.Offset + 1, Records: []*Record{record}}); err != nil {
		return err
	}
	return outcome
}

// remember stores that a record is delivered, even if the sink is being stopped.
func (r *plainRetrier) remember(ctx context.Context, offset int64) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	bit, err := r.load(ctx, offset)
	if err != nil {
		return err
	}
	value := append([]byte{retriedVersion}, r.retried.SetBit(&r.retried, bit, 1).Bytes()...)
	if err := r.p.w.append(ctx, &Record{Topic: r.topic().Name, Key: []byte(r.key), Value: value}); err != nil {
		return fmt.Errorf("cannot record that a dead letter has been redelivered: %w", err)
	}
	return nil
}
