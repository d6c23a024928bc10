package certificatesim

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/device/credential"
)

const (
	maxNodes   = 9
	maxRounds  = 100
	maxDevices = 1_000_000
	// devicesPerRound is the least number of devices for each round, so that most devices are never banned.
	devicesPerRound = 6
	// parallelDevices is how many devices are at work at a time. It adapts the load to the machine.
	parallelDevices = 64

	// A certificate lasts for about two rounds on a small machine.
	minValidity       = 30 * time.Second
	validityPerDevice = 12 * time.Millisecond
	// faultValidity is the least validity in a run with an injected fault. A certificate that expires
	// during a slow restart is refused anyway, which would hide the fault.
	faultValidity = 9 * time.Minute

	// takesEffect is how long a revocation or a rotation may take to reach all nodes.
	takesEffect = 5 * time.Second
)

// run is the state of one call of Run.
type run struct {
	o        verify.Options
	hub      *simhub.Hub
	groupKey credential.Key
	devices  []*simDevice
	rotated  atomic.Pointer[rotation] // nil until the CA is rotated

	mu      sync.Mutex // guards verdict
	verdict Verdict
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Devices, Rounds,
// Seed, Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	switch {
	case nodes < 1 || nodes > maxNodes:
		return nil, fmt.Errorf("%w: cannot run %d nodes with --certificates; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	case o.Rounds < 2 || o.Rounds > maxRounds:
		return nil, fmt.Errorf("%w: cannot run %d rounds, because devices only enroll in the first; use 2 to %d", verify.ErrOptions, o.Rounds, maxRounds)
	case o.Devices < devicesPerRound*o.Rounds || o.Devices > maxDevices:
		return nil, fmt.Errorf("%w: cannot run %d rounds with %d devices; use %d to %d", verify.ErrOptions, o.Rounds, o.Devices, devicesPerRound*o.Rounds, maxDevices)
	}
	r := &run{o: o, verdict: Verdict{Devices: o.Devices, Nodes: nodes}}
	r.hub = simhub.New(o)
	defer r.hub.Close()
	if err := r.hub.Start(ctx, nodes); err != nil {
		return nil, err
	}
	if err := r.setUp(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	start, random := time.Now(), rand.New(rand.NewPCG(o.Seed, 0))
	for r.verdict.Rounds < o.Rounds && r.verdict.Passed() {
		r.verdict.Rounds++
		if err := r.round(ctx, r.verdict.Rounds, random); err != nil {
			return nil, fmt.Errorf("round %d failed: %w", r.verdict.Rounds, err)
		}
	}
	if r.verdict.Passed() {
		if err := r.checkEnd(ctx); err != nil {
			return nil, fmt.Errorf("cannot read the result from the hub: %w", err)
		}
	}
	r.verdict.Elapsed = time.Since(start)
	return &r.verdict, nil
}

// setUp creates the CA, an enrollment group that issues certificates, and the simulated devices.
func (r *run) setUp(ctx context.Context) error {
	keys, err := credential.NewKeys(cryptorand.Reader)
	if err != nil {
		return err
	}
	r.groupKey = keys.Primary
	for i := range r.o.Devices {
		r.devices = append(r.devices, &simDevice{
			run: r, id: fmt.Sprintf("device-%06d", i+1), source: sourceAddress(i + 1), random: rand.New(rand.NewPCG(r.o.Seed, uint64(i+1))),
		})
	}
	if err := r.hub.Call(ctx, http.MethodPost, "/device-ca", nil, struct{}{}, nil); err != nil {
		return err
	}
	validity := max(minValidity, time.Duration(r.o.Devices)*validityPerDevice)
	if r.o.Fault != "" {
		validity = max(validity, faultValidity)
	}
	group := fmt.Appendf(nil, `{"enrollmentGroupId":"fleet","attestation":{"type":"symmetricKey","symmetricKey":{"primaryKey":%q,"secondaryKey":%q}},"issueCertificates":true,"certificateValidity":"%ds"}`,
		keys.Primary.Reveal(), keys.Secondary.Reveal(), validity/time.Second)
	return r.hub.Call(ctx, http.MethodPut, "/enrollment-groups/fleet", nil, json.RawMessage(group), nil)
}

// round gets every device a new certificate, bans some devices, and kills a node meanwhile. The kill is
// tied to the devices' progress, so that it hits requests in flight on a machine of any speed.
func (r *run) round(ctx context.Context, number int, random *rand.Rand) error {
	start, devices := time.Now(), r.activeDevices()
	random.Shuffle(len(devices), func(i, j int) { devices[i], devices[j] = devices[j], devices[i] })
	bans := planBans(len(devices), random)
	victim, killAt := r.hub.Nodes[random.IntN(len(r.hub.Nodes))], 1+random.Int64N(int64(len(devices)*3/4))
	rotates := number == r.o.Rounds/2

	g, ctx := errgroup.WithContext(ctx)
	var finished atomic.Int64
	kill := make(chan struct{})
	g.Go(func() error {
		return inParallel(ctx, len(devices), func(turn context.Context, i int) error {
			d := devices[i]
			err := d.refresh(turn)
			if b := bans[i]; b != nil && err == nil && !d.lockedOut {
				g.Go(func() error { return d.undergo(ctx, b) }) // it mostly waits, so it takes no turn
			}
			if finished.Add(1) == killAt {
				close(kill)
			}
			return err
		})
	})
	g.Go(func() error {
		select {
		case <-kill:
		case <-ctx.Done():
			return ctx.Err()
		}
		if rotates {
			g.Go(func() error { return r.rotate(ctx) })
		}
		victim.Kill()
		return r.hub.StartNodes(ctx)
	})
	if err := cmp.Or(g.Wait(), r.hub.Failure()); err != nil {
		return err
	}
	what, besides := "renew", ""
	if number == 1 {
		what = "enroll"
	}
	if rotates {
		besides = ", and the CA is rotated"
	}
	fmt.Fprintf(r.o.Out, "round %d: %s is killed while %d devices %s%s (%s)\n", number, victim.Name, len(devices), what, besides, time.Since(start).Round(100*time.Millisecond))
	return nil
}

// activeDevices returns the devices that are not banned.
func (r *run) activeDevices() (devices []*simDevice) {
	for _, d := range r.devices {
		if d.ban == nil {
			devices = append(devices, d)
		}
	}
	return devices
}

// inParallel calls f with the numbers below n, and returns the first error.
func inParallel(ctx context.Context, n int, f func(ctx context.Context, i int) error) error {
	g, calls := errgroup.WithContext(ctx)
	g.SetLimit(parallelDevices)
	for i := 0; i < n && calls.Err() == nil; i++ {
		g.Go(func() error { return f(calls, i) })
	}
	return cmp.Or(g.Wait(), ctx.Err())
}

// count adds one to a counter of the verdict.
func (r *run) count(counter *int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	*counter++
}

// note adds a fault to a counter and to the findings of the verdict.
func (r *run) note(counter *int, format string, args ...any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.verdict.Findings.Note(counter, format, args...)
}
