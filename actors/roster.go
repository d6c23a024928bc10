package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/pause"
)

// The roster is the list of nodes that should be running, kept in the settings. A process
// enters it by advertising its address and resigns when it stops cleanly, so an entry without
// a live process is a node that has died. Gossip alone cannot tell: it forgets the dead, and a
// node that starts later never hears of them.

// ErrNodeRuns is returned for a node that cannot be forgotten because its process is alive.
var ErrNodeRuns = errors.New("the node is still running")

const (
	// advertiseEvery is how often a process renews its entry, which is valid for a day. Processes
	// that have lost each other meet again through the address in the entry.
	advertiseEvery = 6 * time.Hour
	// rosterCheckEvery is how often a process checks that its entry still exists.
	rosterCheckEvery = time.Second
)

// advertise keeps this process on the roster until ctx ends.
func (n *Node) advertise(ctx context.Context) error {
	var renewed time.Time
	for ctx.Err() == nil {
		if renewed.IsZero() || time.Since(renewed) >= advertiseEvery || n.displaced() {
			self, _ := n.peers.View().Member(n.life)
			if err := n.settings.Advertise(ctx, n.life, self.Gossip, n.now()); err == nil {
				renewed = time.Now()
			} else if ctx.Err() == nil {
				n.logger.Warn("cannot publish this node's cluster address to the other nodes; new nodes may not find this node, which will try again", "err", err)
			}
		}
		pause.For(ctx, rosterCheckEvery)
	}
	return nil
}

// displaced reports whether this process should take back its place on the roster.
//
// A process that is started with this node's name by mistake replaces the entry, and then exits
// (see checkName). Its entry would later report the node as gone, even after a clean stop. While the
// other process runs, the entry is left alone, because that process may be this one's successor.
func (n *Node) displaced() bool {
	namesake := func(r Reach) bool { return r.Node == n.options.Node && r.Process != n.life }
	return n.settings.Get(settings.Member+n.life) == nil && !slices.ContainsFunc(n.Reach(), namesake)
}

// Resign takes this node off the roster, so that the others do not report it as gone. Call it
// once, before Stop, when the node stops because it was told to.
func (n *Node) Resign(ctx context.Context) error {
	if n.peers == nil {
		return nil
	}
	n.stopAdvertising()
	if n.LogSilent() {
		return errors.New("the log is not responding")
	}
	return n.settings.Withdraw(ctx, n.life, nil)
}

// ForgetNode takes a dead node off the roster. The error wraps ErrNodeRuns for a live node and
// device.ErrNoObject for an unknown one.
func (n *Node) ForgetNode(ctx context.Context, node string, a device.Audit) error {
	live := n.Reach()
	runs := func(name string) bool {
		return name == n.options.Node || slices.ContainsFunc(live, func(r Reach) bool { return r.Node == name })
	}
	if runs(node) {
		return fmt.Errorf("%w: cannot forget node '%s'; to remove a running node from the cluster, run gemello node drain on it", ErrNodeRuns, node)
	}
	var gone []string
	for _, p := range n.settings.Expected() {
		if p.Node == node {
			return n.settings.Withdraw(ctx, p.Name, &device.SettingChange{Setting: settings.Member + p.Name, Action: "forget", Object: "nodes/" + node, Audit: a})
		}
		if !runs(p.Node) {
			gone = append(gone, p.Node)
		}
	}
	if len(gone) == 0 {
		return fmt.Errorf("cannot forget node %.70q because no node of this hub is listed as gone (stopped or unreachable)%.0w", node, device.ErrNoObject)
	}
	return fmt.Errorf("cannot forget node %.70q, which is not listed as gone (stopped or unreachable); the nodes that are gone are: %s%.0w", node, strings.Join(gone, ", "), device.ErrNoObject)
}
