package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"
)

// MQTT publishes to a node of its own, and to mosquitto in turn with it, from
// one generator on the same machine, and prints rates, their ratio, the time of
// one message at a time, and beside it what a sync of the disk takes.
func MQTT(ctx context.Context, o MQTTOptions, out io.Writer) error {
	o = o.ensureDefaults()
	if o.Floor {
		return mqttFloor(ctx, &o, out)
	}
	if o.Sensors > 0 {
		o.ServeArgs = append(o.ServeArgs, "--mqtt.generic", "--throttle.device_messages", "off")
	}
	own, err := o.startTarget(ctx, "gemello", o.Binary, o.ServeArgs)
	if err != nil {
		return err
	}
	defer own.node.Close()
	targets := []target{own}
	if o.Peer {
		peer, addr, err := startMosquitto(ctx, own.node.dir, o.Host, "")
		if err != nil {
			return err
		}
		defer peer.stop()
		targets = append(targets, target{name: "mosquitto", addr: addr, process: peer, clients: own.clients})
	}
	typed := len(targets)
	if o.Typed {
		t, err := o.startTypedTarget(ctx)
		if err != nil {
			return err
		}
		defer t.node.Close()
		targets = append(targets, t)
	}
	sensors := len(targets)
	if o.Sensors > 0 {
		few := o
		few.Connections, few.Window = 10, 256 // as many as a node takes from one connection
		t, err := few.startTarget(ctx, "sensors", o.Binary, o.ServeArgs)
		if err != nil {
			return err
		}
		defer t.node.Close()
		if err := t.addSensors(ctx, &few, own.clients); err != nil {
			return err
		}
		targets = append(targets, t)
	}
	if o.Baseline != "" {
		baseline, err := o.startTarget(ctx, "baseline", o.Baseline, nil)
		if err != nil {
			return err
		}
		defer baseline.node.Close()
		targets = append(targets, baseline)
	}
	for range o.Rounds {
		for i := range targets {
			if err := ctx.Err(); err != nil {
				return err
			}
			if err := targets[i].round(ctx, &o, out); err != nil {
				return fmt.Errorf("%s: %w", targets[i].name, err)
			}
		}
	}
	for i := range targets {
		if err := targets[i].single(&o, out); err != nil {
			return fmt.Errorf("%s: %w", targets[i].name, err)
		}
	}
	if _, err := diskSync(own.node.dir, o.Payload, out); err != nil {
		return err
	}
	if o.Peer {
		fmt.Fprintf(out, "REPORT\tgemello_msgs_s=%.0f\tmosquitto_msgs_s=%.0f\tratio=%.3f\n",
			Median(targets[0].rates), Median(targets[1].rates), Median(targets[0].rates)/Median(targets[1].rates))
	}
	if o.Typed {
		if problems, _ := targets[typed].node.Metric(ctx, "gemello_type_problems_total"); problems > 0 {
			return fmt.Errorf("the driver could not use %.0f values, so its cost is not that of valid messages", problems)
		}
		if _, err := targets[typed].node.Metric(ctx, "gemello_type_messages_total"); err != nil {
			return fmt.Errorf("the driver has read no message: %w", err)
		}
		fmt.Fprintf(out, "REPORT\ttyped_cpu_vs_untyped=%.2f\n", Median(targets[typed].costs)/Median(targets[0].costs))
	}
	if o.Sensors > 0 {
		fmt.Fprintf(out, "REPORT\tsensors_cpu_vs_direct=%.2f\n", Median(targets[sensors].costs)/Median(targets[0].costs))
	}
	if o.Baseline != "" {
		fmt.Fprintf(out, "REPORT\tcpu_vs_baseline=%.2f\n", Median(targets[0].costs)/Median(targets[len(targets)-1].costs))
	}
	return nil
}

// startTarget starts a node and creates its devices. Unless it fails, the caller closes the node.
func (o *MQTTOptions) startTarget(ctx context.Context, name, binary string, args []string) (t target, err error) {
	node, err := StartNode(ctx, binary, o.Dir, o.Host, args...)
	if err != nil {
		return t, err
	}
	t = target{name: name, addr: node.mqtt, process: node.process, node: node, window: o.Window}
	if t.clients, err = node.createDevices(ctx, "bench", o.Connections); err != nil {
		node.Close()
	}
	return t, err
}

