package pubsub

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"github.com/gemello/gemello/bench"
)

// server is a broker under load.
type server struct {
	name   string
	broker *bench.Broker
	rest   func(context.Context) error // waits until the broker has finished the work of a round
}

// run is one execution of the benchmark.
type run struct {
	Options
	out                     io.Writer
	servers                 []server
	publishers, subscribers []bench.Login // Mosquitto ignores the passwords
}

// Run measures each workload on each broker. It prints a Go benchmark line for every round, and a line with
// the medians for every workload. The options must be valid.
func Run(ctx context.Context, o Options, out io.Writer) error {
	args := slices.Concat([]string{"--mqtt.broker", "--mqtt.passwords_without_tls"}, o.ServeArgs)
	node, err := bench.StartNode(ctx, o.Binary, o.Dir, o.Host, args...)
	if err != nil {
		return err
	}
	defer node.Close()
	r := &run{Options: o, out: out, servers: []server{{"gemello", node.Broker(false), node.Rest}}}
	fmt.Fprintf(out, "client: MQTT 3.1.1 over TCP, QoS 1, clean sessions, %d messages in flight per publisher, %d-byte payloads\n", o.Window, o.Payload)
	if o.Peer {
		window := fmt.Sprintf("max_inflight_messages %d", o.PeerWindow)
		peer, stop, err := bench.StartMosquitto(ctx, o.Dir, o.Host, false, window)
		if err != nil {
			return err
		}
		defer stop()
		r.servers = append(r.servers, server{"mosquitto", peer, func(context.Context) error { return nil }})
		fmt.Fprintf(out, "mosquitto: persistence false, set_tcp_nodelay true, max_queued_messages 0, %s (0 means no limit)\n", window)
	}
	if err := r.createLogins(ctx, node); err != nil {
		return err
	}
	for _, workload := range o.Workloads {
		if err := r.compare(ctx, workload); err != nil {
			return err
		}
	}
	return nil
}

func (r *run) createLogins(ctx context.Context, node *bench.Node) (err error) {
	var user struct{ Name, Secret string }
	if err := node.Call(ctx, http.MethodPost, "/users", []byte(`{"name":"bench","role":"operator"}`), &user); err != nil {
		return fmt.Errorf("cannot create a user: %w", err)
	}
	clients := func(prefix string, count int) (logins []bench.Login) {
		for i := range count {
			logins = append(logins, bench.Login{DeviceID: fmt.Sprintf("%s-%05d", prefix, i), User: user.Name, Password: user.Secret})
		}
		return logins
	}
	r.subscribers, r.publishers = clients("sub", r.Subscribers), clients("pub", r.Publishers)
	if !r.Users {
		r.publishers, err = node.CreateDevices(ctx, "pub", r.Publishers)
	}
	return err
}

// compare runs the rounds of a workload, and prints the medians.
func (r *run) compare(ctx context.Context, workload string) error {
	results := make([][]float64, len(r.servers))
	for round := range r.Rounds {
		for turn := range r.servers {
			i := (round + turn) % len(r.servers) // each broker takes its turn at being first
			result, err := r.round(ctx, &r.servers[i], workload)
			if err != nil {
				return fmt.Errorf("%s on %s: %w", workload, r.servers[i].name, err)
			}
			results[i] = append(results[i], result)
		}
	}
	format := "\t%s_msgs_s=%.0f"
	if workload == Latency {
		format = "\t%s_p99_ms=%.2f"
	}
	fmt.Fprintf(r.out, "REPORT\tworkload=%s", workload)
	for i, s := range r.servers {
		fmt.Fprintf(r.out, format, s.name, bench.Median(results[i]))
	}
	if r.Peer && workload != Latency {
		fmt.Fprintf(r.out, "\tratio=%.2f", bench.Median(results[0])/bench.Median(results[1]))
	}
	fmt.Fprintln(r.out)
	return nil
}

// round measures a workload once, after a warm-up with a tenth of the messages. It returns the deliveries
// per second or, for the workload latency, the 99th percentile in milliseconds.
func (r *run) round(ctx context.Context, s *server, workload string) (float64, error) {
	shape := r.shapeOf(workload)
	conns, err := r.connect(ctx, s.broker, shape)
	if err != nil {
		return 0, err
	}
	l, err := newLoop(newExchange(shape, &r.Options, r.publishers), conns)
	defer l.close()
	if err != nil {
		return 0, err
	}
	if _, err := l.run(ctx, shape.messages/10); err != nil {
		return 0, err
	}
	if err := s.rest(ctx); err != nil {
		return 0, err
	}
	serverCPU, ownCPU := s.broker.Usage().CPU, bench.OwnCPU()
	elapsed, err := l.run(ctx, shape.messages)
	if err != nil {
		return 0, err
	}
	busy, ownCPU := s.broker.Usage().CPU-serverCPU, bench.OwnCPU()-ownCPU
	if err := s.rest(ctx); err != nil { // a node also processes the messages of devices as telemetry
		return 0, err
	}
	deliveries, kind := shape.messages*shape.subscribers, "devices"
	if r.Users {
		kind = "users"
	}
	result := float64(deliveries) / elapsed.Seconds()
	fmt.Fprintf(r.out, "BenchmarkPubSub/workload=%s/server=%s/%s=%d/subscribers=%d \t%d\t%.0f msgs/s\t%.2f server-cpus\t%.2f server-cpu-µs/msg\t%.2f generator-cpus",
		workload, s.name, kind, shape.publishers, shape.subscribers, deliveries, result,
		busy.Seconds()/elapsed.Seconds(), float64((s.broker.Usage().CPU-serverCPU).Microseconds())/float64(deliveries), ownCPU.Seconds()/elapsed.Seconds())
	if workload == Latency {
		ms := func(q float64) float64 { return float64(l.latencies.Quantile(q)) / float64(time.Millisecond) }
		result = ms(0.99)
		fmt.Fprintf(r.out, "\t%.2f p50-ms\t%.2f p99-ms\t%.2f p99.9-ms", ms(0.5), result, ms(0.999))
	}
	fmt.Fprintln(r.out)
	return result, nil
}

// connect returns the connections of the publishers, and then those of the subscribers, which have subscribed.
func (r *run) connect(ctx context.Context, broker *bench.Broker, s shape) ([]net.Conn, error) {
	conns, err := broker.Connect(ctx, slices.Concat(r.publishers[:s.publishers], r.subscribers[:s.subscribers]))
	if err != nil {
		return nil, err
	}
	for _, conn := range conns[s.publishers:] {
		if err := subscribe(conn); err != nil {
			closeAll(conns)
			return nil, fmt.Errorf("cannot subscribe to %s: %w", filter, err)
		}
	}
	return conns, nil
}

func subscribe(conn net.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(stallTimeout)); err != nil {
		return err
	}
	packet := slices.Concat([]byte{0x82, byte(5 + len(filter)), 0, 1, 0, byte(len(filter))}, []byte(filter), []byte{1})
	if _, err := conn.Write(packet); err != nil {
		return err
	}
	var ack [5]byte
	if _, err := io.ReadFull(conn, ack[:]); err != nil {
		return err
	}
	if ack != [5]byte{0x90, 3, 0, 1, 1} {
		return fmt.Errorf("the broker sent % x instead of granting QoS 1", ack)
	}
	return nil
}

func closeAll(conns []net.Conn) {
	for _, conn := range conns {
		conn.Close()
	}
}
