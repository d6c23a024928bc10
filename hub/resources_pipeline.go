package hub

import "github.com/gemello/gemello/device/resource"

func (n *nodeServers) pipelineResources() []resource.Source { return nil }
