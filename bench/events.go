package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

// EventsOptions describe a run of readers of one node's events. First an Event Hubs reader and the
// Kafka client read the whole topic, in alternating rounds. Then readers wait at the end of the
// topic while devices send.
type EventsOptions struct {
	LoadOptions
	Rounds  int
	Readers int // that wait at the end of the topic
	Rate    int // messages per second while they wait
}

// Events compares reading events over AMQP with reading them over Kafka's protocol.
func Events(ctx context.Context, o EventsOptions, out io.Writer) error {
	n, err := o.start(ctx)
	if err != nil {
		return err
	}
	defer n.Close()
	devices, err := n.createDevices(ctx, "bench", o.Connections)
	if err != nil {
		return err
	}
	o.Window = 2
	if _, err := runRound(ctx, n, amqpWire{batch: 100}, devices, &o.LoadOptions); err != nil {
		return fmt.Errorf("cannot fill the log with test messages: %w", err)
	}
	if err := n.Rest(ctx); err != nil {
		return err
	}
	from, err := newEventSource(ctx, n)
	if err != nil {
		return err
	}
	defer from.close()
	kinds := []struct {
		name string
		read func(context.Context) (int64, error)
		rate []float64
	}{{name: "KafkaRead", read: from.readKafka}, {name: "AMQPRead", read: from.readAMQP}}
	for range o.Rounds {
		for i := range kinds {
			k := &kinds[i]
			before, err := n.footprint(ctx, 0)
			if err != nil {
				return err
			}
			began := time.Now()
			count, err := k.read(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", k.name, err)
			}
			took := time.Since(began).Seconds()
			after, err := n.footprint(ctx, 0)
			if err != nil {
				return err
			}
			k.rate = append(k.rate, float64(count)/took)
			fmt.Fprintf(out, "Benchmark%s/partitions=%d \t%d\t%.0f events/s\t%.2f server-cpu-s/M\n",
				k.name, len(from.ends), count, float64(count)/took, (after.cpu-before.cpu).Seconds()/float64(count)*1e6)
		}
	}
	cpu, err := o.watchEnd(ctx, n, from, devices, out)
	if err != nil {
		return err
	}
	kafka, amqp := Median(kinds[0].rate), Median(kinds[1].rate)
	_, err = fmt.Fprintf(out, "REPORT\tkafka_events_s=%.0f\tamqp_events_s=%.0f\tratio=%.3f\tcpu_without=%.3f\tcpu_one=%.3f\tcpu_many=%.3f\tmany_ratio=%.3f\n",
		kafka, amqp, amqp/kafka, cpu[0], cpu[1], cpu[2], cpu[2]/cpu[1])
	return err
}

// watchTime is how long the node is measured with readers at the end of the log.
const watchTime = 10 * time.Second

// watchEnd measures the processors that the node uses with no reader, one and many.
func (o *EventsOptions) watchEnd(ctx context.Context, n *Node, from *eventSource, devices []mqttClient, out io.Writer) (cpu [3]float64, err error) {
	conns, err := connectAll(ctx, n, mqttWire{}, devices, false)
	defer closeAll(conns)
	if err != nil {
		return cpu, err
	}
	sending, stop := context.WithCancel(ctx)
	defer stop()
	failed := make(chan error, len(conns))
	messages := mqttWire{}.messages(telemetry(o.Payload))
	for i, c := range conns {
		go func() {
			failed <- trickle(sending, c, messages(devices[i]), time.Second*time.Duration(len(conns))/time.Duration(o.Rate))
		}()
	}
	for i, readers := range []int{0, 1, o.Readers} {
		got, end, err := from.follow(ctx, readers)
		if err != nil {
			return cpu, err
		}
		before, err := n.footprint(ctx, time.Second)
		if err != nil {
			return cpu, errors.Join(err, end())
		}
		began, had := time.Now(), got()
		after, err := n.footprint(ctx, watchTime)
		took, has := time.Since(began).Seconds(), got()
		if err := errors.Join(err, end()); err != nil {
			return cpu, err
		}
		cpu[i] = (after.cpu - before.cpu).Seconds() / took
		fmt.Fprintf(out, "BenchmarkEventsAtTheEnd/readers=%d \t%d\t%.0f events/s\t%.3f server-cpus\n", readers, has-had, float64(has-had)/took, cpu[i])
	}
	select {
	case err := <-failed:
		return cpu, fmt.Errorf("a simulated device could not send: %w", err)
	default:
		return cpu, nil
	}
}

// trickle sends a message at each interval and reads the acknowledgements.
func trickle(ctx context.Context, c net.Conn, number func([]byte, uint32) []byte, every time.Duration) error {
	go io.Copy(io.Discard, c) //nolint:errcheck // ends with the connection
	tick := time.NewTicker(every)
	defer tick.Stop()
	var b []byte
	for n := uint32(0); ; n++ {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		b = number(b[:0], n)
		if _, err := c.Write(b); err != nil {
			return err
		}
	}
}
