package hub

import (
	"context"

	"github.com/gemello/gemello/hub/accounts"
)

// accounts returns the store of the hub's users and console sign-ins.
func (n *nodeServers) accounts() *accounts.Store {
	return accounts.New(accounts.Options{Settings: n.node.SharedSettings(), Sealer: n.sealer, LogUsers: n.logUserNames, Logger: n.Env.Logger})
}

// logUserNames returns the names of the log's own users, as far as this node can find them out.
func (n *nodeServers) logUserNames(ctx context.Context) []string {
	// A Kafka cluster may not allow the node to list its users. Such a cluster does not accept the
	// hub's users either, so their names cannot collide there.
	names, _ := n.log.UserNames(ctx)
	return append(names, n.cfg.Log.SASL.User)
}
