package actors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
)

// The roster is the list of nodes that should be running, kept in the settings. A process
// enters it by advertising its address and resigns when it stops cleanly, so an entry without
// a live process is a node that has died. Gossip alone cannot tell: it forgets the dead, and a
// node that starts later never hears of them.

// ErrNodeRuns is returned for a node that cannot be forgotten because its process is alive.
var ErrNodeRuns = errors.New("the node is still running")

// Resign takes this node off the roster, so that the others do not report it as gone. Call it
// once, before Stop, when the node stops because it was told to.
func (n *Node) Resign(ctx context.Context) error {
	if n.peers == nil {
		return nil
	}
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
		return fmt.Errorf("%w: cannot forget node %s; to remove a running node from the cluster, run gemello node drain on it", ErrNodeRuns, node)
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
		return fmt.Errorf("%w: cannot forget node %.70q because no node of this hub is listed as gone", device.ErrNoObject, node)
	}
	return fmt.Errorf("%w: node %.70q is not listed as gone; the nodes that are gone are: %s", device.ErrNoObject, node, strings.Join(gone, ", "))
}
