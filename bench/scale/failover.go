package scale

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/persistence/eventlog"
)

// failover kills a node under load. It measures how long the twins of that node's partitions take
// to answer, while the node's devices reconnect to the other nodes.
func (r *run) failover(ctx context.Context) error {
	owners, err := r.hub.Owners(ctx)
	if err != nil {
		return err
	}
	owned := make([]int, len(r.nodes))
	for _, owner := range owners {
		owned[owner]++
	}
	victim := slices.Index(owned, slices.Max(owned))
	// The devices of the victim's second connection stay offline. If all devices came back, a hub
	// that never noticed a disconnection would pass the audit.
	absent := victim + len(r.nodes)
	want := r.fleet.tally.connected.Load()
	for device := absent * r.PerConnection; device < min((absent+1)*r.PerConnection, r.Devices); device++ {
		if r.fleet.isConnected(device) {
			want--
		}
	}
	r.nodes = slices.Delete(r.nodes, victim, victim+1)
	defer background(ctx, r.fleet.send)()
	defer background(ctx, func(pace context.Context) { r.caller.run(ctx, pace, r.nodes) })()
	if !pause.For(ctx, min(r.Warm, 3*time.Second)) { // so that the kill interrupts messages and twin updates
		return ctx.Err()
	}

	probes, killed := r.devicesOf(owners, victim), time.Now()
	r.hub.Nodes[victim].Kill()
	limited, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	g, recovering := errgroup.WithContext(limited)
	var answered, reconnected time.Duration
	g.Go(func() (err error) {
		answered, err = r.hub.AwaitTwins(recovering, victim, killed, probes)
		return err
	})
	g.Go(func() error {
		// A connection that has not noticed the kill yet must not count as reconnected.
		for i := victim; i < len(r.fleet.conns); i += r.Nodes {
			if c := r.fleet.conns[i].Load(); c != nil {
				c.close()
			}
		}
		return await(recovering, "the devices to reconnect", func(ctx context.Context) (bool, error) {
			err := r.fleet.connect(ctx, r.nodes, absent)
			reconnected = time.Since(killed)
			return r.fleet.tally.connected.Load() >= want, err
		})
	})
	if err := g.Wait(); err != nil {
		return err
	}
	r.report("Failover", 1, answered.Seconds(), "twins-answer-s", reconnected.Seconds(), "reconnected-s", owned[victim], "moved-partitions")
	return nil
}

// devicesOf returns the ID of one device in each partition of a node.
func (r *run) devicesOf(owners []int, node int) (ids []string) {
	seen := map[int32]bool{}
	for device := 0; device < r.Devices && len(seen) < len(owners); device++ {
		id := deviceID(device)
		partition := eventlog.Partition([]byte(id), int32(len(owners)))
		if !seen[partition] && owners[partition] == node {
			ids = append(ids, id)
		}
		seen[partition] = true
	}
	return ids
}
