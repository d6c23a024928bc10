package actors

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// EndUplinks ends the links by which an edge gateway sends batches to this process. It reports whether
// all their appends have settled before ctx ended.
type EndUplinks func(ctx context.Context, gateway string) (settled bool)

// Messages between processes.
type (
	endUplinks   struct{ Gateway string }
	uplinksEnded struct{ Settled bool }
)

const (
	// uplinkWait is how long a process waits for appends before it answers that they have not settled.
	uplinkWait  = time.Second
	uplinkRetry = 100 * time.Millisecond
)

// ShareUplinks lets other processes end the uplinks of this process. It is called before the first
// uplink is accepted.
func (n *Node) ShareUplinks(end EndUplinks) { n.endUplinks.Store(&end) }

func (n *Node) endUplinksHere(ctx context.Context, m *endUplinks) *uplinksEnded {
	ctx, cancel := context.WithTimeout(ctx, uplinkWait)
	defer cancel()
	end := n.endUplinks.Load()
	return &uplinksEnded{Settled: end == nil || (*end)(ctx, m.Gateway)}
}

// EndUplinksElsewhere ends a gateway's uplinks in all other processes, and waits until the appends of
// each process have settled or the process is gone. It reports whether every process that the hub knows
// has confirmed that. If not, the log may still have to read the last request of a process that is gone.
//
// All processes are asked, because no record says reliably where the earlier uplinks are. A process
// behind a network cut is not gone while it still writes to the log. It is awaited until it has
// stepped aside, which closes its connections.
func (n *Node) EndUplinksElsewhere(ctx context.Context, gateway string) (confirmed bool, err error) {
	if n.peers == nil {
		return true, nil
	}
	settled := map[string]bool{n.life: true}
	known := map[string]bool{}
	for _, process := range n.settings.AdvertisedProcesses(n.now()) {
		known[process] = true
	}
	for {
		live := map[string]Reach{}
		for _, m := range n.peers.View().Members { // Reach follows the view with a delay
			live[m.Process] = Reach{Process: m.Process, Node: m.Node}
		}
		for _, r := range n.Reach() {
			live[r.Process] = r
		}
		maps.DeleteFunc(live, func(process string, _ Reach) bool { return settled[process] })
		var awaited []string
		for process, answer := range n.askToEndUplinks(ctx, gateway, live) {
			known[process], settled[process] = true, answer != nil && answer.Settled
			if r := live[process]; !settled[process] && (answer != nil || !r.Aside) {
				awaited = append(awaited, r.Node)
			}
		}
		if len(awaited) == 0 {
			maps.DeleteFunc(known, func(process string, _ bool) bool { return settled[process] })
			return len(known) == 0, nil
		}
		if !pause.For(ctx, uplinkRetry) {
			slices.Sort(awaited)
			return false, fmt.Errorf("the hub cannot accept messages from gateway %s yet (the gateway will try again), because messages from the gateway's previous connection may still be in flight on these nodes: %s%.0w", gateway, strings.Join(awaited, ", "), device.ErrUnavailable)
		}
	}
}

// askToEndUplinks asks processes at the same time. The answer of a process that was not reached is nil.
func (n *Node) askToEndUplinks(ctx context.Context, gateway string, processes map[string]Reach) map[string]*uplinksEnded {
	ctx, cancel := context.WithTimeout(ctx, 2*uplinkWait)
	defer cancel()
	type result struct {
		process string
		answer  *uplinksEnded
	}
	results := make(chan result)
	for process := range processes {
		go func() {
			answer, _ := n.askProcess(ctx, process, 0, 0, &endUplinks{gateway}) // the caller asks again
			ended, _ := answer.(*uplinksEnded)
			results <- result{process, ended}
		}()
	}
	answers := map[string]*uplinksEnded{}
	for range processes {
		r := <-results
		answers[r.process] = r.answer
	}
	return answers
}
