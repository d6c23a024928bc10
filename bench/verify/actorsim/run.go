package actorsim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/bench/verify"
	"github.com/gemello/gemello/bench/verify/simhub"
	"github.com/gemello/gemello/persistence/eventlog"
)

const (
	maxNodes                       = 9
	devices, sites                 = 9, 3
	partitions, restoredPartitions = 8, 3
	meanPause                      = 400 * time.Millisecond // between two messages of a device
)

// errFound ends a run at the first fault, so that the test's data still shows the cause.
var errFound = errors.New("the test has found a fault")

// run is the state of one call of Run.
type run struct {
	o         verify.Options
	hub       *simhub.Hub
	log       *eventlog.Log
	devices   []*sensor
	pipelines []*pipeline
	verdict   Verdict

	next        map[place]int64   // the first offsets that the test has not read
	messages    map[int32][]int64 // the offsets of the messages that are still in the device log
	checkpoints map[string][]byte // the newest of each core
	marks       []mark
}

// place is a partition of a topic.
type place struct {
	topic     string
	partition int32
}

type sensor struct {
	name, site   string
	client       *simhub.Device
	random       *rand.Rand
	sent         int
	acknowledged atomic.Int64
}

// Run runs the test on a number of nodes. Of the options it uses Binary, Dir, Out, Rounds, Seed,
// Kafka and Fault. An error means that the test could not be carried out. What the test found is
// in the verdict.
func Run(ctx context.Context, o verify.Options, nodes int) (*Verdict, error) {
	if o.Rounds < 1 {
		return nil, fmt.Errorf("%w: cannot run %d rounds with --actors; use at least 1", verify.ErrOptions, o.Rounds)
	}
	if nodes < 1 || nodes > maxNodes {
		return nil, fmt.Errorf("%w: cannot run %d nodes with --actors; use 1 to %d", verify.ErrOptions, nodes, maxNodes)
	}
	start := time.Now()
	o.Compact = true
	r := &run{o: o, hub: simhub.New(o), verdict: Verdict{Nodes: nodes}}
	defer r.close()
	if err := r.setUp(ctx); err != nil {
		return nil, fmt.Errorf("cannot set up the test hub: %w", err)
	}
	for _, step := range []func(context.Context) error{r.runRounds, r.judge, r.wipeAll, r.restore, r.judge} {
		if err := step(ctx); !r.verdict.Passed() { // a fault that was found says more than its consequences
			break
		} else if err != nil {
			return nil, err
		}
	}
	r.verdict.Elapsed = time.Since(start)
	return &r.verdict, nil
}

func (r *run) close() {
	if r.log != nil {
		r.log.Close()
	}
	r.hub.Close()
	r.log, r.hub.Log, r.hub.Nodes = nil, nil, nil
}

// openLog starts a log unless the options name one. Even a single node gets a separate log, because the
// embedded log would not let the test read and delete the hub's input.
func (r *run) openLog(ctx context.Context) (err error) {
	o := &r.hub.Options
	if len(o.Kafka) == 0 {
		o.Kafka = make([]string, 1)
		if r.hub.Log, o.Kafka[0], err = verify.StartLog(ctx, o, filepath.Join(o.Dir, "log")); err != nil {
			return err
		}
	}
	r.next, r.messages, r.checkpoints = map[place]int64{}, map[int32][]int64{}, map[string][]byte{}
	r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: o.Kafka})
	return err
}

func (r *run) launch(ctx context.Context, partitions int, flags ...string) error {
	flags = append(flags, "--listeners.mqtt", net.JoinHostPort(r.hub.Host, "0"), "--log.partitions", fmt.Sprint(partitions), "--commit.interval", "200ms")
	if r.verdict.Nodes > 1 {
		flags = append(flags, "--cluster.failure_timeout", "2s")
	}
	return r.hub.Launch(ctx, r.verdict.Nodes, flags...)
}

func (r *run) setUp(ctx context.Context) (err error) {
	if err := r.openLog(ctx); err != nil {
		return err
	}
	if err := r.launch(ctx, partitions); err != nil {
		return err
	}
	for i := range devices {
		d := &sensor{name: fmt.Sprint("device-", i), site: fmt.Sprint("site-", i%sites), random: rand.New(rand.NewPCG(r.o.Seed, uint64(i)))}
		if d.client, err = r.hub.CreateDevice(ctx, d.name); err != nil {
			return err
		}
		r.devices = append(r.devices, d)
	}
	r.pipelines = []*pipeline{{name: "by-arrival"}, {name: "by-event", timestamp: "TIMESTAMP BY time"}}
	for _, p := range r.pipelines {
		p.ledger = &ledger{name: p.name, verdict: &r.verdict, accounts: map[string]*account{}}
		if err := r.apply(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// whileSending calls f while the devices send, once each device has a new acknowledgement.
func (r *run) whileSending(ctx context.Context, f func(context.Context) error) error {
	var senders sync.WaitGroup
	defer senders.Wait()
	sending, cancel := context.WithCancel(ctx)
	defer cancel()
	var before [devices]int64
	for i, d := range r.devices {
		before[i] = d.acknowledged.Load()
		senders.Go(func() { d.send(sending) })
	}
	err := r.hub.Retry(ctx, func(context.Context) (bool, error) {
		for i, d := range r.devices {
			if d.acknowledged.Load() == before[i] {
				return true, fmt.Errorf("the hub has acknowledged no message of %s", d.name)
			}
		}
		return false, nil
	})
	if err != nil {
		return err
	}
	return f(ctx)
}

func (s *sensor) send(ctx context.Context) {
	s.client.Send(ctx, simhub.Script{
		Random: s.random,
		Pause:  func() time.Duration { return time.Duration(s.random.Int64N(int64(2 * meanPause))) },
		Next: func() (simhub.Message, bool) {
			s.sent++
			// Many messages have equal times, some are out of order, and a few are late.
			at := time.Now().Add(-time.Duration(s.random.IntN(600)) * time.Millisecond).Truncate(50 * time.Millisecond)
			body := fmt.Sprintf(`{"id":"message %d","site":%q,"time":%q}`, s.sent, s.site, at.UTC().Format(time.RFC3339Nano))
			return simhub.Message{Body: body, Acknowledged: func() { s.acknowledged.Add(1) }}, true
		},
	})
}
