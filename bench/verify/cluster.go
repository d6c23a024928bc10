package verify

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/persistence/eventlog"
)

// clusterRun is one RunCluster under way.
type clusterRun struct {
	run
	o          ClusterOptions
	seeds      []string
	ownLog     *child.Process // nil with a Kafka
	nodes      []*node        // those that there should be, by position
	made       int            // nodes that ever were
	front      *front
	units      []*unit
	methods    methods
	commands   commands
	owners     *owners
	silences   *silences
	acks       acknowledgements
	failures   failures
	history    history
	verdict    ClusterVerdict
	processes  []string // names of their logs
	sharedOnce bool     // a cut has waited until every node owns a partition
}

// historyShown is how many lines of the history a failed verdict shows.
const historyShown = 60

// RunCluster starts a log, nodes and clients, goes through the rounds and judges. The error
// says that the run could not be carried out; what it found is in the verdict.
func RunCluster(ctx context.Context, o ClusterOptions) (v *ClusterVerdict, err error) {
	if o, err = o.ensureDefaults(); err != nil {
		return nil, err
	}
	start := time.Now()
	r := &clusterRun{
		o: o, front: newFront(), owners: newOwners(), silences: newSilences(o.Partitions),
		history: history{dir: o.Dir}, verdict: ClusterVerdict{Nodes: o.Nodes, Incidents: map[Incident]int{}, Silence: make([]time.Duration, o.Partitions)},
	}
	r.run = run{
		o: &r.o.Options, hub: o.HubName(), base: began(start),
		rng: rand.New(rand.NewPCG(o.Seed, 1)), ledger: newLedger(), queries: o.queries(),
	}
	defer func() {
		last, e := r.history.write(r.processes, historyShown)
		if err != nil || !r.verdict.Passed() {
			r.verdict.History = last
		}
		err = errors.Join(err, e)
	}()
	// Whoever watches or works ends before the nodes do.
	watching, stop := context.WithCancel(ctx)
	var watchers sync.WaitGroup
	defer r.killAll()
	defer watchers.Wait()
	defer stop()
	if err := r.begin(ctx); err != nil {
		return &r.verdict, err
	}
	defer r.log.Close()
	defer r.feeder.appender.Close()
	for _, watch := range []func(context.Context) error{r.watchOwners, r.watchRows, r.watchNodes} {
		watchers.Go(func() {
			if err := watch(watching); err != nil {
				r.history.add("verify", "%v", err)
			}
		})
	}
	working, rest := context.WithCancel(watching)
	defer rest()
	r.beginWork(working, &watchers)
	rounds := plans(o.Rounds, o.Nodes, o.Only, o.With != "", o.CutLasts, r.rng)
	if o.With != "" {
		planUpgrade(rounds)
	}
	for i, p := range rounds {
		if err := r.round(ctx, i, p); err != nil {
			return &r.verdict, fmt.Errorf("round %d of the simulation (incident: %s) failed: %w", i+1, p, err)
		}
	}
	rest()
	fmt.Fprintf(o.Out, "client requests that failed: %s\n", &r.failures)
	err = r.judge(ctx)
	r.verdict.Elapsed = time.Since(start)
	return &r.verdict, err
}

// begin brings up a log, all nodes at once, pipelines and devices.
func (r *clusterRun) begin(ctx context.Context) error {
	if r.seeds = r.o.Kafka; len(r.seeds) == 0 {
		p, addr, err := StartLog(ctx, &r.o.Options, filepath.Join(r.o.Dir, "log"))
		if err != nil {
			return err
		}
		r.ownLog, r.seeds = p, []string{addr}
		r.processes = append(r.processes, "log")
	}
	if err := child.WriteHubKey(r.keyFile()); err != nil {
		return err
	}
	for range r.o.Nodes {
		n, err := r.newNode()
		if err != nil {
			return err
		}
		if r.o.With != "" {
			n.useBinary(r.o.With)
		}
		r.nodes = append(r.nodes, n)
	}
	if err := r.startAll(ctx, r.nodes); err != nil {
		return err
	}
	var err error
	if r.log, err = eventlog.Open(ctx, eventlog.Options{Seeds: r.seeds}); err != nil {
		return err
	}
	return r.setUp(ctx)
}

func (r *clusterRun) keyFile() string { return filepath.Join(r.o.Dir, "hub.key") }

// each is a query without a window: a row for every message of a device, as soon as its
// partition commits.
func each(hub string) map[string]string {
	return map[string]string{"name": "each", "query": "SELECT deviceId, seq, System.Timestamp() AS arrived INTO " + eachTopic(hub) + " FROM devices"}
}

func eachTopic(hub string) string { return hub + "_each" }

func (r *clusterRun) setUp(ctx context.Context) error {
	for _, topic := range []string{inputTopic(r.hub), eachTopic(r.hub)} {
		if err := r.log.EnsureTopics(ctx, eventlog.TopicSpec{Name: topic, Partitions: inputPartitions}); err != nil {
			return err
		}
	}
	n := r.nodes[0]
	if err := n.call(ctx, http.MethodPut, "/pipelines/each", each(r.hub), nil); err != nil {
		return err
	}
	for i := range r.queries {
		q := &r.queries[i]
		if err := n.call(ctx, http.MethodPut, "/pipelines/"+q.name, q.spec(r.hub), nil); err != nil {
			return err
		}
	}
	r.units = make([]*unit, r.o.Devices)
	g, making := errgroup.WithContext(ctx)
	g.SetLimit(32)
	for i := range r.units {
		g.Go(func() error {
			id, partition := placed("device", i, r.o.Partitions), i%r.o.Partitions
			key, err := r.nodes[i%len(r.nodes)].device(making, id)
			if err != nil {
				return err
			}
			u := newUnit(id, key, partition, r.front.device, &r.methods, &r.commands)
			u.sender = &sender{
				line: u.line, ledger: r.ledger, rng: rand.New(rand.NewPCG(r.o.Seed, uint64(100+i))),
				patience: impatience, timed: r.acks.add, plain: true,
			}
			r.units[i] = u
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, u := range r.units {
		r.fleet.senders = append(r.fleet.senders, u.sender)
	}
	r.feeder = &feeder{topic: inputTopic(r.hub), seq: map[string]int64{}, ledger: r.ledger, rng: rand.New(rand.NewPCG(r.o.Seed, 2))}
	for i := range hubPartitions {
		r.feeder.keys = append(r.feeder.keys, placed("unit", i, inputPartitions))
	}
	var err error
	r.feeder.appender, err = r.log.NewAppender(eventlog.AppenderOptions{})
	return err
}

// beginWork has clients use the hub until ctx ends.
func (r *clusterRun) beginWork(ctx context.Context, all *sync.WaitGroup) {
	for i := range workers {
		rng := rand.New(rand.NewPCG(r.o.Seed, uint64(10_000+i)))
		all.Go(func() { r.work(ctx, rng) })
	}
	for _, u := range r.units[:r.o.Partitions] {
		all.Go(func() { r.beat(ctx, u) })
	}
}
