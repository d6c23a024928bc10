package alarmsim

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	maxNodes = 9
	devices  = 10
)

// run is the state of one call of Run.
type run struct {
	o       verify.Options
	hub     *simhub.Hub
	log     *eventlog.Log
	devices []*sensor
	notes   []string // of the confirmed acknowledgements and manual clears; the user's goroutine writes them
	clears  int      // likewise
	pager   *pager
	verdict Verdict

	written    []event // the rows of the topic before nextOffset
	nextOffset int64
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Rounds, Seed,
// Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (v *Verdict, err error) {
	if o.Rounds < 1 {
		return nil, fmt.Errorf("%w: cannot run %d rounds with --alarms; use at least 1", verify.ErrOptions, o.Rounds)
	}
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: cannot run %d nodes with --alarms; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	}
	start := time.Now()
	r := &run{o: o, hub: simhub.New(o)}
	if r.pager, err = startPager(ctx); err != nil {
		return nil, err
	}
	defer r.pager.stop()
	defer r.hub.Close()
	if err := r.setUp(ctx, nodes); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: r.hub.Seeds}); err != nil {
		return nil, err
	}
	defer r.log.Close()
	if err = r.runRounds(ctx); err == nil && r.verdict.Passed() {
		err = r.judge(ctx)
	}
	if err == nil && r.verdict.Passed() {
		err = r.judgeReminders(ctx)
	}
	if err != nil && r.verdict.Passed() { // a fault that was found says more than its consequences
		return nil, err
	}
	v = &r.verdict
	v.Nodes, v.Acknowledgements, v.Clears, v.Elapsed = nodes, len(r.notes)-r.clears, r.clears, time.Since(start)
	return v, nil
}

// topic returns the topic of events. Its name is unique, because runs may share a Kafka cluster.
func (r *run) topic() string { return r.hub.Name + "-alarm-events" }

func (r *run) setUp(ctx context.Context, nodes int) error {
	flags := []string{"--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"), "--log.partitions", "4", "--commit.interval", "100ms", "--routing.private_webhooks"}
	if nodes > 1 {
		flags = append(flags, "--cluster.failure_timeout", "2s")
	}
	if err := r.hub.Launch(ctx, nodes, flags...); err != nil {
		return err
	}
	for i := range devices {
		client, err := r.hub.CreateDevice(ctx, deviceName(i))
		if err == nil && hasTwinLimit(i) {
			patch := map[string]any{"properties": map[string]any{"desired": map[string]int{"limit": twinLimit}}}
			err = r.hub.Call(ctx, http.MethodPatch, "/twins/"+deviceName(i), nil, patch, nil)
		}
		if err != nil {
			return err
		}
		r.devices = append(r.devices, &sensor{number: i, client: client, random: rand.New(rand.NewPCG(r.o.Seed, uint64(i)))})
	}
	if err := r.hub.Call(ctx, http.MethodPut, "/alarms/topic", nil, map[string]string{"topic": r.topic()}, nil); err != nil {
		return err
	}
	for _, sink := range []string{team, boss} {
		definition := map[string]any{"alarms": true, "separate": true, "webhook": r.pager.url + "/" + sink}
		if err := r.hub.Call(ctx, http.MethodPut, "/sinks/"+sink, nil, definition, nil); err != nil {
			return err
		}
	}
	for name, rule := range rules() {
		if err := r.hub.Call(ctx, http.MethodPut, "/alarm-rules/"+name, nil, rule, nil); err != nil {
			return err
		}
	}
	return nil
}

// runRounds runs the rounds while the devices and the user are at work. It ends early at the first
// fault, so that the test's data still shows the cause.
func (r *run) runRounds(ctx context.Context) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, d := range r.devices {
		background.Go(func() { d.send(ctx) })
	}
	background.Go(func() { r.keepAcknowledging(ctx, rand.New(rand.NewPCG(r.o.Seed, 100))) })
	random := rand.New(rand.NewPCG(r.o.Seed, 200))
	for r.verdict.Rounds < r.o.Rounds && r.verdict.Passed() {
		r.verdict.Rounds++
		if err := r.round(ctx, random); err != nil {
			return fmt.Errorf("round %d failed: %w", r.verdict.Rounds, err)
		}
	}
	return nil
}
