package agedsim

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"sync"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/internal/dev/pgserver"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	maxNodes = 9
	// maxRounds keeps the model fast, which goes through all messages at each poll.
	maxRounds = 200
	// firstInput is the age by which the devices have sent their first messages.
	firstInput = 4 * time.Second
)

// errFound ends a run at the first fault, so that the test's data still shows the cause.
var errFound = errors.New("the test has found a fault")

// Options say what a run does. Of the common options, it uses Binary, Dir, Out, Rounds, Seed, Kafka and Fault.
type Options struct {
	verify.Options
	Nodes int
	// NodeConfig names a configuration file that tells the nodes how to reach Kafka, so that they can have
	// fewer rights than the test, which deletes records. If it is empty, the nodes connect as the test does.
	NodeConfig string
}

// run is the state of one call of Run.
type run struct {
	o        Options
	hub      *simhub.Hub
	log      *eventlog.Log
	devices  []*sensor
	ledgers  []*ledger
	expiries []*expiry // the device log comes first
	verdict  Verdict
	end      time.Time // the run checks at least the rows up to this time

	next     map[place]int64 // the first offsets that the test has not read
	messages []message
	zones    map[string]string // by device, as far as the test has read the device log

	repaired []feature // they have no ledgers, because only their final tables must be right
	imported []message
	flushed  time.Duration    // the age at which the history was last flushed
	database *pgserver.Server // nil if PostgreSQL is not installed
}

// Run runs the test. An error means that the test could not be carried out. What the test found is in
// the verdict.
func Run(ctx context.Context, o Options) (*Verdict, error) {
	switch {
	case o.Rounds < 1 || o.Rounds > maxRounds:
		return nil, fmt.Errorf("%w: cannot run %d rounds with --aged; use 1 to %d", verify.ErrOptions, o.Rounds, maxRounds)
	case o.Nodes < 1 || o.Nodes > maxNodes:
		return nil, fmt.Errorf("%w: cannot run %d nodes with --aged; use 1 to %d", verify.ErrOptions, o.Nodes, maxNodes)
	case o.NodeConfig != "" && len(o.Kafka) == 0:
		return nil, fmt.Errorf("%w: --node-config requires --kafka", verify.ErrOptions)
	}
	start := time.Now()
	r := &run{o: o, hub: simhub.New(o.Options), verdict: Verdict{Nodes: o.Nodes}, next: map[place]int64{}, zones: map[string]string{}}
	defer r.close()
	for _, step := range []func(context.Context) error{
		r.launch, r.createDevices, r.applyWrongDriver, r.createRepaired, r.createFeatures, r.awaitPipelines, r.planExpiry,
		r.live, r.judge, r.judgeReread, r.judgeRepairs,
	} {
		err := step(ctx)
		if r.verdict.endsRun() { // a fault that was found says more than its consequences
			break
		}
		if err != nil {
			return nil, err
		}
	}
	_, _ = r.countExpired(ctx) // only for the summary
	r.verdict.Elapsed = time.Since(start)
	return &r.verdict, nil
}

func (r *run) close() {
	if r.log != nil {
		r.log.Close()
	}
	r.hub.Close()
	if r.database != nil {
		r.database.Close()
	}
}

// launch starts the log and the nodes. Even a single node gets a separate log, because the embedded log
// keeps the records that its node needs. The log does no housekeeping; see [expiry] for the reason.
func (r *run) launch(ctx context.Context) (err error) {
	const century = "876000h" // a negative interval would also keep transactions from timing out
	o := &r.hub.Options
	if len(o.Kafka) == 0 {
		o.Kafka = make([]string, 1)
		r.hub.Log, o.Kafka[0], err = child.StartLog(ctx, verify.ProcessOptions(o, "log"), o.Binary,
			"--data", filepath.Join(o.Dir, "log"), "--listen", verify.Loopback(0)+":0", "--log-level", "info", "--housekeeping", century)
		if err != nil {
			return err
		}
	}
	r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: o.Kafka})
	if err != nil {
		return err
	}
	r.hub.NodeConfig = r.o.NodeConfig
	return r.hub.Launch(ctx, r.o.Nodes, "--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"), "--log.partitions", fmt.Sprint(partitions),
		"--short-retention", retention.String(), "--history.location", filepath.Join(o.Dir, "history"))
}

func (r *run) createFeatures(ctx context.Context) error {
	if err := r.createAll(ctx, features()); err != nil {
		return err
	}
	// The first long window should span the rounds, but a short run should not have to wait for its end.
	period := 4 * retention
	if r.o.Rounds < 4 {
		period = 3 * retention
	}
	start := time.Now().Truncate(time.Second)
	r.lastUntil(start.Add(period))
	return r.createAll(ctx, longWindows(start, period))
}

// lastUntil makes the run last at least until a time.
func (r *run) lastUntil(t time.Time) {
	if t.After(r.end) {
		r.end = t
	}
}

// live lets the hub grow old and suffer its incidents while the devices send.
func (r *run) live(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	wake := make(chan struct{})
	for _, s := range r.devices {
		senders.Go(func() { s.live(ctx, wake) })
	}
	if err := r.ageTo(ctx, retention); err != nil {
		return err
	}
	if err := r.runRounds(ctx); err != nil {
		return err
	}
	// The journal and the twin history keep their records twice as long as the other topics.
	if err := r.ageTo(ctx, firstInput+2*retention); err != nil {
		return err
	}
	whole, err := r.countExpired(ctx)
	if err != nil {
		return err
	}
	if len(whole) > 0 {
		return fmt.Errorf("the test proves nothing, because no record has expired in the topics %v", whole)
	}
	if err := r.inject(ctx, "at the end: ", r.wipeAll, nil); err != nil {
		return err
	}
	close(wake)
	r.lastUntil(time.Now().Add(hop + firstInput))
	return r.ageUntil(ctx, func() bool { return time.Now().After(r.end) })
}

// judge waits for the last rows, and checks that the model has had all acknowledged messages.
func (r *run) judge(ctx context.Context) error {
	if err := r.awaitRows(ctx, r.end); err != nil {
		return err
	}
	v := &r.verdict
	stored := byDevice.split(r.messages)
	for _, s := range r.devices {
		if acknowledged := s.acknowledged.Load(); int64(len(stored[s.name])) < acknowledged {
			v.Note(&v.Lost, "the log had %d messages of %s, but the hub acknowledged %d", len(stored[s.name]), s.name, acknowledged)
		}
	}
	for _, l := range r.ledgers {
		if len(l.got) == 0 {
			return fmt.Errorf("the test proves nothing about the feature %s, because the messages have caused no row", l.name)
		}
	}
	return nil
}
