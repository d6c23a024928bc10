package eventlog

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/syncwait"
)

// directTransactions are those of a term on a log in this process. The end of a transaction
// is one step with its last batches, and takes one sync.
type directTransactions struct {
	log      logserver.Server
	syncs    *syncwait.Scheduler
	id       string
	producer int64
	epoch    int16
}

func newDirectTransactions(ctx context.Context, log logserver.Server, syncs *syncwait.Scheduler, id string, timeout time.Duration) (*directTransactions, error) {
	producer, epoch, err := log.NewOwner(ctx, id, timeout)
	if err != nil {
		return nil, err
	}
	return &directTransactions{log, syncs, id, producer, epoch}, nil
}

func (d *directTransactions) topic(_ context.Context, name string) (TopicInfo, error) {
	t, err := d.log.Writable(name)
	return TopicInfo{Name: name, ID: t.ID, Partitions: t.Partitions}, err
}

// write repeats what a failing disk has refused: the log knows what it has, by the batches'
// sequence numbers.
func (d *directTransactions) write(ctx context.Context, batches []*termBatch, last bool) error {
	for {
		err := d.attempt(ctx, batches, last)
		if !errors.Is(err, kerr.KafkaStorageError) {
			return err
		}
		if !pause.For(ctx, retryDelay) {
			return fmt.Errorf("%w: %w", ctx.Err(), err)
		}
	}
}

func (d *directTransactions) attempt(ctx context.Context, batches []*termBatch, last bool) error {
	// A write cannot be taken back, so none starts after the caller has given up.
	if err := ctx.Err(); err != nil {
		return err
	}
	entries := make([]logserver.Append, len(batches))
	for i, b := range batches {
		e := &entries[i]
		e.Topic, e.Partition = b.partition.topic.info.Name, b.partition.number
		e.Batch = b.seal(d.producer, d.epoch)
		checked := b.batch.Checked()
		e.Checked, e.TxnID, e.Implicit = &checked, d.id, true
	}
	written := make(chan []logserver.Appended, 1)
	patience, shares := sharesSync(ctx, d.syncs)
	// Batches before the last ones belong to a large commit, which should not wait.
	o := logserver.WriteOptions{Commit: last, Later: last && shares}
	d.log.Write(entries, o, func(results []logserver.Appended) { written <- results })
	if o.Later {
		d.syncs.HoldCommit(patience)
	}
	var results []logserver.Appended
	select {
	case results = <-written:
	case <-ctx.Done():
		return ctx.Err()
	}
	var err error
	for i, r := range results {
		if r.Err != nil {
			err = worse(err, sinkError(entries[i].Topic, r.Err))
		}
	}
	if err != nil && !tooLarge(err) {
		return err // a repetition needs the same sequence numbers for all batches
	}

	for i, b := range batches {
		if results[i].Err == nil {
			b.written(results[i].Base)
		}
		b.failed(results[i].Err)
	}
	return err
}

func (d *directTransactions) close() {}
