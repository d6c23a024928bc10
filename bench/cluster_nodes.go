package bench

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/hub/child"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/freeport"
)

// NodesOptions say how a workload runs several nodes, each a process, on one log.
type NodesOptions struct {
	Binary    string   // gemello
	Dir       string   // of all data; empty: the system's temporary directory
	Host      string   // loopback address of log and nodes; empty: 127.0.0.1
	Kafka     []string // seed brokers of the log; empty: gemello log, started for the run
	Keep      bool     // leave the data, and with it what the nodes say: HUB/n1/serve.log and so on
	Profile   string   // file for CPU profiles of nodes, to whose name their hub and number are added
	ServeArgs []string // further flags for gemello serve
	LogArgs   []string // further flags for gemello log
}

// nodesRun is what a workload has for its hubs: a directory and a log.
type nodesRun struct {
	NodesOptions
	log  *logProcess // nil: somebody else's
	mark string      // of this run among others on the same log
}

// begin makes the directory and starts the log.
func (o NodesOptions) begin(ctx context.Context) (r *nodesRun, err error) {
	if r, err = o.beginWithoutLog(); err != nil || len(r.Kafka) > 0 {
		return r, err
	}
	r.log, err = startLog(ctx, o.Binary, filepath.Join(r.Dir, "log"), append([]string{"--listen", net.JoinHostPort(r.Host, "0")}, o.LogArgs...)...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(r.Dir))
	}
	r.Kafka = []string{r.log.addr}
	return r, nil
}

// beginWithoutLog only makes the directory. Unless Kafka is set, a node then runs its embedded log.
func (o NodesOptions) beginWithoutLog() (r *nodesRun, err error) {
	orDefault(&o.Host, "127.0.0.1")
	r = &nodesRun{NodesOptions: o, mark: strings.ToLower(rand.Text()[:6])}
	r.Dir, err = os.MkdirTemp(o.Dir, "gemello-bench-")
	return r, err
}

func (r *nodesRun) end() {
	if r.log != nil {
		r.log.stop()
	}
	if !r.Keep {
		os.RemoveAll(r.Dir)
	}
}

// name makes the name of a hub or topic this run's own.
func (r *nodesRun) name(of string) string { return of + "-" + r.mark }

// hubNodes are the nodes of one hub.
type hubNodes struct {
	run      *nodesRun
	name     string // of the hub, and of the directory that has its nodes
	standbys int
	gossip   []string // by node; none for one alone
	nodes    []*Node  // one that was killed stays until it is started again
}

// startHub starts the nodes of a new hub, all at once.
func (r *nodesRun) startHub(ctx context.Context, name string, nodes, standbys int) (h *hubNodes, err error) {
	h = &hubNodes{run: r, name: r.name(name), standbys: standbys, nodes: make([]*Node, nodes)}
	if err := errors.Join(os.MkdirAll(h.dir(), 0o700), child.WriteHubKey(h.keyFile())); err != nil {
		return nil, err
	}
	if nodes > 1 {
		if h.gossip, err = freeport.Pairs(r.Host, nodes); err != nil {
			return nil, err
		}
	}
	g, each := errgroup.WithContext(ctx)
	for i := range nodes {
		g.Go(func() error { return h.start(each, i) })
	}
	if err := g.Wait(); err != nil {
		h.stop()
		return nil, err
	}
	return h, nil
}

func (h *hubNodes) dir() string     { return filepath.Join(h.run.Dir, h.name) }
func (h *hubNodes) keyFile() string { return filepath.Join(h.dir(), "hub.key") }

func (h *hubNodes) nodeDir(i int) string { return filepath.Join(h.dir(), fmt.Sprintf("n%d", i+1)) }

// start starts a node that does not run, on the data that it has.
func (h *hubNodes) start(ctx context.Context, i int) (err error) {
	args := []string{"--hub", h.name, "--secrets.key_file", h.keyFile()}
	for _, s := range h.run.Kafka {
		args = append(args, "--kafka", s)
	}
	if len(h.gossip) > 0 {
		args = append(args, "--cluster.listen", h.gossip[i], "--cluster.standbys", strconv.Itoa(h.standbys))
	}
	if h.run.Profile != "" {
		args = append(args, "--cpuprofile", fmt.Sprintf("%s.%s-%d", h.run.Profile, h.name, i+1))
	}
	h.nodes[i], err = StartNodeIn(ctx, h.run.Binary, h.nodeDir(i), h.run.Host, append(args, h.run.ServeArgs...)...)
	if err != nil {
		return fmt.Errorf("node %d: %w", i+1, err)
	}
	return nil
}

