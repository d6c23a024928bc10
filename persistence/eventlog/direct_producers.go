package eventlog

import (
	"bytes"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/logserver"
	"github.com/gemello/gemello/persistence/logserver/batch"
)

// directSenders is how many requests of an appender are under way at a time, each for other
// partitions. With one alone a busy node waits for the disk: all that devices have sent is on
// its way there, and nothing is left to be done meanwhile. More than two only make more syncs.
const directSenders = 2

// directProducers share the partitions of an appender.
type directProducers struct {
	log      logserver.Server
	used     func(topic string, partitions int32) int32 // see partitionLimits
	maxBatch int
	senders  [directSenders]*directProducer
}

func newDirectProducers(l *Log, o AppenderOptions, p *packers) *directProducers {
	d := &directProducers{log: l.opts.Server, used: l.usedPartitions, maxBatch: int(o.MaxBatchBytes)}
	for i := range d.senders {
		d.senders[i] = newDirectProducer(d.log, o, p)
	}
	return d
}

func (d *directProducers) of(partition int32) *directProducer {
	return d.senders[partition%directSenders]
}

func (d *directProducers) produce(r *Record, size int, p patience, done func(*Record, error)) {
	topic, err := d.log.Writable(r.Topic)
	if size = encodedSize(r, size); err == nil && size+batch.HeaderBytes > d.maxBatch {
		err = kerr.MessageTooLarge
	}
	if err != nil {
		done(r, err)
		return
	}
	r.Partition = Partition(r.Key, d.used(r.Topic, topic.Partitions))
	d.of(r.Partition).produce(r, size, p, done)
}

func (d *directProducers) produceAll(all []Record, size int, p patience, done func(*Record, error)) {
	topic, err := d.log.Writable(all[0].Topic)
	for i := range all {
		if err == nil && encodedSize(&all[i], recordSize(&all[i]))+batch.HeaderBytes > d.maxBatch {
			err = kerr.MessageTooLarge
		}
	}
	if err != nil {
		done(nil, err)
		return
	}
	used, partitions := d.used(all[0].Topic, topic.Partitions), make([]int32, 0, 16)
	for i := range all {
		if i > 0 && bytes.Equal(all[i].Key, all[i-1].Key) {
			all[i].Partition = all[i-1].Partition
			continue
		}
		all[i].Partition = Partition(all[i].Key, used)
		if !slices.Contains(partitions, all[i].Partition) {
			partitions = append(partitions, all[i].Partition)
		}
	}
	each := whenAll(len(partitions), done)
	for _, at := range partitions {
		d.of(at).produceAll(all, topicPartition{all[0].Topic, at}, size/len(partitions), p, each)
	}
}

// Release implements syncwait.Writer.
func (d *directProducers) Release() {
	for _, s := range d.senders {
		s.sender.release()
	}
}

func (d *directProducers) flush(ctx context.Context) error {
	for _, s := range d.senders {
		if err := s.flush(ctx); err != nil {
			return err
		}
	}
	return nil
}

func (d *directProducers) close() {
	for _, s := range d.senders {
		s.close()
	}
}
