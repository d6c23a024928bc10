package hub

import (
	"context"

	"github.com/gemello/gemello/api/resourceapi"
)

// openResources collects the kinds of resources of the node and its features.
func (n *nodeServers) openResources() {
	n.resources = resourceapi.Catalog{Settings: n.node.SharedSettings(), Clustered: n.cfg.Cluster.Listen != ""}
	n.resources.Sources = append(n.coreResources(), n.pipelineResources()...)
	for _, h := range n.features {
		n.resources.Sources = append(n.resources.Sources, h.Resources...)
	}
}

// noteConfigured lets the other nodes warn about edits of what this node's configuration has.
func (n *nodeServers) noteConfigured(ctx context.Context) error {
	if !n.resources.Clustered {
		return nil
	}
	return n.node.SharedSettings().NoteConfigured(ctx, n.Env.Node, n.resources.Configured())
}
