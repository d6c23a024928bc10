package actors

import (
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/cluster/peers"
)

// PredatesBridgeSessions reports whether the hub was created by a release that kept no list of its
// bridges' MQTT sessions. Such a hub can have sessions that the list does not show.
func (n *Node) PredatesBridgeSessions() bool {
	var hub hubSetting
	return parseHub(n.settings.Get(settings.Hub), &hub) == nil && !hub.BridgeSessions
}

// Processes returns this process and the other members of the cluster, as they describe themselves.
// It returns zero values on a node that cannot have others.
func (n *Node) Processes() (self peers.Member, others []peers.Member) {
	if n.peers == nil {
		return self, nil
	}
	for _, m := range n.peers.View().Members {
		if m.Process == n.life {
			self = m
		} else {
			others = append(others, m)
		}
	}
	return self, others
}
