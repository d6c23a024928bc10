package provisioningsim

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/internal/pause"
)

const (
	maxNodes        = 9
	maxFleetDevices = 1_000_000
	fleetGroup      = "fleet"
	// parallelDevices is how many devices register at a time. Each waits a second before it polls,
	// so this is also the highest possible rate per second.
	parallelDevices = 2000
	// parallelStarts is how many devices wait for their first response at a time. It adapts the
	// load to the machine: if all devices started at once, their TLS handshakes would time out on a
	// slow machine, and the durations would mostly measure the queue.
	parallelStarts = 32

	initialTags    = `{"line":{"number":7,"plant":"north"}}`
	initialDesired = `{"interval":30}`
)

// fleetRun is the state of one call of RunFleet.
type fleetRun struct {
	o         verify.Options
	hub       *simhub.Hub
	protocols []string
	scope     string
	groupKey  credential.Key
	outcomes  []outcome // by device
}

// outcome is what a device has learned from its registration.
type outcome struct {
	register.Result
	err  error
	took time.Duration
}

func fleetDeviceID(index int) string { return fmt.Sprintf("device-%06d", index+1) }

// RunFleet runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Devices,
// Rounds, Seed, Kafka and Protocol. With 0 rounds no node is killed, and with an empty protocol the
// devices use all protocols in turn. An error means that the test could not be carried out. What
// the test found is in the verdict.
func RunFleet(ctx context.Context, o verify.Options, nodes int) (*FleetVerdict, error) {
	r := &fleetRun{o: o, protocols: []string{register.MQTT, register.AMQP, register.HTTPS}}
	switch {
	case nodes < 1 || nodes > maxNodes:
		return nil, fmt.Errorf("%w: cannot run %d nodes with --provisioning; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	case o.Devices < 1 || o.Devices > maxFleetDevices:
		return nil, fmt.Errorf("%w: cannot register %d devices; use 1 to %d", verify.ErrOptions, o.Devices, maxFleetDevices)
	case o.Rounds < 0 || o.Rounds > o.Devices:
		return nil, fmt.Errorf("%w: cannot run %d rounds with %d devices; use 0 to %[3]d", verify.ErrOptions, o.Rounds, o.Devices)
	case slices.Contains(r.protocols, o.Protocol):
		r.protocols = []string{o.Protocol}
	case o.Protocol != "":
		return nil, fmt.Errorf("%w: unknown protocol %q; use mqtt, amqp or https", verify.ErrOptions, o.Protocol)
	}
	r.outcomes = make([]outcome, o.Devices)
	r.hub = simhub.New(o)
	defer r.hub.Close()
	if err := r.hub.Start(ctx, nodes); err != nil {
		return nil, err
	}
	if err := r.createGroup(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	start := time.Now()
	if o.Rounds == 0 {
		r.registerAll(ctx, 0, o.Devices, &progress{})
	}
	random := rand.New(rand.NewPCG(o.Seed, 0))
	for number := 1; number <= o.Rounds; number++ {
		if err := r.round(ctx, number, random); err != nil {
			return nil, fmt.Errorf("round %d failed: %w", number, err)
		}
	}
	v := &FleetVerdict{Devices: o.Devices, Nodes: nodes, Kills: o.Rounds, Elapsed: time.Since(start)}
	if err := cmp.Or(ctx.Err(), r.hub.Failure()); err != nil {
		return nil, err
	}
	stored, err := r.readFleet(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot read the result from the hub: %w", err)
	}
	v.judge(r.hub.Host, r.groupKey, r.outcomes, stored)
	return v, nil
}

func (r *fleetRun) createGroup(ctx context.Context) error {
	keys, err := credential.NewKeys(cryptorand.Reader)
	if err != nil {
		return err
	}
	var service struct{ IDScope string }
	if err := r.hub.Call(ctx, http.MethodGet, "/provisioning", nil, nil, &service); err != nil {
		return err
	}
	r.scope, r.groupKey = service.IDScope, keys.Primary
	group := fmt.Appendf(nil, `{"enrollmentGroupId":%q,"attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q,"secondaryKey":%q}},"initialTwin":{"tags":%s,"properties":{"desired":%s}}}`,
		fleetGroup, keys.Primary.Reveal(), keys.Secondary.Reveal(), initialTags, initialDesired)
	return r.hub.Call(ctx, http.MethodPut, "/enrollment-groups/"+fleetGroup, nil, json.RawMessage(group), nil)
}

// progress follows the devices of a round.
//
// The kill is tied to the devices' requests and not to a time, so that it hits registrations in
// flight on a machine of any speed.
type progress struct {
	inFlight atomic.Int64 // devices
	requests atomic.Int64
	killAt   int64         // a number of requests
	kill     chan struct{} // closed at that request
}

// request counts a request that a device is about to send.
func (p *progress) request() {
	if p.requests.Add(1) == p.killAt {
		close(p.kill)
	}
}

// round registers a share of the devices and kills a node meanwhile. In a cluster the node stays
// down in every second round, so that the other nodes have to finish its registrations.
func (r *fleetRun) round(ctx context.Context, number int, random *rand.Rand) error {
	start := time.Now()
	from, to := r.o.Devices*(number-1)/r.o.Rounds, r.o.Devices*number/r.o.Rounds
	// Each device sends at least two requests.
	p := &progress{killAt: 1 + random.Int64N(int64(2*(to-from))), kill: make(chan struct{})}
	victim := r.hub.Nodes[random.IntN(len(r.hub.Nodes))]
	staysDown := len(r.hub.Nodes) > 1 && number%2 == 0

	devices, stop := context.WithCancel(ctx)
	done := make(chan struct{})
	go func() {
		defer close(done)
		r.registerAll(devices, from, to, p)
	}()
	defer func() { stop(); <-done }()
	select {
	case <-p.kill:
	case <-done: // the devices have failed, which the verdict will say
	}
	inFlight, then := p.inFlight.Load(), "restarted at once"
	victim.Kill()
	if staysDown {
		then = "restarted after the round"
		<-done
	}
	if err := r.hub.StartNodes(ctx); err != nil {
		return err
	}
	<-done
	if err := cmp.Or(ctx.Err(), r.hub.Failure()); err != nil {
		return err
	}
	fmt.Fprintf(r.o.Out, "round %d: %s is killed while %d devices are registering, and %s (%s)\n",
		number, victim.Name, inFlight, then, time.Since(start).Round(100*time.Millisecond))
	return nil
}

// registerAll registers the devices with the indexes from up to to, and stores their outcomes.
func (r *fleetRun) registerAll(ctx context.Context, from, to int, p *progress) {
	var g errgroup.Group
	g.SetLimit(parallelDevices)
	starting := make(chan struct{}, parallelStarts)
	for i := from; i < to && ctx.Err() == nil; i++ {
		starting <- struct{}{}
		started := sync.OnceFunc(func() { <-starting })
		g.Go(func() error {
			defer started()
			p.inFlight.Add(1)
			defer p.inFlight.Add(-1)
			r.outcomes[i] = r.registerOne(ctx, i, p, started)
			return nil
		})
	}
	_ = g.Wait() // the errors are in the outcomes
}

// registerOne registers a device, and calls started when its first request has ended.
func (r *fleetRun) registerOne(ctx context.Context, index int, p *progress, started func()) (o outcome) {
	// Without a limit, a registration that stays "assigning" would hang the test.
	ctx, cancel := context.WithTimeout(ctx, 2*simhub.Timeout)
	defer cancel()
	protocol, random := r.protocols[index%len(r.protocols)], rand.New(rand.NewPCG(r.o.Seed, uint64(index+1)))
	listener := protocol
	if protocol != register.HTTPS {
		listener += "s"
	}
	c := &register.Client{
		Scope: r.scope, Protocol: protocol, TLS: r.hub.TLS, RetryFor: simhub.Timeout,
		Address: func() (string, error) { return r.hub.Address(listener, random.IntN) },
		Sleep: func(ctx context.Context, d time.Duration) bool {
			started()
			defer p.request()
			return pause.For(ctx, d)
		},
	}
	id, start := fleetDeviceID(index), time.Now()
	p.request()
	o.Result, o.err = c.Register(ctx, register.Device{ID: id, Key: r.groupKey.Derive(id)})
	o.took = time.Since(start)
	return o
}
