package edgesim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/relay"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	maxNodes   = 9
	maxDevices = 1000
	gatewayID  = "gateway"
	window     = 2 * time.Second
)

// query is that of docs/guides/edge-event-time.md, with GRACE. Its arguments are the topic and the seconds
// of a window.
const query = `SELECT IoTHub.ConnectionDeviceId AS deviceId, COUNT(*) AS n, SUM(seq) AS total, System.Timestamp() AS windowEnd
INTO %s FROM devices TIMESTAMP BY COALESCE(IoTHub.CreationTimeUtc, EventEnqueuedUtcTime) OVER IoTHub.ConnectionDeviceId
GROUP BY IoTHub.ConnectionDeviceId, TumblingWindow(second, %d) GRACE Duration(day, 1)`

// run is the state of one call of Run.
type run struct {
	o        verify.Options
	random   *rand.Rand
	hub      *simhub.Hub
	link     *relay.Relay
	gateway  *simhub.Node
	log      *eventlog.Log
	children []*child
	arrived  arrivals
}

// Run runs the test against a hub with a number of nodes. Of the options it uses Binary, Dir, Out,
// Devices, Rounds, Seed, Kafka and Fault. An error means that the test could not be carried out. What
// the test found is in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	switch {
	case nodes < 1 || nodes > maxNodes:
		return nil, fmt.Errorf("%w: cannot run %d nodes with --edge; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	case o.Devices < 1 || o.Devices > maxDevices:
		return nil, fmt.Errorf("%w: cannot run %d children; use 1 to %d", verify.ErrOptions, o.Devices, maxDevices)
	case o.Rounds < 0:
		return nil, fmt.Errorf("%w: cannot run %d rounds; use 0 or more", verify.ErrOptions, o.Rounds)
	}
	r := &run{o: o, random: rand.New(rand.NewPCG(o.Seed, 0))}
	r.hub = simhub.New(o)
	defer r.close()
	if err := r.start(ctx, nodes); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub and its gateway: %w", err)
	}
	v := &Verdict{Nodes: nodes, Rounds: o.Rounds}
	if err := r.runRounds(ctx); errors.Is(err, errStuck) {
		v.Findings.Note(&v.Lost, "%v", err)
	} else if err != nil {
		return nil, err
	}
	return v, r.judge(ctx, v)
}

// runRounds lets the children send until their messages arrive again after the last failure.
func (r *run) runRounds(ctx context.Context) error {
	var sending sync.WaitGroup
	defer sending.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for _, c := range r.children {
		sending.Go(func() { c.send(ctx, r.gateway, r.hub.Host) })
	}
	if err := r.awaitDelivery(ctx); err != nil {
		return err
	}
	failures := r.plan()
	for i, f := range failures {
		began := time.Now()
		err := f.inject(r, ctx)
		// Some failures hit a system that is still recovering from the one before.
		if err == nil && (r.random.IntN(4) > 0 || i == len(failures)-1) {
			err = r.awaitDelivery(ctx)
		}
		if err != nil {
			return fmt.Errorf("round %d (%s) failed: %w", i+1, f.name, err)
		}
		fmt.Fprintf(r.o.Out, "round %d: %s (%s)\n", i+1, f.name, time.Since(began).Round(100*time.Millisecond))
	}
	return nil
}

func (r *run) start(ctx context.Context, nodes int) (err error) {
	flags := []string{"--log.partitions", "4", "--commit.interval", "100ms"}
	if err := r.hub.Start(ctx, nodes, flags...); err != nil {
		return err
	}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: r.hub.Seeds}); err != nil {
		return err
	}
	if r.link, err = relay.Start(net.JoinHostPort(r.hub.Host, "0")); err != nil {
		return err
	}
	r.retarget()
	definition := map[string]string{"name": "counts", "query": fmt.Sprintf(query, r.results(), window/time.Second), "onLate": "accept", "onOutOfOrder": "accept"}
	if err := r.hub.Call(ctx, http.MethodPut, "/pipelines/counts", nil, definition, nil); err != nil {
		return err
	}
	scope, key, err := r.createDevice(ctx, gatewayID, map[string]any{"capabilities": map[string]bool{"iotEdge": true}})
	if err != nil {
		return err
	}
	for i := range r.o.Devices {
		c := &child{id: fmt.Sprint("child-", i+1), random: rand.New(rand.NewPCG(r.o.Seed, uint64(i)+1))}
		if _, c.key, err = r.createDevice(ctx, c.id, map[string]any{"deviceScope": scope}); err != nil {
			return err
		}
		r.children = append(r.children, c)
	}
	return r.startGateway(ctx, key)
}

func (r *run) createDevice(ctx context.Context, id string, identity map[string]any) (scope string, key credential.Key, err error) {
	var created struct {
		DeviceScope    string
		Authentication struct{ SymmetricKey struct{ PrimaryKey string } }
	}
	identity["deviceId"] = id
	if err := r.hub.Call(ctx, http.MethodPut, "/devices/"+id, nil, identity, &created); err != nil {
		return "", key, err
	}
	key, err = credential.ParseKey(created.Authentication.SymmetricKey.PrimaryKey)
	return created.DeviceScope, key, err
}

func (r *run) startGateway(ctx context.Context, key credential.Key) error {
	file := filepath.Join(r.o.Dir, "connection")
	connection := credential.ConnectionString{HostName: r.link.Addr(), DeviceID: gatewayID, Key: key}
	if err := os.WriteFile(file, []byte(connection.Reveal()), 0o600); err != nil {
		return err
	}
	free := net.JoinHostPort(r.hub.Host, "0")
	r.gateway = simhub.NewNode(&r.o, "gateway", "edge", "run", "--hostnames", r.hub.Host, "--connection", file, "--hub-ca", r.hub.Nodes[0].Ready().CA,
		"--edge.keep_alive", "1s", "--edge.engine", filepath.Join(r.o.Dir, "no-engine"), "--commit.interval", "100ms",
		"--listeners.admin", free, "--listeners.mqtt", free, "--listeners.mqtts=", "--listeners.https=", "--listeners.amqps=")
	return r.restartGateway(ctx)
}

func (r *run) restartGateway(ctx context.Context) error {
	if err := r.gateway.Failure(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	r.gateway.Kill()
	return r.gateway.Start(ctx, &r.o)
}

// retarget points the link at the nodes that are ready. A node has new ports after each start.
func (r *run) retarget() {
	var targets []string
	for _, n := range r.hub.Nodes {
		if info := n.Ready(); info != nil {
			targets = append(targets, info.Listen["https"][0])
		}
	}
	r.link.SetTargets(targets...)
}

func (r *run) results() string { return r.hub.Name + "_counts" }

// failure returns an error if the test was interrupted, or if a process has exited by itself.
func (r *run) failure(ctx context.Context) error {
	return cmp.Or(ctx.Err(), r.hub.Failure(), r.gateway.Failure())
}

func (r *run) close() {
	if r.gateway != nil {
		r.gateway.Kill()
	}
	if r.link != nil {
		r.link.Close()
	}
	if r.log != nil {
		r.log.Close()
	}
	r.hub.Close()
}
