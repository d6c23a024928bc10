package hub

import (
	"context"

	"github.com/gemello/gemello/hub/bridges"
)

// newBridges creates the bridges of the configuration.
func (n *nodeServers) newBridges(ctx context.Context) ([]*bridges.Bridges, error) {
	b, err := bridges.New(ctx, bridges.Options{
		Config: n.cfg, Node: n.node, NodeName: n.Env.Node, Now: n.Env.Clock.Now, Logger: n.Env.Logger, Registerer: n.registry,
	})
	return []*bridges.Bridges{b}, err
}
