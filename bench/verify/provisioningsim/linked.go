package provisioningsim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/bench/register"
	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/internal/pause"
)

// spreadAtATime is how many devices register at a time. With more devices, a slow machine would spend its
// time on their polls.
const spreadAtATime = 250

// linkedWeights returns the weights of the hubs. The first hub is the one where devices register.
func linkedWeights() []int { return []int{1, 1, 2} }

// linkedRun is the state of one call of RunLinked.
type linkedRun struct {
	fleetRun // its hub is hubs[0]
	hubs     []*simhub.Hub
	devices  []*http.Client // for each hub, to connect as a device
	stops    *stopper
	verdict  *LinkedVerdict
	closers  []func()

	mu           sync.Mutex        // guards destinations
	destinations map[string]string // the webhook's answer for each device
}

// RunLinked runs the test of linked hubs with a number of moves. Of the options it uses Binary, Dir, Out,
// Devices, Rounds and Seed. Each move is killed at Rounds of its steps, or at all steps if Rounds is 0.
// An error means that the test could not be carried out. What the test found is in the verdict.
func RunLinked(ctx context.Context, o verify.Options, moves int) (*LinkedVerdict, error) {
	switch {
	case verify.Loopback(0) == verify.Loopback(1):
		return nil, fmt.Errorf("%w: --linked-hubs requires Linux, because each hub needs a loopback address of its own", verify.ErrOptions)
	case o.Devices < 1 || o.Devices > maxFleetDevices:
		return nil, fmt.Errorf("%w: cannot register %d devices; use 1 to %d", verify.ErrOptions, o.Devices, maxFleetDevices)
	case moves < 0 || moves > o.Devices:
		return nil, fmt.Errorf("%w: cannot move %d of %d devices; use 0 to %[3]d", verify.ErrOptions, moves, o.Devices)
	case o.Rounds < 0:
		return nil, fmt.Errorf("%w: cannot run %d rounds; use 0 or more", verify.ErrOptions, o.Rounds)
	}
	r := &linkedRun{
		fleetRun: fleetRun{o: o, protocols: []string{register.MQTT, register.AMQP, register.HTTPS}, outcomes: make([]outcome, o.Devices)},
		stops:    &stopper{}, verdict: &LinkedVerdict{Devices: o.Devices, Moves: moves}, destinations: map[string]string{},
	}
	defer r.close()
	if err := r.start(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hubs: %w", err)
	}
	if err := r.spread(ctx); err != nil {
		return nil, err
	}
	if !r.verdict.Passed() {
		return r.verdict, nil
	}
	if err := r.useWebhook(ctx); err != nil {
		return nil, err
	}
	random := rand.New(rand.NewPCG(o.Seed, 0))
	for indexes := range slices.Chunk(random.Perm(o.Devices)[:moves], movesAtATime) {
		if err := r.moveBatch(ctx, indexes, random); err != nil {
			return nil, err
		}
	}
	return r.verdict, nil
}

func (r *linkedRun) start(ctx context.Context) error {
	var g errgroup.Group
	for i := range linkedWeights() {
		h := &simhub.Hub{Options: r.o, Name: fmt.Sprintf("%s%d", verify.HubPrefix, i+1), Host: verify.Loopback(i)}
		h.Options.Dir = filepath.Join(r.o.Dir, fmt.Sprint("hub", i+1))
		r.hubs, r.closers = append(r.hubs, h), append(r.closers, h.Close)
		g.Go(func() error {
			if err := os.Mkdir(h.Options.Dir, 0o700); err != nil {
				return err
			}
			return h.Start(ctx, 1, "--routing.private_webhooks", "--log.partitions", "2")
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	r.hub = r.hubs[0]
	for i, h := range r.hubs {
		c := &http.Client{Transport: &http.Transport{TLSClientConfig: h.TLS, MaxIdleConnsPerHost: 4 * simhub.ParallelCalls}, Timeout: simhub.Timeout}
		r.devices, r.closers = append(r.devices, c), append(r.closers, c.CloseIdleConnections)
		if i > 0 {
			if err := r.link(ctx, i); err != nil {
				return err
			}
		}
	}
	return r.createGroup(ctx)
}

func (r *linkedRun) close() {
	r.stops.release()
	for _, c := range slices.Backward(r.closers) {
		c()
	}
}

// spread registers all devices, and checks that each hub has its share and nothing else.
func (r *linkedRun) spread(ctx context.Context) error {
	start := time.Now()
	for from := 0; from < r.o.Devices; from += spreadAtATime {
		r.registerAll(ctx, from, min(from+spreadAtATime, r.o.Devices), &progress{})
	}
	if err := cmp.Or(ctx.Err(), r.hub.Failure()); err != nil {
		return err
	}
	took := time.Since(start)
	var hosts []string
	var stored [][]storedDevice
	for _, h := range r.hubs {
		s, err := (&fleetRun{hub: h}).readFleet(ctx)
		if err != nil {
			return fmt.Errorf("cannot read the devices of %s: %w", h.Host, err)
		}
		hosts, stored = append(hosts, h.Host), append(stored, s.devices)
	}
	r.verdict.judgeSpread(hosts, r.outcomes, stored)
	fmt.Fprintf(r.o.Out, "%d devices are spread over hubs with the weights %v: %s (%s)\n",
		r.o.Devices, linkedWeights(), r.verdict.shares(), took.Round(100*time.Millisecond))
	return nil
}

// register registers a device again, with short pauses between its requests.
func (r *linkedRun) register(ctx context.Context, id string) (register.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, simhub.Timeout)
	defer cancel()
	c := &register.Client{
		Scope: r.scope, TLS: r.hub.TLS, RetryFor: simhub.Timeout,
		Address: func() (string, error) { return r.hub.Address("mqtts", rand.IntN) },
		Sleep:   func(ctx context.Context, _ time.Duration) bool { return pause.For(ctx, 100*time.Millisecond) },
	}
	return c.Register(ctx, register.Device{ID: id, Key: r.groupKey.Derive(id)})
}

// forEach calls f for several moves at a time, and returns the first error.
func forEach(moves []*move, f func(*move) error) error {
	var g errgroup.Group
	g.SetLimit(simhub.ParallelCalls)
	for _, m := range moves {
		g.Go(func() error { return f(m) })
	}
	return g.Wait()
}
