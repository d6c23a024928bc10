package hub

import (
	"context"

	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/internal/users"
)

func (n *nodeServers) pipelineResources() []resource.Source {
	source := resource.Source{Kind: resource.Pipeline, Right: users.ReadHub}
	source.List = func(context.Context, users.User) (list []*resource.Resource, _ error) {
		defs, _, err := n.node.SharedSettings().Pipelines()
		for _, d := range defs {
			list = append(list, n.node.DescribePipeline(d))
		}
		return list, err
	}
	for i := range n.cfg.Pipelines {
		source.Configured = append(source.Configured, n.cfg.Pipelines[i].Name)
	}
	return []resource.Source{source}
}
