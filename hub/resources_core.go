package hub

import (
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/users"
)

// coreResources returns the sources of the topics and of the routing.
func (n *nodeServers) coreResources() []resource.Source {
	configured, _ := ConfiguredRouting(n.cfg) // the error stops the start when the routing is applied
	topics := resource.Source{Kind: resource.Topic, Right: users.ReadHub, List: n.topicManager().Resources}
	limits := map[resource.Kind]int{resource.Route: n.cfg.Routing.MaxRoutes, resource.Enrichment: n.cfg.Routing.MaxEnrichments}
	return append(routeadmin.Routing{Node: n.node, Sealer: n.sealer}.Sources(&configured, limits), topics)
}
