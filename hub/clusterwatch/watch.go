package clusterwatch

import (
	"cmp"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/internal/shellword"
)

// How long a condition must last before it is reported.
const (
	// goneAfter lets the resignation of a node that has stopped cleanly arrive through the log.
	goneAfter = time.Second
	// cutOffAfter is longer than a dead node is still heard through the log. It also gives a
	// process that starts the time to meet the nodes that it has never seen.
	cutOffAfter = 5 * time.Second
	// unservedAfter is longer than a planned move or an ordinary failover takes.
	unservedAfter = 3 * time.Second
)

// States of a node that is a member; those of absent nodes are in package api.
const (
	nodeUp    = "up"
	nodeNoLog = "no log"
	nodeAside = "stepped aside"
)

// Watch follows the state of the log, the other nodes and the partitions.
//
// It is given the node's Outlook a few times a second. A bad condition is reported once it has
// lasted long enough, and each change is logged. Health, status, the cluster view and the
// metrics all read the result, so they agree with each other and with the log, and none of them
// has to wait for the part that is broken.
type Watch struct {
	logger *slog.Logger

	mu         sync.Mutex // guards the following
	noLogSince time.Time  // zero: the log answers
	hadOthers  bool       // another node has been seen since this one started
	nodes      map[string]*watchedNode
	partitions map[int32]*watchedPartition // those in trouble
}

// watchedNode is another node of the hub.
type watchedNode struct {
	api.AbsentNode           // State is "" until there is something to report
	met            bool      // it has been a member
	missed         time.Time // since when it is not a member; zero: it is
}

// watchedPartition is a partition that requests of this node do not get to.
type watchedPartition struct {
	actors.PartitionOutlook
	since    time.Time
	reported bool
}

// New returns a Watch that has nothing to report until it runs.
func New(logger *slog.Logger) *Watch {
	return &Watch{logger: logger, nodes: map[string]*watchedNode{}, partitions: map[int32]*watchedPartition{}}
}

// observe takes what the node knows at a moment.
func (w *Watch) observe(o *actors.Outlook, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch lost := !w.noLogSince.IsZero(); {
	case o.LogSilent && !lost:
		w.noLogSince = now
		w.logger.Error("the log is not responding; this node cannot acknowledge messages from devices, so check the log's brokers and the network")
	case !o.LogSilent && lost:
		w.logger.Info("the log is responding again", "after", now.Sub(w.noLogSince).Round(time.Second))
		w.noLogSince = time.Time{}
	}
	w.observeNodes(o, now)
	w.observePartitions(o, now)
}

func (w *Watch) observeNodes(o *actors.Outlook, now time.Time) {
	// A node has two processes for a moment when it restarts. A member counts before one that is
	// only heard, and a newer process before an older one: Live is sorted by start.
	live := map[string]actors.Reach{}
	for _, r := range o.Live {
		if r.Member || !live[r.Node].Member {
			live[r.Node] = r
		}
	}
	known := map[string]api.AbsentNode{}
	for _, p := range o.Expected {
		known[p.Node] = api.AbsentNode{Node: p.Node, Process: p.Name, Address: p.Address}
	}
	for name, r := range live {
		known[name] = api.AbsentNode{Node: name, Process: r.Process, Address: known[name].Address}
	}
	delete(known, o.Self)
	for name, n := range w.nodes {
		if _, ok := known[name]; ok {
			continue
		}
		delete(w.nodes, name)
		if n.State == api.NodeGone {
			w.logger.Info("node was removed from the cluster or replaced", "node", name)
		} else if n.State != "" {
			w.logger.Info("node left the hub", "node", name)
		}
	}
	for name, k := range known {
		n := w.nodes[name]
		if n == nil {
			n = &watchedNode{AbsentNode: k}
			w.nodes[name] = n
		}
		r, heard := live[name]
		w.hadOthers = w.hadOthers || heard
		state, restarted := n.judge(r, heard, now), r.Member && n.Process != k.Process
		n.Process, n.Address = k.Process, k.Address
		if state != n.State || restarted {
			w.logChange(n, state, restarted)
			n.State, n.Since = state, cmp.Or(n.missed, now).UTC()
		}
	}
}

