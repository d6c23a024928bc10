package bridges

import (
	"context"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/ingest/bridge"
)

// cluster keeps the bridges' ledger in the hub's settings, and reports which nodes are running.
type cluster struct {
	node *actors.Node
	name string
}

func (c cluster) Ledger() []byte { return c.node.Setting(settings.BridgeSessions) }

func (c cluster) UpdateLedger(ctx context.Context, change func(old []byte) ([]byte, error)) error {
	return c.node.NoteSetting(ctx, settings.BridgeSessions, change)
}

func (c cluster) Nodes() bridge.Nodes {
	nodes := bridge.Nodes{NoLog: c.node.LogSilent()}
	_, nodes.Aside = c.node.SteppedAside()
	for _, r := range c.node.Reach() {
		if r.Node != c.name && !r.NoLog && !r.Aside {
			nodes.Others = append(nodes.Others, r.Node)
		}
	}
	nodes.Leaving = c.node.IsLeaving() && c.node.HasOthers()
	return nodes
}
