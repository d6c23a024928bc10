package hub

import (
	"context"

	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/hub/groups"
	"github.com/gemello/gemello/ingest/bridge"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

// openGroups prepares the lookups for users who are limited to a group of devices. The caller must close
// n.groups.
func (n *nodeServers) openGroups() {
	n.groups = groups.New(groups.Options{
		Devices: n.node.Registry, Pools: n.Env.Pools, Logger: n.Env.Logger,
		Follow: func(ctx context.Context, q *query.Query, place, rows *share.Lease) (groups.LiveQuery, error) {
			return n.node.FollowWithin(ctx, q, place, rows)
		},
	})
	o := groups.TagOptions{Users: n.accounts().Users, Finder: n.groups, CatchUp: n.node.SharedSettings().CatchUpShared}
	for _, entry := range n.cfg.OIDC.Roles {
		o.Fixed = append(o.Fixed, entry.Rights())
	}
	n.groupTags = groups.NewTags(o)
	n.groupTags.Add(n.tagReaders(), nil)
	if len(n.cfg.Bridges) > 0 {
		name := protect.Tags{{bridge.NameTag}} // decides whose messages a device gets
		reader := groups.FromFunc("bridges", protect.Reader{What: "an MQTT bridge", Rights: true}, func() protect.Tags { return name })
		n.groupTags.Add([]groups.Source{reader}, func(context.Context) []protect.Writer {
			return []protect.Writer{{What: "an MQTT bridge", Tags: name, Advice: "base the group on another tag"}}
		})
	}
}

// userWarnings implements [api.AdminOptions.UserWarnings].
func (n *nodeServers) userWarnings(ctx context.Context, u users.User) []string {
	return append(n.groupTags.Warnings(ctx, u.Devices), n.groupTags.WritableWarnings(ctx, u)...)
}

// warnOfTags logs the warnings about the groups of the configuration file, which have no other place.
func (n *nodeServers) warnOfTags(ctx context.Context) {
	for _, warning := range n.groupTags.Warnings(ctx, n.cfg.OIDC.Conditions()...) {
		n.Env.Logger.Warn("a device group in oidc.roles depends on a tag that devices can influence", "warning", warning)
	}
}
