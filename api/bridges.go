package api

import "time"

// BridgeStatus is an MQTT bridge as one node runs it.
type BridgeStatus struct {
	Name         string `json:"name"`
	Broker       string `json:"broker"`
	Protocol     string `json:"protocol"`
	ClientID     string `json:"clientId"`
	Subscription string `json:"subscription"`

	State      string    `json:"state"` // connecting, connected, disconnected or standby
	Since      time.Time `json:"since"`
	Cause      string    `json:"cause,omitempty"`      // why the bridge is disconnected
	ActiveNode string    `json:"activeNode,omitempty"` // the node that runs a bridge on standby

	// Messages and Rejected count the stored and the rejected messages since the node started.
	Messages        int64    `json:"messages"`
	Rejected        int64    `json:"rejected"`
	LastRejection   string   `json:"lastRejection,omitempty"`
	CollidingTopics []string `json:"collidingTopics,omitempty"` // their bare values share a field
	// Draining lists the client IDs of the old sessions that the node is emptying and ending.
	Draining []string `json:"draining,omitempty"`
}
