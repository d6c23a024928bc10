package operators

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/bench"
)

// LargeJoinOptions describe a join with more state than the node has memory.
type LargeJoinOptions struct {
	NodeOptions
	State   int64 // bytes of text that the join must keep
	Memory  int64 // the node's limits.total_memory
	Confine bool  // a control group enforces Memory too
	Compare bool  // run the join again on a node that has memory for the whole state
}

// largeJoinQuery keeps every order with its note until the shipments come. No shipment is written
// before the last order, so the join holds all orders at once.
const largeJoinQuery = `SELECT o.id, o.note INTO shipped FROM orders o TIMESTAMP BY ts
	JOIN shipments s TIMESTAMP BY ts ON o.id = s.id AND DATEDIFF(hour, o, s) BETWEEN 0 AND 2`

const (
	noteBytes   = 1000
	shipEvery   = 10 // one order in so many has a shipment
	orderPeriod = 10 * time.Minute
	maxState    = 1 << 40
)

// note returns the text of an order, which is random so that compression saves little.
func note(id int) string {
	r, raw := rand.NewPCG(uint64(id), 0), make([]byte, 0, noteBytes)
	for len(raw) < noteBytes*3/4 {
		raw = binary.LittleEndian.AppendUint64(raw, r.Uint64())
	}
	return base64.StdEncoding.EncodeToString(raw)[:noteBytes]
}

// LargeJoin prints a Go benchmark line with the peaks of the join's state and of the node's resident
// memory, the node's CPU time, and the bytes that the node has written, including its embedded log. It
// fails if a joined row is missing, repeated or wrong, or if the node exceeds its memory.
func LargeJoin(ctx context.Context, o LargeJoinOptions, out io.Writer) error {
	if o.State < shipEvery*noteBytes || o.State > maxState || o.Memory < 1 {
		return fmt.Errorf("the state must be between %d bytes and 1 TiB, and the memory limit must be positive", shipEvery*noteBytes)
	}
	cpu, err := measureJoin(ctx, o, out)
	if err != nil || !o.Compare {
		return err
	}
	windowMemory := 2*o.State + 256<<20
	o.Memory, o.Confine = 2*windowMemory+2<<30, false
	o.ServeArgs = append(slices.Clone(o.ServeArgs), "--limits.window_memory", fmt.Sprint(windowMemory))
	inMemory, err := measureJoin(ctx, o, out)
	if err == nil && inMemory > 0 {
		fmt.Fprintf(out, "REPORT\tcpu_of_enough_memory=%.2f\n", cpu.Seconds()/inMemory.Seconds())
	}
	return err
}

// measureJoin runs the join on a new node, prints the benchmark line, and returns the node's CPU time.
func measureJoin(ctx context.Context, o LargeJoinOptions, out io.Writer) (_ time.Duration, err error) {
	var node *bench.Node
	if args := o.args("--limits.total_memory", fmt.Sprint(o.Memory)); o.Confine {
		node, err = bench.StartConfinedNode(ctx, o.Memory, o.Binary, o.Dir, o.Host, args...)
	} else {
		node, err = bench.StartNode(ctx, o.Binary, o.Dir, o.Host, args...)
	}
	if err != nil {
		return 0, err
	}
	defer node.Close()
	r, err := connect(ctx, node)
	if err != nil {
		return 0, err
	}
	defer r.log.Close()
	j, began := &largeJoin{run: r, orders: int(o.State / noteBytes)}, time.Now()
	if err = j.write(ctx); err == nil {
		err = j.check(ctx)
	}
	if err != nil {
		return 0, errors.Join(err, node.Failure())
	}
	const mib = 1 << 20
	peak, cpu, written := node.PeakMemory(), node.CPU(), node.BytesWritten()
	fmt.Fprintf(out, "BenchmarkLargeJoin/state=%dMiB/memory=%dMiB\t%d\t%d rows\t%.0f peak-state-MiB\t%d peak-rss-MiB\t%.1f cpu-s\t%.1f s\t%d written-MiB\t%.2f written/state\n",
		o.State/mib, o.Memory/mib, j.orders, j.shipments(), j.peakState/mib, peak/mib, cpu.Seconds(), time.Since(began).Seconds(),
		written/mib, float64(written)/float64(o.State))
	if peak > o.Memory {
		return 0, fmt.Errorf("the node's resident memory reached %d MiB, which is more than its limit of %d MiB", peak/mib, o.Memory/mib)
	}
	return cpu, nil
}

