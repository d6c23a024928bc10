package clusterwatch

import (
	"slices"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/api"
)

// CutHealth adds the component "network" while the node has stepped aside because of a cut. The
// component is critical, so load balancers send clients to other nodes.
type CutHealth struct {
	api.Health
	Aside func() (actors.Aside, bool)
}

// Components implements api.Health.
func (h CutHealth) Components() []api.Component {
	list := h.Health.Components()
	why, aside := h.Aside()
	if !aside {
		return list
	}
	next := "open both ports of cluster.listen between these nodes, in both directions"
	if why.NoLog {
		next = "check that this node can reach the brokers in log.kafka"
	}
	return slices.Insert(list, min(1, len(list)), api.Component{
		Name: "network", State: api.Unavailable, Critical: true, Since: why.Since, Cause: why.Cause,
		Impact: "this node has stopped serving devices; other nodes take over its partitions and devices",
		Next:   next + "; the node then resumes automatically",
	})
}
