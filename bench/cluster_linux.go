package bench

import (
	"context"
	"fmt"
	"io"

	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	clusterNodes = 3
	// comparedDevices is how many devices are asked one after the other.
	comparedDevices = 48
)

// Cluster prints what the way through a node takes that does not have a device's partition,
// beside the way through the one that has it: for a twin that is read and a method that is
// called over REST, and for reported patches over MQTT. Single requests are sent in turn, so
// that all ways meet the machine as it is.
func Cluster(ctx context.Context, o ClusterOptions, out io.Writer) error {
	o = o.ensureDefaults()
	run, err := o.begin(ctx)
	if err != nil {
		return err
	}
	defer run.end()
	hub, err := run.startHub(ctx, "cluster", clusterNodes, o.Standbys)
	if err != nil {
		return err
	}
	defer hub.stop()
	r := &clusterRun{ClusterOptions: o, hub: hub, out: out}
	if r.owners, err = hub.settled(ctx, (*clusterPartition).atHome); err != nil {
		return err
	}
	if err := r.single(ctx); err != nil {
		return err
	}
	if err := r.rates(ctx); err != nil {
		return err
	}
	fmt.Fprintf(out, "REPORT\tread_more_ms=%.2f\tmethod_more_ms=%.2f\tmethod_more_ms_both=%.2f\tpatch_ratio=%.2f\tpatch_rate_ratio=%.2f\n",
		(r.read[1]-r.read[0])/1e3, (r.method[1]-r.method[0])/1e3, (r.method[2]-r.method[0])/1e3, r.patch[1]/r.patch[0], Median(r.rate[0])/Median(r.rate[1]))
	return nil
}

// clusterRun is one run. The first figure of each kind is that of the owner's way.
type clusterRun struct {
	ClusterOptions
	hub    *hubNodes
	owners []int // by partition
	out    io.Writer

	read, method, patch []float64 // medians, µs
	rate                [2][]float64
}

// owner returns the node that has a device.
func (r *clusterRun) owner(id string) int {
	return r.owners[eventlog.Partition([]byte(id), int32(len(r.owners)))]
}

// single compares single requests.
func (r *clusterRun) single(ctx context.Context) error {
	clients, err := r.hub.nodes[0].createDevices(ctx, "single", 2*comparedDevices)
	if err != nil {
		return err
	}
	var near, far []*askedDevice // connected to their owner, and to another node
	defer func() {
		for _, d := range append(near, far...) {
			d.close()
		}
	}()
	for i := range clients {
		owner := r.owner(clients[i].id)
		other := (owner + 1) % clusterNodes
		at := owner
		if i%2 == 1 {
			at = other
		}
		d, err := dialAsked(ctx, r.hub.nodes[at], &clients[i])
		if err != nil {
			return err
		}
		if d.owner, d.other = owner, other; at == owner {
			near = append(near, d)
		} else {
			far = append(far, d)
		}
	}
	var callers [clusterNodes]*restLoad
	for i, n := range r.hub.nodes {
		if callers[i], err = openREST(n.Info.Admin, 1); err != nil {
			return err
		}
		defer callers[i].close()
	}
	ask := func(node int, method, path string, body []byte) error {
		return callers[node].conns[0].ask(r.hub.nodes[node].restRequest(method, path, body))
	}
	read := func(d *askedDevice, node int) error { return ask(node, "GET", "/api/v1/twins/"+d.id, nil) }
	call := func(d *askedDevice, node int) error {
		return ask(node, "POST", "/api/v1/twins/"+d.id+"/methods", []byte(`{"methodName":"bench","responseTimeoutInSeconds":30,"payload":{"n":1}}`))
	}
	pad := payload(r.Patch)
	r.read, err = r.compare(ctx, "ClusterTwinRead",
		way{"via=owner", func(n int) error { d := near[n%len(near)]; return read(d, d.owner) }},
		way{"via=other", func(n int) error { d := near[n%len(near)]; return read(d, d.other) }})
	if err != nil {
		return err
	}
	r.method, err = r.compare(ctx, "ClusterMethod",
		way{"device=owner/via=owner", func(n int) error { d := near[n%len(near)]; return call(d, d.owner) }},
		way{"device=owner/via=other", func(n int) error { d := near[n%len(near)]; return call(d, d.other) }},
		way{"device=other/via=other", func(n int) error { d := far[n%len(far)]; return call(d, d.other) }})
	if err != nil {
		return err
	}
	r.patch, err = r.compare(ctx, "ClusterPatch",
		way{"device=owner", func(n int) error { return near[n%len(near)].patch(pad) }},
		way{"device=other", func(n int) error { return far[n%len(far)].patch(pad) }})
	return err
}

// compare measures and prints requests, and returns their medians in µs.
func (r *clusterRun) compare(ctx context.Context, name string, ways ...way) ([]float64, error) {
	lats, err := inTurn(ctx, r.Warm, r.Measured, ways)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	medians := make([]float64, len(ways))
	for i := range ways {
		medians[i] = micros(lats[i].quantile(0.5))
		report(r.out, name+"/"+ways[i].name, lats[i].n, medians[i], "p50-µs", micros(lats[i].quantile(0.99)), "p99-µs")
	}
	return medians, nil
}

// rates has the devices of one node patch as fast as they get answers, connected to that node
// and to another in turn.
func (r *clusterRun) rates(ctx context.Context) error {
	all, err := r.hub.nodes[0].createDevices(ctx, "rate", r.Devices)
	if err != nil {
		return err
	}
	var of [clusterNodes][]mqttClient
	owner := 0
	for _, c := range all {
		at := r.owner(c.id)
		if of[at] = append(of[at], c); len(of[at]) > len(of[owner]) {
			owner = at
		}
	}
	clients := of[owner]
	load := newPatchLoad(&TwinOptions{Window: r.Window, Patch: r.Patch, Warm: r.Warm, Measured: r.Measured}, len(clients))
	for range r.Rounds {
		for i, name := range []string{"owner", "other"} {
			if _, err := r.hub.settled(ctx, (*clusterPartition).atHome); err != nil {
				return err
			}
			cpu, number := r.hub.cpu(), load.number
			l, err := load.round(ctx, r.hub.nodes[(owner+i)%clusterNodes], clients, 0, io.Discard)
			if err != nil {
				return fmt.Errorf("the benchmark's twin updates through the %s failed: %w", name, err)
			}
			if _, err := r.hub.settled(ctx, (*clusterPartition).atHome); err != nil { // what is left to do belongs to the cost
				return err
			}
			r.rate[i] = append(r.rate[i], l.rate())
			report(r.out, fmt.Sprintf("ClusterPatchRate/device=%s/conns=%d/window=%d/bytes=%d", name, len(clients), r.Window, r.Patch), l.acked,
				l.rate(), "patches/s", (r.hub.cpu()-cpu).Seconds()/float64(load.number-number)*1e6, "cpu-s/M",
				micros(l.lat.quantile(0.5)), "p50-µs", micros(l.lat.quantile(0.99)), "p99-µs")
		}
	}
	return nil
}
