package actors

import (
	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/streams/catalog"
)

// urgency derives from the settings which commits lead to an action or an MQTT sink.
func (n *Node) urgency() host.Urgency {
	topics := n.settings.TopicsToDevices()
	if len(topics) == 0 {
		return host.Urgency{}
	}
	upstream := reachable(topics, n.Catalog.Flows(), func(f catalog.Flow) (string, string) { return f.Into, f.From })
	// All pipelines over the devices share a core, so they all wait if one of them reads twins.
	return host.Urgency{Topics: upstream, Twins: upstream[n.topics.DeviceLog] && n.Catalog.PipelinesNeedTwins()}
}
