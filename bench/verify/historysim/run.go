package historysim

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
)

const (
	// maxRounds keeps the clock of a single node within the log's retention.
	maxRounds = 500
	maxNodes  = 9
	devices   = 10
	modules   = 2
)

// run is the state of one call of Run.
type run struct {
	o      verify.Options
	nodes  int
	hub    *simhub.Hub
	ledger *ledger
	edits  editLedger
	edited []*sender
	files  *dayFiles
	trace  *trace
	downs  int // how often a node was killed or stopped
	// phase counts the beginnings and ends of incidents, so it is odd during an incident.
	phase atomic.Int64
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Rounds, Seed,
// Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (v *Verdict, err error) {
	if o.Rounds < 1 || o.Rounds > maxRounds {
		return nil, fmt.Errorf("%w: cannot run %d rounds with --history; use 1 to %d", verify.ErrOptions, o.Rounds, maxRounds)
	}
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: cannot run %d nodes with --history; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	}
	start := time.Now()
	r := &run{o: o, nodes: nodes, ledger: &ledger{}}
	r.hub = simhub.New(o)
	r.files = newDayFiles(filepath.Join(r.location(), "devices"))
	if r.trace, err = newTrace(r.stepsDir()); err != nil {
		return nil, err
	}
	defer r.trace.file.Close()
	defer r.hub.Close()
	if err := r.setUp(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	if err = r.runRounds(ctx); err == nil && !r.ledger.failed() {
		err = r.judge(ctx)
	}
	if err != nil && !r.ledger.failed() { // a fault that was found says more than its consequences
		return nil, err
	}
	v = &r.ledger.verdict
	v.Nodes, v.Elapsed = nodes, time.Since(start)
	return v, nil
}

func (r *run) location() string  { return filepath.Join(r.o.Dir, "history") }
func (r *run) stepsDir() string  { return filepath.Join(r.o.Dir, "steps") }
func (r *run) clockFile() string { return filepath.Join(r.o.Dir, "clock") }

// ownsClock reports whether the hub is one process, whose clock the test can set.
func (r *run) ownsClock() bool { return r.nodes == 1 && len(r.o.Kafka) == 0 }

func (r *run) setUp(ctx context.Context) error {
	flags := []string{
		"--history.location", r.location(), "--history-steps", r.stepsDir(), "--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"),
		"--log.partitions", "4", "--commit.interval", "100ms", "--flush-records", "200",
	}
	if r.ownsClock() {
		flags = append(flags, "--clock-set-by", r.clockFile())
	}
	if r.nodes > 1 {
		flags = append(flags, "--cluster.failure_timeout", "2s")
	}
	if err := r.hub.Launch(ctx, r.nodes, flags...); err != nil {
		return err
	}
	for i := range devices + modules {
		s := &sender{device: fmt.Sprint("device-", i%devices), random: rand.New(rand.NewPCG(r.o.Seed, uint64(i))), byBody: map[string]*message{}}
		if i >= devices {
			s.module = "probe"
		} else if i == devices-1 {
			s.limit = 5 // its latest values must outlast all rounds
		}
		var err error
		if s.client, err = r.hub.CreateDevice(ctx, s.String()); err != nil {
			return err
		}
		r.ledger.senders = append(r.ledger.senders, s)
	}
	if err := r.applyType(ctx); err != nil {
		return err
	}
	r.edited = editedSenders()
	for i, s := range r.edited {
		var err error
		if s.client, err = r.hub.CreateDevice(ctx, s.String()); err != nil {
			return err
		}
		s.random = rand.New(rand.NewPCG(r.o.Seed, uint64(300+i)))
	}
	_, err := r.hub.CreateDevice(ctx, importedDevice)
	return err
}

// runRounds runs the rounds while messages are sent, read, imported and deleted.
// It ends early at the first fault, so that the test's data still shows the cause.
func (r *run) runRounds(ctx context.Context) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, s := range r.ledger.senders {
		background.Go(func() { s.send(ctx, r.ledger) })
	}
	for i, n := range r.hub.Nodes {
		background.Go(func() { r.keepReading(ctx, n, rand.New(rand.NewPCG(r.o.Seed, uint64(100+i)))) })
	}
	for _, s := range r.edited {
		background.Go(func() { r.sendEdited(ctx, s) })
	}
	stopEditing, edited := make(chan struct{}), make(chan error, 1)
	background.Go(func() { edited <- r.keepEditing(ctx, stopEditing, rand.New(rand.NewPCG(r.o.Seed, 400))) })
	if err := r.awaitWork(ctx, 0, copying, merging); err != nil {
		return err
	}
	for number, i := range plan(r.o.Rounds, r.nodes, rand.New(rand.NewPCG(r.o.Seed, 200))) {
		if r.ledger.failed() {
			break
		}
		r.ledger.update(func(v *Verdict) { v.Rounds++ })
		if err := r.round(ctx, number+1, i); err != nil {
			return fmt.Errorf("round %d (a node %s) failed: %w", number+1, i, err)
		}
	}
	close(stopEditing)
	if err := <-edited; err != nil {
		return fmt.Errorf("an import or a deletion failed: %w", err)
	}
	return nil
}

// round makes an incident happen, and ends when the history continues and has been checked.
func (r *run) round(ctx context.Context, number int, i incident) error {
	start := time.Now()
	n, err := r.inject(ctx, i)
	if err != nil {
		return err
	}
	// The node that was hit must answer correctly as soon as it answers at all.
	err = r.read(ctx, n, func(ctx context.Context, rd *reader) error {
		if _, err := rd.checkDevice(ctx, r.ledger.senders[number%len(r.ledger.senders)]); err != nil {
			return err
		}
		return rd.checkCounts(ctx, false)
	})
	if err == nil && !r.ledger.failed() {
		err = r.awaitWork(ctx, 0, copying)
	}
	if err = cmp.Or(err, r.files.check(r.ledger)); err == nil {
		fmt.Fprintf(r.o.Out, "round %d: node %s %s (%s)\n", number, n.Name, i, time.Since(start).Round(100*time.Millisecond))
	}
	return err
}
