package actors

import "github.com/gemello/gemello/actors/settings"

// PredatesBridgeSessions reports whether the hub was created by a release that kept no list of its
// bridges' MQTT sessions. Such a hub can have sessions that the list does not show.
func (n *Node) PredatesBridgeSessions() bool {
	var hub hubSetting
	return parseHub(n.settings.Get(settings.Hub), &hub) == nil && !hub.BridgeSessions
}
