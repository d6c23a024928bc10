package hub

import (
	"context"

	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/ingest/bridge"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/users"
)

// openGroups prepares the lookups for users who are limited to a group of devices. The caller must close
// n.groups.
func (n *nodeServers) openGroups() {
	n.groupTags = groups.NewTags(n.accounts().Users, n.cfg.OIDC.Conditions())
	if len(n.cfg.Bridges) > 0 {
		n.groupTags.Add(nil, func(context.Context) []protect.Writer {
			return []protect.Writer{{What: "an MQTT bridge", Tags: protect.Tags{{bridge.NameTag}}, Advice: "base the group on another tag"}}
		})
	}
	n.groups = groups.New(groups.Options{
		Devices: n.node.Registry, Pools: n.Env.Pools, Logger: n.Env.Logger,
		Follow: func(ctx context.Context, q *query.Query, place, rows *share.Lease) (groups.LiveQuery, error) {
			return n.node.FollowWithin(ctx, q, place, rows)
		},
	})
}

// userWarnings implements [api.AdminOptions.UserWarnings].
func (n *nodeServers) userWarnings(ctx context.Context, u users.User) []string {
	return n.groupTags.Warnings(ctx, u.Devices)
}

// warnOfSignOnGroups logs the warnings about the groups of oidc.roles, which no request creates. It
// returns when ctx ends.
func (n *nodeServers) warnOfSignOnGroups(ctx context.Context) {
	for _, warning := range n.groupTags.Warnings(ctx, n.cfg.OIDC.Conditions()...) {
		n.Env.Logger.Warn("a device group in oidc.roles depends on a tag that devices can influence", "warning", warning)
	}
	<-ctx.Done()
}