type largeJoin struct {
	*run
	orders    int
	peakState float64 // bytes, as the node reports them
}

func (j *largeJoin) shipments() int { return j.orders / shipEvery }

// write applies the query, and writes all orders and then, an hour later in event time, the shipments.
func (j *largeJoin) write(ctx context.Context) error {
	for _, topic := range []string{"orders", "shipments", "shipped"} {
		if err := j.createTopic(ctx, topic); err != nil {
			return err
		}
	}
	// The topics have no keys, so the rows go through the shuffle topic.
	if err := j.put(ctx, "/pipelines/shipped", map[string]string{"query": largeJoinQuery, "late": tolerance.String(), "key": "none"}); err != nil {
		return err
	}
	start, step := time.Now().Add(-6*time.Hour), orderPeriod/time.Duration(j.orders)
	timeOf := func(id int) time.Time { return start.Add(time.Duration(id) * step) }
	end := fmt.Appendf(nil, `{"ts":%q}`, stamp(start.Add(5*time.Hour)))
	err := j.produce(ctx, "orders", j.orders, func(id int) []byte {
		return fmt.Appendf(nil, `{"id":%d,"ts":%q,"note":"%s"}`, id, stamp(timeOf(id)), note(id))
	})
	if err != nil {
		return err
	}
	err = j.produce(ctx, "shipments", j.shipments(), func(i int) []byte {
		return fmt.Appendf(nil, `{"id":%d,"ts":%q}`, i*shipEvery, stamp(timeOf(i*shipEvery).Add(time.Hour)))
	})
	if err == nil {
		err = j.watch(ctx)
	}
	// The orders end last. While the shipments' topic is empty, its watermark follows that of the
	// orders, so an earlier end would make all shipments late.
	for _, topic := range []string{"shipments", "orders"} {
		if err == nil {
			err = j.produce(ctx, topic, partitions, func(int) []byte { return end })
		}
	}
	return err
}

// produce writes records to the partitions of a topic in turn.
func (j *largeJoin) produce(ctx context.Context, topic string, count int, value func(i int) []byte) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(j.node.Info.Kafka...), kgo.DefaultProduceTopic(topic), kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.RecordDeliveryTimeout(5*time.Minute))
	if err != nil {
		return err
	}
	defer client.Close()
	const batchSize = 2000
	var batch []*kgo.Record
	for i := range count {
		record := &kgo.Record{Partition: int32(i % partitions), Value: value(i)}
		if batch = append(batch, record); len(batch) == batchSize || i == count-1 {
			if err := client.ProduceSync(ctx, batch...).FirstErr(); err != nil {
				return fmt.Errorf("cannot write to the topic %s: %w", topic, err)
			}
			batch = nil
		}
	}
	return nil
}

// watch notes the size of the state.
func (j *largeJoin) watch(ctx context.Context) error {
	state, err := j.node.Metric(ctx, "gemello_pipe_state_bytes")
	j.peakState = max(j.peakState, state)
	return err
}

// check waits for the row of each shipment, and watches the size of the state meanwhile.
func (j *largeJoin) check(ctx context.Context) error {
	seen := make([]bool, j.shipments())
	watch := func() error { return j.watch(ctx) }
	return j.awaitRows(ctx, "shipped", len(seen), watch, func(text []byte) error { return checkShipped(text, seen) })
}

// checkShipped checks a joined row, and marks its shipment as seen.
func checkShipped(text []byte, seen []bool) error {
	var row struct {
		ID   int
		Note string
	}
	err := json.Unmarshal(text, &row)
	switch i := row.ID / shipEvery; {
	case err != nil || row.ID < 0 || row.ID%shipEvery != 0 || i >= len(seen) || row.Note != note(row.ID):
		return fmt.Errorf("the join wrote the wrong row %.100s", text)
	case seen[i]:
		return fmt.Errorf("the join wrote the row of order %d twice", row.ID)
	default:
		seen[i] = true
		return nil
	}
}
