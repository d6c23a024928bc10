package actors

import (
	"context"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/sinks/definition"
)

// StoredSinks is [settings.Settings.Sinks].
func (n *Node) StoredSinks() (map[string]*definition.Stored, map[string]error) {
	return n.settings.Sinks()
}

// TransactSettings is [settings.Settings.Transact].
func (n *Node) TransactSettings(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error {
	return n.settings.Transact(ctx, change)
}

// HubID returns the ID that distinguishes this hub from other hubs with the same name.
func (n *Node) HubID() (string, error) {
	var hub hubSetting
	err := parseHub(n.settings.Get(settings.Hub), &hub)
	return hub.ID, err
}
