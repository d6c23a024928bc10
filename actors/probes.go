package actors

import "context"

// The tests of other packages use these methods to observe and drive a cluster without sleeping.

// Links returns the number of other processes that this node's messages reach.
func (n *Node) Links() int { return n.links.count() }

// FollowUpgrade completes a rolling upgrade if the node sees no reason to wait. A running node also
// makes this check periodically.
func (n *Node) FollowUpgrade(ctx context.Context) error {
	return n.followUpgrade(ctx, &upgrade{added: n.options.Gates})
}
