package scale

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"time"

	"github.com/gemello/gemello/bench"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const kib, mib = 1 << 10, 1 << 20

// run holds what the steps of a run share.
type run struct {
	Options
	out    io.Writer
	hub    *bench.Hub // nil if the hub was already running
	name   string     // of the hub
	nodes  []*node    // without a node that was killed
	fleet  *fleet
	caller *caller

	registered, loaded usage // before the devices connect, and at the end of the load
	registeredLive     heap  // see liveMemory
	from, to           topicEnds
}

// Run takes the steps in the package's description. The options must be valid.
func Run(ctx context.Context, o Options, out io.Writer) error {
	r := &run{Options: o, out: out}
	if o.Running != nil {
		r.nodes = []*node{{Endpoint: *o.Running}}
	} else {
		if err := r.startHub(ctx); err != nil {
			return err
		}
		defer r.hub.Stop()
	}
	if err := r.prepare(ctx); err != nil {
		return err
	}
	defer r.fleet.close()
	hasDevices := o.Devices > 0
	for _, step := range []struct {
		wanted bool
		take   func(context.Context) error
	}{
		{hasDevices, r.register}, {o.Pipeline, r.startPipeline}, {hasDevices, r.connect}, {true, r.load},
		{true, r.reportMemory}, {true, r.reportTopics}, {o.Kill, r.failover}, {hasDevices, r.audit},
	} {
		if !step.wanted {
			continue
		}
		err := step.take(ctx)
		r.fleet.tally.printProblems(out)
		for _, n := range r.nodes {
			if n.process != nil && ctx.Err() == nil {
				err = errors.Join(n.process.Failure(), err)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *run) startHub(ctx context.Context) (err error) {
	o := r.NodesOptions
	o.Profile = "" // each phase gets its own profiles
	o.ServeArgs = append([]string{"--log.partitions", strconv.Itoa(r.Partitions), "--limits.total_memory", strconv.FormatInt(r.Memory, 10)}, o.ServeArgs...)
	if r.hub, err = bench.StartHub(ctx, o, "scale", r.Nodes, r.Nodes == 1 && !r.SeparateLog); err != nil {
		return err
	}
	r.Kafka = r.hub.Kafka
	for _, n := range r.hub.Nodes {
		r.nodes = append(r.nodes, &node{n.Endpoint(), n})
	}
	return nil
}

// prepare asks for the hub's name and the key of a policy, and creates the fleet.
func (r *run) prepare(ctx context.Context) error {
	var hub struct{ Hub, ConnectionString string }
	admin := r.nodes[0].Admin
	if err := admin.Call(ctx, http.MethodGet, "/status", nil, nil, nil, &hub); err != nil {
		return err
	}
	if err := admin.Call(ctx, http.MethodGet, "/connection-string", url.Values{"policy": {"device"}}, nil, nil, &hub); err != nil {
		return fmt.Errorf("cannot read the key of the policy \"device\": %w", err)
	}
	policy, err := credential.ParseConnectionString(hub.ConnectionString)
	if err != nil {
		return err
	}
	token := credential.Sign(policy.HostName, time.Now().Add(tokenLifetime), policy.Key, policy.KeyName)
	r.name, r.fleet = hub.Hub, newFleet(&r.Options, login{policy.HostName, policy.KeyName + "@sas.root." + policy.HostName, token})
	r.caller = &caller{fleet: r.fleet, acked: map[int]int{}, unsure: map[int]bool{}}
	if _, err := r.topicEnds(ctx); err != nil { // the other figures do not need the log
		fmt.Fprintf(r.out, "# %v\n", err)
		r.Kafka = nil
	}
	return nil
}

func (r *run) report(name string, n int64, metrics ...any) {
	bench.Report(r.out, fmt.Sprintf("Scale%s/devices=%d", name, r.Devices), max(1, n), metrics...) // benchstat rejects 0 iterations
}

func (r *run) connected() float64 { return float64(r.fleet.tally.connected.Load()) }

// perDevice returns the metrics of a phase that handles each device once.
func perDevice(before, after usage, devices float64) []any {
	seconds := after.at.Sub(before.at).Seconds()
	return []any{seconds, "s", devices / seconds, "devices/s", (after.cpu - before.cpu) * 1e6 / devices, "cpu-µs/device"}
}

func (r *run) register(ctx context.Context) error {
	before, after, err := r.measure(ctx, "register", profilePart, r.importDevices)
	if err == nil {
		r.report("Register", int64(r.Devices), perDevice(before, after, float64(r.Devices))...)
	}
	return err
}

func (r *run) resultTopic() string { return r.name + "-temperature-by-site" }

// startPipeline starts the query of the README.
func (r *run) startPipeline(ctx context.Context) error {
	const path = "/pipelines/by-site"
	query := `SELECT $twin.tags.site AS site, COUNT(*) AS n, AVG(temperature) AS avgTemperature, System.Timestamp() AS windowEnd
INTO [` + r.resultTopic() + `]
FROM devices TIMESTAMP BY COALESCE(time, EventEnqueuedUtcTime)
WHERE $twin.tags.site IS NOT NULL
GROUP BY $twin.tags.site, HoppingWindow(second, 60, 5)`
	if _, err := r.nodes[0].call(ctx, http.MethodPut, path, nil, fmt.Appendf(nil, `{"query":%q}`, query), nil); err != nil {
		return err
	}
	return await(ctx, "the pipeline to run", func(ctx context.Context) (bool, error) {
		var status struct{ State string }
		_, err := r.nodes[0].call(ctx, http.MethodGet, path, nil, nil, &status)
		return status.State == "running", err
	})
}

// connectAll connects the fleet. Refused devices try again for as long as each attempt gets at least
// one percent of them in.
func (r *run) connectAll(ctx context.Context) error {
	for {
		waiting := float64(r.Devices) - r.connected()
		if err := r.fleet.connect(ctx, r.nodes, -1); err != nil {
			return err
		}
		if refused := float64(r.Devices) - r.connected(); refused == 0 || refused > 0.99*waiting || !pause.For(ctx, time.Second) {
			return r.catchUp(ctx)
		}
	}
}

// connect measures connectAll.
func (r *run) connect(ctx context.Context) (err error) {
	if r.registeredLive, err = r.liveMemory(ctx, "registered"); err != nil {
		return err
	}
	var after usage
	r.registered, after, err = r.measure(ctx, "connect", profilePart, r.connectAll)
	if err != nil {
		return err
	}
	connected := r.fleet.tally.connected.Load()
	if connected == 0 {
		return errors.New("no device could connect")
	}
	r.report("Connect", connected, append(perDevice(r.registered, after, float64(connected)), connected, "connected", int64(r.Devices)-connected, "refused")...)
	return nil
}

// background runs work until the returned function is called, which waits for work to return.
func background(ctx context.Context, work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var wg sync.WaitGroup
	wg.Go(func() { work(ctx) })
	return func() {
		cancel()
		wg.Wait()
	}
}

// load sends telemetry during the warm-up, the measurement and the timed requests.
func (r *run) load(ctx context.Context) (err error) {
	defer background(ctx, r.fleet.send)()
	pause.For(ctx, r.Warm)
	if r.from, err = r.topicEnds(ctx); err != nil {
		return err
	}
	var messages *outcomes
	before, after, err := r.measure(ctx, "load", r.Duration, func(ctx context.Context) error {
		r.fleet.tally.messages.take()
		r.fleet.tally.skipped.Store(0)
		pause.For(ctx, r.Duration)
		messages = r.fleet.tally.messages.take()
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	if r.to, err = r.topicEnds(ctx); err != nil {
		return err
	}
	lag, err := r.lag(ctx)
	if err != nil {
		return err
	}
	r.reportLoad(before, after, messages, lag)
	if r.Devices > 0 && r.Requests > 0 {
		pace, cancel := context.WithTimeout(ctx, r.Requests)
		defer cancel()
		r.fleet.tally.messages.take()
		r.caller.run(ctx, pace, r.nodes)
		if messages := r.fleet.tally.messages.take(); r.Interval > 0 {
			r.report("Acknowledgement", messages.succeeded, messages.metrics()...)
		}
		updates, methods := r.caller.updates.take(), r.caller.methods.take()
		r.report("TwinUpdate", updates.succeeded, updates.metrics()...)
		if r.MethodDevices > 0 {
			r.report("Method", methods.succeeded, methods.metrics()...)
		}
	}
	r.loaded, err = r.usage(ctx)
	return err
}

// reportLoad prints the cost of the load. A large lag means that a part of that cost was still to come.
func (r *run) reportLoad(before, after usage, messages *outcomes, lag int64) {
	elapsed, cpu := after.at.Sub(before.at), after.cpu-before.cpu
	percent := 100 / elapsed.Seconds()
	metrics := []any{cpu * percent, "cpu-%", (after.ownCPU - before.ownCPU) * percent, "generator-cpu-%", (after.records - before.records) / elapsed.Seconds(), "log-records/s"}
	if after.collectorCPU > 0 && cpu > 0 {
		metrics = append(metrics, 100*(after.collectorCPU-before.collectorCPU)/cpu, "gc-share-%")
	}
	if after.logCPU > 0 {
		metrics = append(metrics, (after.logCPU-before.logCPU)*percent, "log-cpu-%")
	}
	if devices := r.connected(); devices > 0 {
		metrics = append(metrics, cpu*1e3/devices/elapsed.Hours(), "cpu-ms/device-hour")
	}
	if n := float64(messages.succeeded); n > 0 {
		metrics = append(metrics, n/r.Duration.Seconds(), "msg/s", cpu*1e6/n, "cpu-µs/msg", (after.allocations-before.allocations)/n, "allocated-B/msg")
		if after.written > 0 {
			metrics = append(metrics, (after.written-before.written)/n, "written-B/msg")
		}
		metrics = append(metrics, messages.metrics()...)
	}
	r.report("Load", messages.succeeded, append(metrics, r.fleet.tally.skipped.Load(), "skipped", lag, "lag-records")...)
}

// reportMemory prints the memory of all nodes, and what each connected device has added to the
// memory of the registered fleet. The resident size is that under load, and includes garbage.
func (r *run) reportMemory(ctx context.Context) error {
	live, err := r.liveMemory(ctx, "connected")
	if err != nil {
		return err
	}
	devices := r.connected()
	var metrics []any
	add := func(kind string, registered, connected float64) {
		metrics = append(metrics, connected/mib, kind+"-MiB")
		if devices > 0 {
			metrics = append(metrics, registered/mib, kind+"-unconnected-MiB", (connected-registered)/kib/devices, kind+"-KiB/device")
		}
	}
	add("rss", r.registered.resident, r.loaded.resident)
	if r.hub != nil {
		add("live", r.registeredLive.bytes, live.bytes)
		if devices > 0 {
			metrics = append(metrics, (live.objects-r.registeredLive.objects)/devices, "objects/device")
		}
		metrics = append(metrics, r.loaded.peak/mib, "peak-rss-MiB")
	}
	r.report("Memory", int64(devices), metrics...)
	return nil
}
