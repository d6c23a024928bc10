package verify

import (
	"context"
	"slices"
	"time"
)

// mix has nodes change between the two binaries, one after the other.
//
// Once all nodes run the newer binary, the hub opens its gates and cannot go back. So a run
// begins with the earlier binary, one node keeps it while the others change back and forth, and
// the last round of Mix completes the upgrade.
func (r *clusterRun) mix(ctx context.Context, complete bool) error {
	keeper := slices.IndexFunc(r.nodes, func(n *node) bool { return n.o.Binary == r.o.With })
	for i, n := range r.nodes {
		binary := r.o.Binary
		switch {
		case complete || keeper < 0:
		case i == keeper:
			continue
		case n.o.Binary == binary:
			binary = r.o.With
		}
		if err := r.drain(n); err != nil {
			return err
		}
		n.useBinary(binary)
		r.history.add(n.name, "switched to the binary %s", binary)
		if err := r.start(ctx, n); err != nil {
			return err
		}
		if err := r.whole(ctx, time.Now()); err != nil {
			return err
		}
	}
	return nil
}

// useBinary sets the binary of the node's next start.
func (n *node) useBinary(binary string) {
	o := *n.o
	o.Binary = binary
	n.o = &o
}

// planUpgrade makes the first round begin the upgrade, so that no run is spent on the earlier
// binary alone, and has the last round of Mix complete it.
func planUpgrade(rounds []plan) {
	if len(rounds) > 0 {
		rounds[0].kind = Mix
	}
	for i := range slices.Backward(rounds) {
		if rounds[i].kind == Mix {
			rounds[i].all = true
			return
		}
	}
}
