package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/persistence/eventlog"
)

// TakeoverOptions describe a run of three nodes that are killed in turn.
type TakeoverOptions struct {
	NodesOptions
	Kills    int     // 0: 50
	State    int64   // bytes, half of them twins and half windows; 0: 1 GiB
	Standbys int     // copies of each partition
	Rate     float64 // records a second that the windows take meanwhile; 0: 500
}

const (
	takeoverNodes = 3
	// takeoverWithin bounds a take-over: without a copy, state may come from the log.
	takeoverWithin = 10 * time.Minute
	// patchEvery is the time between two patches of a device that does not answer, and
	// patchesOpen how many wait for their answers.
	patchEvery  = 50 * time.Millisecond
	patchesOpen = 64
)

// Takeover prints how long the partitions of a node that is killed are gone: from the kill to
// the first answer to a patch, and to the first committed row of a message, both sent after
// it. Then the node is started again, and the next one is killed when all partitions run and
// have their copies ready.
func Takeover(ctx context.Context, o TakeoverOptions, out io.Writer) error {
	orDefault(&o.Kills, 50)
	orDefault(&o.State, 1<<30)
	orDefault(&o.Rate, 500)
	run, err := o.begin(ctx)
	if err != nil {
		return err
	}
	defer run.end()
	hub, err := run.startHub(ctx, "takeover", takeoverNodes, o.Standbys)
	if err != nil {
		return err
	}
	defer hub.stop()
	r := &takeoverRun{TakeoverOptions: o, hub: hub, out: out, rows: map[string]row{}, input: run.name("messages"), output: run.name("rows")}
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: run.Kafka, ClientID: "gemello-bench"}); err != nil {
		return err
	}
	defer r.log.Close()
	if r.appender, err = r.log.NewAppender(eventlog.AppenderOptions{Linger: 5 * time.Millisecond}); err != nil {
		return err
	}
	defer r.appender.Close()
	if err := r.prepare(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return r.feed(ctx) })
	g.Go(func() error { return r.follow(ctx) })
	g.Go(func() error {
		defer cancel()
		return r.kills(ctx)
	})
	if err := g.Wait(); err != nil {
		return err
	}
	if r.stores, err = hub.stores(); err != nil {
		return err
	}
	r.print()
	return nil
}

// takeoverRun is one run.
type takeoverRun struct {
	TakeoverOptions
	hub      *hubNodes
	log      *eventlog.Log
	appender *eventlog.Appender
	out      io.Writer
	probes   []string // a device of each partition
	input    string   // topic of messages
	output   string   // of the rows of probes

	refused atomic.Pointer[error] // why the log has not taken a message

	mu   sync.Mutex // guards rows
	rows map[string]row

	patched, committed times // of all partitions that were taken over
	stores             int64 // bytes of the state that all nodes have in the end
}

// row is the newest one of a probe.
type row struct {
	kill int
	at   time.Time
}

func (r *takeoverRun) kills(ctx context.Context) error {
	owners, err := r.settled(ctx)
	if err != nil {
		return err
	}
	victim := 0
	for kill := 1; kill <= r.Kills; kill++ {
		lost := owned(owners, victim)
		for ; len(lost) == 0; lost = owned(owners, victim) {
			victim = (victim + 1) % takeoverNodes
		}
		if err := r.kill(ctx, kill, victim, lost); err != nil {
			return fmt.Errorf("failover failed after kill number %d (the benchmark killed node %d): %w", kill, victim+1, err)
		}
		if err := r.hub.start(ctx, victim); err != nil {
			return fmt.Errorf("the node did not restart after kill number %d of the failover test: %w", kill, err)
		}
		if owners, err = r.settled(ctx); err != nil {
			return fmt.Errorf("the cluster did not recover after kill number %d: %w", kill, err)
		}
		victim = (victim + 1) % takeoverNodes
	}
	return nil
}

// owned lists the partitions of a node.
func owned(owners []int, node int) (partitions []int32) {
	for p, owner := range owners {
		if owner == node {
			partitions = append(partitions, int32(p))
		}
	}
	return partitions
}

