package actors

import (
	"context"
	"slices"

	"github.com/gemello/gemello/cluster/peers"
)

// HasOthers reports whether the hub has other processes at the moment that stay, as far as
// this one knows.
func (n *Node) HasOthers() bool {
	return n.peers != nil && slices.ContainsFunc(n.peers.View().Members, func(m peers.Member) bool {
		return m.Process != n.life && !m.Leaving
	})
}

// Leave tells the other processes that this one ends. They ask for its partitions; it takes
// no more, and goes on with those that it has.
func (n *Node) Leave() error {
	return n.peers.Update(func(m *peers.Member) { m.Leaving = true })
}

// IsLeaving reports whether [Node.Leave] has been called.
func (n *Node) IsLeaving() bool {
	return n.peers != nil && slices.ContainsFunc(n.peers.View().Members, func(m peers.Member) bool {
		return m.Process == n.life && m.Leaving
	})
}

// SetFull tells the other processes whether the disk of this one is full. While it is, they
// take over its partitions, as soon as they have copies.
func (n *Node) SetFull(full bool) error {
	if n.peers == nil {
		return nil
	}
	return n.peers.Update(func(m *peers.Member) { m.Full = full })
}

// AwaitMoved returns when this process has no partition left, when there is nobody else to
// take one, or with the error of ctx.
func (n *Node) AwaitMoved(ctx context.Context) error {
	o := n.owners
	if o == nil {
		return nil
	}
	return o.await(ctx, func() bool {
		heirs := slices.ContainsFunc(o.members, func(m peers.Member) bool { return m.Process != n.life && !m.Leaving && m.Weight > 0 })
		return !heirs || len(o.leaving) == 0 && !o.table.TakesAny()
	})
}
