package eventlog

import (
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/internal/nodetime"
)

const (
	// renewAfter is the age from which a producer's client is replaced. It is far below the day after which
	// Kafka forgets, by default, a producer that has not written to a partition.
	renewAfter = time.Hour

	// A client that always has records in flight is drained when its renewal is overdue by drainAfter. New
	// records wait for that, but only for drainTime, because one partition may be down while others work.
	drainAfter = time.Hour
	drainTime  = time.Second
)

// clientProducer is a producer for any log. It uses the Kafka client.
//
// A partition that has forgotten a producer accepts any sequence number. If two batches are in flight and
// the first is lost, the partition stores the second and then refuses the first, so the client sends both
// again under a new epoch: the second batch is stored twice. A new client is safe from that, because it
// waits for a partition's first answer before it sends more. So the client is replaced long before a
// partition can forget it.
type clientProducer struct {
	connect   func() (*kgo.Client, error)
	clock     *nodetime.Clock
	deadlines deliveryDeadlines

	// mu guards the following. It is also held while records are passed to the client, so that no record
	// overtakes the held ones.
	mu      sync.Mutex
	cl      *kgo.Client
	renewAt time.Duration // by clock.Elapsed
	drained chan struct{} // closed when a drain ends; nil: there is none
	held    []heldRecord
}

// heldRecord is a record that waits for others to share a produce request. The client's own linger
// cannot be used, because it would also delay the records that must not wait.
type heldRecord struct {
	record *Record
	done   func(*Record, error)
}

func newClientProducer(l *Log, o AppenderOptions) (*clientProducer, error) {
	options := []kgo.Opt{
		kgo.RecordPartitioner(kgo.BasicConsistentPartitioner(func(string) func(*Record, int) int {
			return func(r *Record, n int) int { return int(Partition(r.Key, l.usedPartitions(r.Topic, int32(n)))) }
		})),
		kgo.RequiredAcks(kgo.AllISRAcks()),
		kgo.ProducerLinger(o.Linger),
		kgo.ProducerBatchMaxBytes(o.MaxBatchBytes),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.UnknownTopicRetries(unknownTopicRetries),
		// Room is counted by the appender, so the client's own limit must not be
		// met first: the client would block a caller that must not wait. The appender
		// rounds a record's share down, so it may admit more than MaxRecords, but never twice as many.
		kgo.MaxBufferedRecords(2*o.MaxRecords + 1),
	}

	reached := &reachedBrokers{}
	connect := func() (*kgo.Client, error) {
		seeds := kgo.SeedBrokers(reached.handOn(l.opts.Seeds)...)
		return newClient(l, append(slices.Clip(options), seeds, kgo.WithHooks(reached))...)
	}

	cl, err := connect()
	if err != nil {
		return nil, err
	}
	return &clientProducer{
		connect: connect, clock: l.opts.Clock, deadlines: deliveryDeadlines{timeout: o.DeliveryTimeout},
		cl: cl, renewAt: l.opts.Clock.Elapsed() + renewAfter,
	}, nil
}

// renew replaces an old client at a moment when no record is in flight, so that the order holds. p.mu must
// be held.
func (p *clientProducer) renew(now time.Duration) {
	if now < p.renewAt || p.cl.BufferedProduceRecords() > 0 {
		return
	}

	// Only invalid options can fail, and these have made the first client.
	if cl, err := p.connect(); err == nil {
		p.cl.Close()
		p.cl = cl
	}
	p.renewAt = now + renewAfter
}

// drainIfOverdue holds new records back until those in flight are done, so that renew gets its moment.
// p.mu must be held.
func (p *clientProducer) drainIfOverdue(now time.Duration) {
	if isOverdue := now-drainAfter >= p.renewAt; !isOverdue {
		return
	}

	cl := p.cl
	p.drained = make(chan struct{})
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), drainTime)
		defer cancel()
		_ = cl.Flush(ctx) // renew sees what is left

		p.mu.Lock()
		defer p.mu.Unlock()

		now := p.clock.Elapsed()
		p.renew(now)
		p.renewAt = max(p.renewAt, now) // or a failed drain would be repeated at once
		p.passHeld()
		close(p.drained)
		p.drained = nil
	}()
}

func (p *clientProducer) produce(r *Record, size int, wait patience, done func(*Record, error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.held = append(p.held, heldRecord{r, done})
	if !wait.holds(size) {
		p.send()
	}
}

func (p *clientProducer) produceAll(all []Record, size int, wait patience, done func(*Record, error)) {
	each := whenAll(len(all), done)
	all = slices.Clone(all)
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range all {
		all[i].Headers = slices.Clone(all[i].Headers)
		p.held = append(p.held, heldRecord{&all[i], each})
	}
	if !wait.holds(size) {
		p.send()
	}
}

// Release implements syncwait.Writer.
func (p *clientProducer) Release() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.send()
}

// send passes the held records on, or leaves that to a drain. p.mu must be held.
func (p *clientProducer) send() {
	if len(p.held) == 0 || p.drained != nil {
		return
	}

	now := p.clock.Elapsed()
	p.renew(now)
	p.drainIfOverdue(now)
	if p.drained == nil {
		p.passHeld()
	}
}

// passHeld passes the held records to the client, which calls their callbacks from its own
// goroutine. p.mu must be held.
func (p *clientProducer) passHeld() {
	for _, h := range p.held {
		p.cl.Produce(p.deadlines.context(), h.record, h.done)
	}
	clear(p.held)
	p.held = p.held[:0]
}

func (p *clientProducer) flush(ctx context.Context) error {
	p.mu.Lock()
	p.send()
	drained := p.drained
	p.mu.Unlock()

	if drained != nil {
		select {
		case <-drained:
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	p.mu.Lock()
	cl := p.cl
	p.mu.Unlock()

	return cl.Flush(ctx)
}

func (p *clientProducer) close() {
	p.mu.Lock()
	p.passHeld()
	cl := p.cl
	p.renewAt = math.MaxInt64 // later records must fail
	p.mu.Unlock()

	cl.Close()
}
