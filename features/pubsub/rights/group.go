package rights

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/group/protect"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/fanout"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/users"
)

// watchTimeout limits one attempt to learn the members of the new group of a connected user.
const watchTimeout = 2 * time.Second

// limit is what the grant of a limited user knows besides its topics. Only its cache changes.
type limit struct {
	condition string
	members   group.Members         // nil until they are known
	sinks     map[string]sinkSource // the MQTT sinks whose topics the user may read

	findShared func(group.Members) []string // see Options.SharedGateways
	cache      atomic.Pointer[sharedGateways]
}

type sharedGateways struct {
	ids   []string
	until <-chan struct{} // the result of Members.Changed
}

// shared returns the group's gateways that also speak for other sensors. The result holds until the members
// change, because a change of the assignments is a change of the settings, which replaces the limit.
func (l *limit) shared() []string {
	if l.members == nil || l.findShared == nil {
		return nil
	}
	cached, changed := l.cache.Load(), l.members.Changed()
	if cached == nil || cached.until != changed {
		cached = &sharedGateways{l.findShared(l.members), changed}
		l.cache.Store(cached)
	}
	return cached.ids
}

// has reports whether a device's topics and messages belong to the group.
func (l *limit) has(deviceID string) bool {
	return l.members != nil && l.members.Has(deviceID) && !slices.Contains(l.shared(), deviceID)
}

// mayRead reports whether the user may read what a client has published. The messages of other users are
// hidden, because they may be about any device.
func (l *limit) mayRead(m *bus.Message) bool {
	switch m.From.Kind {
	case bus.Device:
		id := device.ParseRef(m.From.Name).Device
		return l.members != nil && group.Owns(l.members, id, time.UnixMilli(m.Time)) && !slices.Contains(l.shared(), id)
	case bus.Sink:
		// An earlier sink with this name may have read another topic, or a deleted topic with the same name.
		// The time alone does not decide, because that sink can publish for a moment after it was replaced.
		// A message of an earlier release does not name its source.
		source, ok := l.sinks[m.From.Name]
		return ok && m.Time >= source.since && (m.ClientID == source.topic || m.ClientID == "")
	default:
		return false
	}
}

// Undecided implements router.Grant.
func (g *grant) Undecided() bool {
	now := g.rights.Load()
	return now.NeedsClientID() || (now.limit != nil && now.limit.lacksMembers())
}

// lacksMembers reports whether the group's members are unknown, because they are still loading or have failed.
func (l *limit) lacksMembers() bool { return l.members == nil || l.members.Err() != nil }

// limitLocked returns the limit of a grant's client, or nil if the client has none. It lets go of the
// members of the client's earlier group.
func (k *Keeper) limitLocked(g *grant) *limit {
	var l *limit
	if u := g.client.User; u.Limited() && !g.client.Disabled {
		l = &limit{condition: u.Devices, sinks: map[string]sinkSource{}, findShared: k.o.SharedGateways}
		u.AlarmTopics = []string{k.alarmTopic}
		for name, source := range k.sinkTopics {
			if u.MayRead(k.o.Hub, source.topic) {
				l.sinks[name] = source
			}
		}
	}
	if g.members != nil && (l == nil || l.condition != g.watched) {
		g.members.Close()
		g.members = nil
	}
	if g.client.InGroup = nil; l == nil {
		return nil
	}
	l.members, g.client.InGroup, g.client.SharedGateways = g.members, l.has, l.shared
	return l
}

// watchGroup gives a grant the members of its user's group, if it needs and lacks them.
func (k *Keeper) watchGroup(ctx context.Context, g *grant) error {
	l := g.rights.Load().limit
	if l == nil || l.members != nil {
		return nil
	}
	members, err := group.Watch(ctx, k.o.Groups, l.condition)
	if err != nil {
		return fmt.Errorf("cannot look up the user's group of devices: %w", err)
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if g.released || g.members != nil {
		members.Close()
		return nil
	}
	g.members, g.watched = members, l.condition
	k.storeLocked(g) // closes the members if the user's group has changed again
	return nil
}

// followGroups looks up the new groups of connected users until ctx ends.
func (k *Keeper) followGroups(ctx context.Context) {
	for {
		k.mu.Lock()
		waiting := k.grantsLocked(func(g *grant) bool {
			l := g.rights.Load().limit
			return l != nil && l.members == nil
		})
		k.mu.Unlock()
		if len(waiting) == 0 {
			select {
			case <-ctx.Done():
				return
			case <-k.regrouped:
				continue
			}
		}
		within, cancel := context.WithTimeout(ctx, watchTimeout)
		_, errs := fanout.Gather(int32(len(waiting)), func(i int32) (struct{}, error) { return struct{}{}, k.watchGroup(within, waiting[i]) })
		cancel()
		if errors.Join(errs...) != nil && !pause.For(ctx, followRetry) {
			return
		}
	}
}

// ProtectedTags returns the tags that the rules read. With such a tag, a limited user could give a device of
// the group the topics of other devices.
func (k *Keeper) ProtectedTags() (tags protect.Tags) {
	for _, condition := range k.refresh().TagConditions() {
		if g, err := group.Parse(condition); err == nil {
			tags = append(tags, g.Tags()...)
		} else {
			tags = append(tags, []string{}) // all tags
		}
	}
	return tags
}

// ForRequest returns the rights of a user for one request of the admin API. The user need not have an
// account, as after single sign-on. The grant does not follow changes of rules or roles.
func (k *Keeper) ForRequest(ctx context.Context, u users.User) (router.Grant, error) {
	k.refresh()
	g := &grant{keeper: k, client: rules.Client{User: u}, unlisted: true}
	if a, ok := k.o.Users().Find(u.Name); ok {
		g.client.Generation = generationOf(&a)
	}
	k.mu.Lock()
	k.storeLocked(g)
	k.mu.Unlock()
	if err := k.watchGroup(ctx, g); err != nil {
		return nil, err
	}
	return g, nil
}
