package counter

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/persistence/eventlog"
)

// compareWithFlink runs the same job on Flink with each of its state backends, and checks the counts. Like an
// actor's state, the state in RocksDB can exceed the memory. The backend hashmap keeps all state in Java's heap.
func (r *run) compareWithFlink(ctx context.Context, out io.Writer) error {
	if _, _, err := bench.RunPeerScript(ctx, r.Flink, "--build"); err != nil {
		return err
	}
	for _, backend := range []string{"rocksdb", "hashmap"} {
		if err := r.measureFlink(ctx, backend, out); err != nil {
			return fmt.Errorf("cannot measure Flink with %s: %w", backend, err)
		}
	}
	return nil
}

func (r *run) measureFlink(ctx context.Context, backend string, out io.Writer) error {
	topic := r.output + "-" + backend
	if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: topic, Partitions: partitions}); err != nil {
		return err
	}

	job := bench.FlinkJob{
		Name: "counter", Seeds: r.hub.Kafka, In: r.In, Out: topic,
		Options: []string{backend, fmt.Sprint(r.Records), fmt.Sprint(r.Renew), fmt.Sprint(r.Grace.Milliseconds())},
	}
	printed, _, err := job.Run(ctx, r.Flink, r.Dir)
	if err != nil {
		return err
	}
	nanoseconds, err := strconv.ParseFloat(printed, 64)
	if err != nil {
		return fmt.Errorf("the script printed no CPU time: %w", err)
	}

	if err := r.expect(ctx, topic, 0, r.counts); err != nil {
		return err
	}
	bench.Report(out, fmt.Sprintf("FlinkKeyedFunction/keys=%d/renew=%t/state=%s", r.Keys, r.Renew, backend), int64(r.Records), nanoseconds/1e3, "cpu-s/M")
	return nil
}