// stop ends the nodes, whose data nobody needs. Only profiles are written at an orderly end.
func (h *hubNodes) stop() {
	var g errgroup.Group
	for _, n := range h.nodes {
		switch {
		case n == nil:
		case h.run.Profile == "":
			n.Kill()
		default:
			g.Go(func() error {
				n.stop()
				return nil
			})
		}
	}
	_ = g.Wait()
}

// cpu is what the nodes and the run's own log have used, as long as no node was started anew.
func (h *hubNodes) cpu() (all time.Duration) {
	for _, n := range h.nodes {
		all += n.CPU()
	}
	if h.run.log != nil {
		all += h.run.log.CPU()
	}
	return all
}

// stores is the size of what the nodes keep of their cores.
func (h *hubNodes) stores() (bytes int64, err error) {
	for i := range h.nodes {
		size, err := datadir.FolderBytes(filepath.Join(h.nodeDir(i), "data", "cores"))
		if err != nil {
			return 0, err
		}
		bytes += size
	}
	return bytes, nil
}

// clusterStatus is what a workload needs of GET /api/v1/cluster.
type clusterStatus struct {
	Members    []struct{ Process, Address, NoAnswer string }
	Partitions []clusterPartition
}

type clusterPartition struct {
	Partition int32
	Owner     string // process
	State     string
	Lag       struct{ Devices, Pipelines int64 }
	Copies    []struct{ Warm bool }
	Move      *struct{ UnderWay bool }
	TakeOver  *struct{ From string }
}

// steady reports whether the partition runs, and has its copies ready, also at the node that
// would take it over.
func (p *clusterPartition) steady(copies int) bool {
	if p.State != "running" || p.Move != nil && p.Move.UnderWay || copies > 0 && (p.TakeOver == nil || p.TakeOver.From != "copy") {
		return false
	}
	for _, c := range p.Copies {
		if c.Warm {
			copies--
		}
	}
	return copies <= 0
}

// atHome reports whether the partition has also applied all there is, and is where it stays.
func (p *clusterPartition) atHome() bool {
	return p.Move == nil && p.Lag.Devices == 0 && p.Lag.Pipelines == 0
}

// settleWithin bounds the wait for partitions: state may have to be built from the log.
const settleWithin = 15 * time.Minute

// settled waits until all partitions are steady and ok holds for each, twice in a row, as
// nodes need a moment to see what follows when one comes. It returns the owners: the place of
// the node by partition.
func (h *hubNodes) settled(ctx context.Context, ok func(*clusterPartition) bool) (owners []int, err error) {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	copies := min(h.standbys, len(h.nodes)-1)
	for again := false; ; {
		for _, n := range h.nodes {
			if err := n.Failure(); err != nil {
				return nil, err
			}
		}
		var s clusterStatus
		err := h.nodes[0].Call(ctx, http.MethodGet, "/cluster", nil, &s)
		// A node that the others don't know yet may be about to get partitions.
		together := len(s.Members) == len(h.nodes)
		for _, m := range s.Members {
			together = together && m.NoAnswer == ""
		}
		waits := 0
		for i := range s.Partitions {
			if p := &s.Partitions[i]; !p.steady(copies) || !ok(p) {
				waits++
			}
		}
		ready := err == nil && together && waits == 0
		if ready && again {
			return h.owners(&s)
		}
		again = ready
		if e := sleep(ctx, 200*time.Millisecond); e != nil {
			return nil, fmt.Errorf("the cluster did not become ready: %d of %d partitions are not ready, and %d of %d nodes have joined: %w",
				waits, len(s.Partitions), len(s.Members), len(h.nodes), errors.Join(err, e))
		}
	}
}

func (h *hubNodes) owners(s *clusterStatus) ([]int, error) {
	owners, at := make([]int, len(s.Partitions)), map[string]int{}
	for _, m := range s.Members {
		for i, address := range h.gossip {
			if m.Address == address {
				at[m.Process] = i
			}
		}
	}
	for i, p := range s.Partitions {
		node, ok := at[p.Owner]
		if !ok && len(h.nodes) > 1 {
			return nil, fmt.Errorf("partition %d is owned by %s, which is not one of the benchmark's nodes", p.Partition, p.Owner)
		}
		owners[i] = node
	}
	return owners, nil
}
