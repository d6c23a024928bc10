package actors

import "github.com/gemello/gemello/actors/settings"

// SharedSettings returns this node's copy of the hub's settings.
func (n *Node) SharedSettings() *settings.Settings { return n.settings }