// target is a server under load.
type target struct {
	name    string
	addr    string
	process *process
	node    *Node // nil unless the server is gemello
	clients []mqttClient
	window  int // 0: that of the options
	rates   []float64
	costs   []float64 // CPU microseconds per message, until the server has finished all work for it
}

// addSensors makes gateways of the target's clients, and publishes until all of their sensors exist. The
// direct devices get similar topics, so that both nodes store messages of the same size.
func (t *target) addSensors(ctx context.Context, o *MQTTOptions, direct []mqttClient) (err error) {
	for i := range direct {
		direct[i].topic = fmt.Sprintf("site/%05d", i)
	}
	for i := range t.clients {
		c := &t.clients[i]
		c.topic, c.sensors = "site", (o.Sensors+i)/len(t.clients)
		rule := fmt.Appendf(nil, `{"via":%q,"template":"site/{deviceId}","prefix":"site%d-","create":%d}`, c.id, i, c.sensors)
		err = cmp.Or(err, t.node.Call(ctx, http.MethodPut, "/mqtt/sensors/"+c.id, rule, nil))
		err = cmp.Or(err, announceSensors(t.addr, *c))
	}
	return err
}

// announceSensors publishes at least one message for each sensor of a gateway, and waits for the acknowledgements.
func announceSensors(addr string, gateway mqttClient) error {
	load, err := openLoad(addr, []mqttClient{gateway}, max(gateway.sensors, 1), []byte("{}"))
	if err != nil {
		return err
	}
	defer load.close()
	_, err = load.run(0, 0)
	return err
}

// round measures throughput once, after the server has come to rest.
func (t *target) round(ctx context.Context, o *MQTTOptions, out io.Writer) error {
	orDefault(&t.window, o.Window)
	load, err := openLoad(t.addr, t.clients, t.window, o.message())
	if err != nil {
		return err
	}
	defer load.close()
	before, began := t.cpu(), time.Now()
	r, err := load.run(o.Warm, o.Measured)
	if err != nil {
		return err
	}
	// The server's time is taken over the whole round, warm-up included: its
	// clock ticks are coarse.
	cpu := (t.cpu() - before).Seconds() / time.Since(began).Seconds()
	if t.node != nil {
		if err := errors.Join(t.node.Rest(ctx), t.node.MergeHistory(ctx)); err != nil {
			return err
		}
	}
	cost := micros(t.cpu()-before) / float64(r.total)
	t.rates, t.costs = append(t.rates, r.rate()), append(t.costs, cost)
	report(out, fmt.Sprintf("MQTTPublish/server=%s/conns=%d/window=%d", t.name, len(t.clients), t.window), r.acked,
		1e9/r.rate(), "ns/op", r.rate(), "msgs/s",
		cpu, "server-cpus", cost, "server-cpu-µs/msg", r.cpu.Seconds()/r.elapsed.Seconds(), "generator-cpus",
		micros(r.lat.quantile(0.5)), "p50-µs", micros(r.lat.quantile(0.99)), "p99-µs")
	return nil
}

func (t *target) cpu() time.Duration {
	if t.process == nil {
		return 0
	}
	return t.process.CPU()
}

// single measures one message at a time.
func (t *target) single(o *MQTTOptions, out io.Writer) error {
	load, err := openLoad(t.addr, t.clients[:1], 1, payload(o.Payload))
	if err != nil {
		return err
	}
	defer load.close()
	r, err := load.run(o.Warm/2, o.Measured/2)
	if err != nil {
		return err
	}
	report(out, fmt.Sprintf("MQTTPublish/server=%s/conns=1/window=1", t.name), r.acked,
		1e9/r.rate(), "ns/op", micros(r.lat.quantile(0.5)), "p50-µs", micros(r.lat.quantile(0.99)), "p99-µs")
	return nil
}

func mqttFloor(ctx context.Context, o *MQTTOptions, out io.Writer) error {
	s, err := startAckServer()
	if err != nil {
		return err
	}
	defer s.close()
	t := target{name: "floor", addr: s.addr()}
	for i := range o.Connections {
		id := fmt.Sprintf("bench-%05d", i)
		t.clients = append(t.clients, mqttClient{id: id, topic: "devices/" + id + "/messages/events/"})
	}
	for range o.Rounds {
		if err := t.round(ctx, o, out); err != nil {
			return err
		}
	}
	return t.single(o, out)
}
