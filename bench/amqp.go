package bench

import (
	"context"
	"fmt"
	"io"
	"time"
)

// AMQPOptions describe a run that sends telemetry to one node over AMQP and over MQTT, in
// alternating rounds. Both protocols use TLS and the same load generator, and a message is
// acknowledged only after the log has synced it.
type AMQPOptions struct {
	LoadOptions
	Batch  int // messages per batch
	Rounds int
	// Idle, if above 0, measures the memory of that many idle connections instead.
	Idle   int
	Settle time.Duration // how long to wait before memory is measured
}

// AMQP compares telemetry over AMQP with telemetry over MQTT.
func AMQP(ctx context.Context, o AMQPOptions, out io.Writer) error {
	if o.Idle > 0 {
		return o.measureIdle(ctx, out)
	}
	return o.measure(ctx, out)
}

// MaxLoadWindow is the AMQP credit that a device is guaranteed to have.
const MaxLoadWindow = 50

func (o *AMQPOptions) measure(ctx context.Context, out io.Writer) error {
	n, err := o.start(ctx)
	if err != nil {
		return err
	}
	defer n.Close()
	devices, err := n.createDevices(ctx, "bench", o.Connections)
	if err != nil {
		return err
	}
	kinds := []struct {
		name string
		wire loadWire
		load LoadOptions
		per  int
		rate []float64
	}{
		{name: "MQTTPublish", wire: mqttWire{}, load: o.LoadOptions, per: 1},
		{name: "AMQPPublish", wire: amqpWire{batch: 1}, load: o.LoadOptions, per: 1},
		{name: fmt.Sprintf("AMQPPublish/batch=%d", o.Batch), wire: amqpWire{batch: o.Batch}, load: o.LoadOptions, per: o.Batch},
	}
	kinds[2].load.Window = min(o.Window, 4) // with fewer the node waits for its disk at times
	for range o.Rounds {
		for i := range kinds {
			k := &kinds[i]
			if err := n.Rest(ctx); err != nil {
				return err
			}
			r, err := runRound(ctx, n, k.wire, devices, &k.load)
			if err != nil {
				return fmt.Errorf("%s: %w", k.name, err)
			}
			rate := float64(r.acked) * float64(k.per) / r.elapsed.Seconds()
			k.rate = append(k.rate, rate)
			fmt.Fprintf(out, "Benchmark%s/conns=%d/window=%d \t%d\t%.1f ns/op\t%.0f msgs/s\t%.2f server-cpus\t%.0f p50-µs\t%.0f p99-µs\n",
				k.name, len(devices), k.load.Window, r.acked*int64(k.per), 1e9/rate, rate, r.serverCPU,
				float64(r.quantile(0.5).Microseconds()), float64(r.quantile(0.99).Microseconds()))
		}
	}
	mqtt := kinds[0].rate
	_, err = fmt.Fprintf(out, "REPORT\tmqtt_msgs_s=%.0f\tamqp_msgs_s=%.0f\tamqp_batch_msgs_s=%.0f\tratio=%.3f\tbatch_ratio=%.3f\n",
		Median(mqtt), Median(kinds[1].rate), Median(kinds[2].rate), Median(ratios(kinds[1].rate, mqtt)), Median(ratios(kinds[2].rate, mqtt)))
	return err
}

// ratios compares what was measured in the same round: a machine that others share is slower in
// one than in the next.
func ratios(a, b []float64) []float64 {
	r := make([]float64, len(a))
	for i := range r {
		r[i] = a[i] / b[i]
	}
	return r
}

// measureIdle compares what a connection adds to the size of a node.
func (o *AMQPOptions) measureIdle(ctx context.Context, out io.Writer) error {
	var each []float64
	for _, k := range []struct {
		name string
		wire loadWire
	}{{"MQTTIdle", mqttWire{}}, {"AMQPIdle", amqpWire{batch: 1}}} {
		kib, err := o.idleOnce(ctx, k.name, k.wire, out)
		if err != nil {
			return fmt.Errorf("%s: %w", k.name, err)
		}
		each = append(each, kib)
	}
	_, err := fmt.Fprintf(out, "REPORT\tmqtt_kib=%.1f\tamqp_kib=%.1f\tratio=%.3f\n", each[0], each[1], each[1]/each[0])
	return err
}

func (o *AMQPOptions) idleOnce(ctx context.Context, name string, wire loadWire, out io.Writer) (kib float64, err error) {
	n, err := o.start(ctx)
	if err != nil {
		return 0, err
	}
	defer n.Close()
	devices, err := n.createDevices(ctx, "bench", o.Idle)
	if err != nil {
		return 0, err
	}
	before, err := n.footprint(ctx, o.Settle)
	if err != nil {
		return 0, err
	}
	conns, err := connectAll(ctx, n, wire, devices, true)
	defer closeAll(conns)
	if err != nil {
		return 0, err
	}
	after, err := n.footprint(ctx, o.Settle)
	if err != nil {
		return 0, err
	}
	kib = (after.rss - before.rss) / float64(o.Idle) / 1024
	_, err = fmt.Fprintf(out, "Benchmark%s/tls/subscriptions=1 \t%d\t%.2f rss-KiB/conn\t%.2f heap-KiB/conn\t%.2f stack-KiB/conn\t%.1f rss-before-MB\t%.1f rss-after-MB\n",
		name, o.Idle, kib, (after.heap-before.heap)/float64(o.Idle)/1024, (after.stack-before.stack)/float64(o.Idle)/1024, before.rss/(1<<20), after.rss/(1<<20))
	return kib, err
}