// judge returns the state to report. r is the node's live process, if it is heard.
func (n *watchedNode) judge(r actors.Reach, heard bool, now time.Time) string {
	if r.Member {
		n.met, n.missed = true, time.Time{}
		return memberState(r.NoLog, r.Aside)
	}
	if n.missed.IsZero() {
		n.missed = now
	}
	switch away := now.Sub(n.missed); {
	case !heard && (away >= cutOffAfter || n.met && away >= goneAfter):
		return api.NodeGone
	case heard && away >= cutOffAfter:
		return api.NodeCutOff
	}
	return n.State
}

func memberState(noLog, aside bool) string {
	switch {
	case noLog:
		return nodeNoLog
	case aside:
		return nodeAside
	}
	return nodeUp
}

// logChange logs that a node gets a new state.
func (w *Watch) logChange(n *watchedNode, state string, restarted bool) {
	logger := w.logger.With("node", n.Node, "process", n.Process)
	switch {
	case state == api.NodeGone:
		logger.Warn("node went down without being drained; the remaining nodes take over its partitions", "address", n.Address, "next", ForgetAdvice(n.Node))
	case state == api.NodeCutOff:
		logger.Warn("node is running, but this node cannot reach it; check the network and the firewall between the nodes", "address", n.Address)
	case state == nodeNoLog:
		logger.Warn("node cannot reach the log, so that node cannot store device messages; check its connection to the log's brokers")
	case state == nodeAside:
		logger.Warn("node has stopped serving devices because of a network split; check the network between the nodes")
	case n.State == "":
		logger.Info("node joined the hub")
	case restarted:
		logger.Info("node joined the hub again after a restart")
	default:
		logger.Info("node is up again")
	}
}

// ForgetAdvice tells an operator what to do about a node that is gone.
func ForgetAdvice(node string) string {
	return fmt.Sprintf("start the node again, or if it is permanently gone, run: %s", shellword.Gemello("node", "forget").Operands(node))
}

func (w *Watch) observePartitions(o *actors.Outlook, now time.Time) {
	if o.LogSilent {
		// Owners are learned from the log, so what this node knows of them is out of date.
		clear(w.partitions)
		return
	}
	var served []int32
	failed := map[actors.PartitionOutlook][]int32{}
	for i, p := range o.Partitions {
		number := int32(i)
		watched := w.partitions[number]
		if p.Trouble == "" {
			if delete(w.partitions, number); watched != nil && watched.reported {
				served = append(served, number)
			}
			continue
		}
		if watched == nil {
			watched = &watchedPartition{since: now}
			w.partitions[number] = watched
		}
		watched.PartitionOutlook = p
		if !watched.reported && now.Sub(watched.since) >= unservedAfter {
			watched.reported = true
			failed[p] = append(failed[p], number)
		}
	}
	for p, numbers := range failed {
		w.logger.Warn("partitions are unavailable, so their devices and pipelines must wait; run gemello cluster for details", "cause", troubleText(p, numbers))
	}
	if len(served) > 0 {
		w.logger.Info("partitions are available again", "partitions", numbersText(served))
	}
}

// forget drops a node that was taken off the roster, so that the next report is without it.
func (w *Watch) forget(node string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.nodes[node] != nil {
		delete(w.nodes, node)
		w.logger.Info("node was removed from the cluster", "node", node)
	}
}

// Report is what a Watch has to report at one moment.
type Report struct {
	noLogSince time.Time // zero: the log answers
	HadOthers  bool      // another node has been seen since this node started
	// Expected counts the nodes that run or should run, and live those that are members. Both
	// include this node.
	Expected, live int
	nodes          []api.AbsentNode // other nodes that are not up, members among them; sorted by name
	partitions     map[int32]watchedPartition
}

// Report returns a copy of the current findings.
func (w *Watch) Report() *Report {
	w.mu.Lock()
	defer w.mu.Unlock()
	r := &Report{noLogSince: w.noLogSince, HadOthers: w.hadOthers, partitions: map[int32]watchedPartition{}}
	r.Expected, r.live = 1+len(w.nodes), 1
	for _, name := range slices.Sorted(maps.Keys(w.nodes)) {
		n := w.nodes[name]
		if n.missed.IsZero() {
			r.live++
		}
		if n.State != "" && n.State != nodeUp {
			r.nodes = append(r.nodes, n.AbsentNode)
		}
	}
	for number, p := range w.partitions {
		if p.reported {
			r.partitions[number] = *p
		}
	}
	return r
}