func (r *takeoverRun) settled(ctx context.Context) ([]int, error) {
	return r.hub.settled(ctx, func(*clusterPartition) bool { return true })
}

// kill kills a node and waits until others have all that it had.
func (r *takeoverRun) kill(ctx context.Context, number, victim int, lost []int32) error {
	ctx, cancel := context.WithTimeout(ctx, takeoverWithin)
	defer cancel()
	var others []*Node
	for i, n := range r.hub.nodes {
		if i != victim {
			others = append(others, n)
		}
	}
	patched, committed := make(times, len(lost)), make(times, len(lost))
	began := time.Now()
	r.hub.nodes[victim].Kill()
	g, ctx := errgroup.WithContext(ctx)
	for i, p := range lost {
		g.Go(func() (err error) {
			patched[i], err = firstPatch(ctx, others, r.probes[p], number, began)
			return err
		})
		g.Go(func() (err error) {
			committed[i], err = r.message(ctx, r.probes[p], number, began)
			return err
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	r.patched, r.committed = append(r.patched, patched...), append(r.committed, committed...)
	fmt.Fprintf(r.out, "# kill %d: node %d had partitions %v: patches after %v, rows after %v\n", number, victim+1, lost, patched, committed)
	return nil
}

// firstPatch returns how long after a kill the first patch is answered of those that are sent to
// the other nodes in turn: one that waits for its answer may have been sent too early to get
// one.
func firstPatch(ctx context.Context, others []*Node, id string, number int, began time.Time) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	var all errgroup.Group
	defer func() {
		cancel()
		_ = all.Wait() // their errors are in last
	}()
	all.SetLimit(patchesOpen)
	answered, last := make(chan time.Duration, patchesOpen), atomic.Pointer[error]{}
	body := fmt.Appendf(nil, `{"tags":{"kill":%d}}`, number)
	t := time.NewTicker(patchEvery)
	defer t.Stop()
	for i := 0; ; i++ {
		all.TryGo(func() error {
			err := others[i%len(others)].Call(ctx, http.MethodPatch, "/twins/"+id, body, nil)
			if err != nil {
				if ctx.Err() == nil { // a patch that was cut short must not hide the node's error
					last.Store(&err)
				}
				return nil
			}
			select {
			case answered <- time.Since(began):
			default: // others were
			}
			return nil
		})
		select {
		case after := <-answered:
			return after, nil
		case <-t.C:
			for _, n := range others {
				if err := n.Failure(); err != nil {
					return 0, err
				}
			}
		case <-ctx.Done():
			err := ctx.Err()
			if e := last.Load(); e != nil {
				err = errors.Join(err, *e)
			}
			return 0, fmt.Errorf("no twin update of device %s succeeded: %w", id, err)
		}
	}
}

// message sends a message after a kill and returns how long after that its row is committed.
func (r *takeoverRun) message(ctx context.Context, id string, number int, began time.Time) (time.Duration, error) {
	value := fmt.Appendf(nil, `{"deviceId":%q,"kill":%d}`, id, number)
	r.appender.Append(ctx, &eventlog.Record{Topic: r.input, Key: []byte(id), Value: value}, r.appended)
	for {
		r.mu.Lock()
		newest := r.rows[id]
		r.mu.Unlock()
		if newest.kill == number {
			return newest.at.Sub(began), nil
		}
		if err := sleep(ctx, 10*time.Millisecond); err != nil {
			return 0, fmt.Errorf("no result row arrived for device %s: %w", id, err)
		}
	}
}

// print prints the figures of all kills.
func (r *takeoverRun) print() {
	state := fmt.Sprintf("Takeover/standbys=%d/state=%dMiB", r.Standbys, r.State>>20)
	for _, of := range []struct {
		name string
		times
	}{{"patch", r.patched}, {"row", r.committed}} {
		report(r.out, state+"/of="+of.name, int64(len(of.times)),
			of.quantile(0.5).Seconds(), "p50-s", of.quantile(0.99).Seconds(), "p99-s", of.quantile(1).Seconds(), "greatest-s",
			float64(r.stores)/(1<<20), "stores-MB")
	}
}
