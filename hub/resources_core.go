package hub

import "github.com/gemello/gemello/device/resource"

func (n *nodeServers) coreResources() []resource.Source { return nil }
