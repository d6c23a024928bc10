package rights

import (
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/queries"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/device/throttle"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/sinks/definition"
)

// Settings is the part of [settings.Settings] that a Keeper uses.
type Settings interface {
	settings.Source
	NextChange() <-chan struct{}
	CatchUpShared(ctx context.Context) error
	Transact(ctx context.Context, change func(values map[string][]byte) ([]settings.Entry, error)) error
}

// Devices is the part of actors.Node that a Keeper uses.
type Devices interface {
	SealedIdentity(ctx context.Context, ref device.Ref) (*device.Identity, error)
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	Follow(ctx context.Context, q *query.Query, after []device.LogPosition) (*queries.LiveQuery, error)
}

// Options configure a Keeper. All fields are required, except that only limited users need Hub, Groups and
// AlarmTopic.
type Options struct {
	Hub    string // the hub's name
	Groups group.Finder
	// SharedGateways is [group.Gateways.Shared]. It may be nil.
	SharedGateways func(group.Members) []string
	// AlarmTopic returns the name of the topic of alarm events, as [settings.Settings.AlarmTopic] does.
	AlarmTopic func() (name string, claimed bool)
	Settings   Settings
	Users      func() *users.Directory
	Devices    Devices
	Logins     Logins // nil if the hub has no shared logins
	// Refused adds an entry to the list that "gemello refusals" shows.
	Refused func(ingest.Refusal)
	Now     func() time.Time
	Logger  *slog.Logger
}

// Keeper holds the rules and the open grants of a node. It is safe for concurrent use.
//
// A grant decides with an immutable rules.Access. The Keeper replaces that value whenever one of its
// inputs changes: the policy and the users, which come from the settings, and the conditions that select
// a device, which come from its twin (see tags.go).
type Keeper struct {
	o         Options
	rules     *settings.View[[]*rules.Stored]
	sinks     *settings.View[mqttSinks]
	sensors   *settings.View[[]*rules.SensorRule]
	regrouped chan struct{}   // holds one token when a grant needs the members of another group
	refusals  throttle.Bucket // of all clients together
	started   time.Time       // the origin of the times in the buckets

	refreshing  sync.Mutex // held during refresh; guards the following
	version     uint64     // of the settings that policy and directory reflect
	lastRules   []*rules.Stored
	lastSinks   map[string]string
	lastSensors []*rules.SensorRule

	mu         sync.Mutex // guards the following, and the fields of each grant that say so
	policy     *rules.Policy
	directory  *users.Directory
	sinkTopics map[string]sinkSource // see mqttSinks
	alarmTopic string
	grants     map[bus.Principal]*grant // the first of a list
	selected   map[string][]string      // what the live query has reported, by device ID
	doubtful   map[*grant]struct{}      // grants whose selection the live query has not confirmed
}

// New returns a Keeper. It does no I/O. Open grants follow changes only while [Keeper.Run] runs.
func New(o Options) *Keeper {
	return &Keeper{
		o: o, rules: settings.NewView(o.Settings, settings.MQTTRule, decodeRules), sinks: settings.NewView(o.Settings, settings.Sink, decodeSinks), regrouped: make(chan struct{}, 1),
		sensors: settings.NewView(o.Settings, settings.SensorRule, decodeSensorRules),
		grants:  map[bus.Principal]*grant{}, selected: map[string][]string{}, doubtful: map[*grant]struct{}{}, started: o.Now(),
	}
}

// mqttSinks describes the MQTT sinks by their names.
type mqttSinks struct {
	levels map[string]string // the first level of the MQTT topic
	topics map[string]sinkSource
}

// sinkSource is the topic whose rows a sink publishes.
type sinkSource struct {
	topic string
	since int64 // the sink has read no other topic since this time, in Unix milliseconds
}

// decodeSinks returns the MQTT sinks. A sink that cannot be decoded does not run.
func decodeSinks(values map[string][]byte, _ mqttSinks) mqttSinks {
	all := mqttSinks{map[string]string{}, map[string]sinkSource{}}
	for key, value := range values {
		if stored, err := definition.DecodeStored(value); err == nil {
			if level, ok := stored.Definition.MQTTFirstLevel(); ok {
				name := strings.TrimPrefix(key, settings.Sink)
				all.levels[name], all.topics[name] = level, sinkSource{stored.Definition.Topic, max(stored.Created.UnixMilli(), stored.TopicSince.UnixMilli())}
			}
		}
	}
	return all
}

// Run applies changes of rules, sinks, users and tags to the open grants until ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	wg.Go(func() { k.followGroups(ctx) })
	var followed []string
	stop := func() {}
	defer func() { stop() }()
	for {
		changed := k.o.Settings.NextChange()
		if policy := k.refresh(); !slices.Equal(policy.TagConditions(), followed) {
			stop()
			followed, stop = policy.TagConditions(), k.startFollowing(ctx, policy)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		}
	}
}

// refresh applies this node's settings to the open grants, and returns the current policy.
func (k *Keeper) refresh() *rules.Policy {
	k.refreshing.Lock()
	defer k.refreshing.Unlock()
	policy, version := k.policy, k.o.Settings.Version() // only refresh writes k.policy
	if policy != nil && version == k.version {
		return policy
	}
	all, sinks, sensors, directory := k.rules.Get(), k.sinks.Get(), k.sensors.Get(), k.o.Users()
	var alarmTopic string
	if k.o.AlarmTopic != nil {
		alarmTopic, _ = k.o.AlarmTopic()
	}
	sameRules := slices.Equal(all, k.lastRules) && slices.Equal(sensors, k.lastSensors)
	changed := policy == nil || !sameRules || !maps.Equal(sinks.levels, k.lastSinks)
	if changed {
		policy = rules.NewPolicy(all, sinks.levels, sensors)
	}
	k.version, k.lastRules, k.lastSinks, k.lastSensors = version, all, sinks.levels, sensors

	k.mu.Lock()
	k.policy, k.directory, k.sinkTopics, k.alarmTopic = policy, directory, sinks.topics, alarmTopic
	affected := k.grantsLocked(func(g *grant) bool { return changed || g.client.Device == "" })
	k.mu.Unlock()
	for _, g := range affected {
		k.mu.Lock()
		revoked := k.updateLocked(g)
		k.mu.Unlock()
		if revoked != nil {
			revoked()
		}
	}
	return policy
}

func (k *Keeper) grantsLocked(keep func(*grant) bool) (list []*grant) {
	for _, first := range k.grants {
		for g := first; g != nil; g = g.next {
			if keep(g) {
				list = append(list, g)
			}
		}
	}
	return list
}

// updateLocked gives a grant its current rights. If its user has just lost the right to be connected, it
// returns the function to call after unlocking.
func (k *Keeper) updateLocked(g *grant) (revoked func()) {
	if g.client.Device == "" && !g.client.Disabled {
		now, credential, ok := k.accountLocked(&g.client)
		if ok && now.Generation == g.client.Generation && (g.connection == nil || credential == g.connection.credential) {
			g.client.User, g.client.LoginTopics = now.User, now.LoginTopics
		} else if g.client.Disabled = true; g.connection != nil && !g.released {
			revoked = g.connection.revoked
		}
	}
	if len(k.policy.TagConditions()) == 0 {
		g.client.Selected = nil // nobody follows the tags now, so a later rule must not find this selection
	}
	k.storeLocked(g)
	return revoked
}

// accountLocked returns the user or the shared login that has a client's name now, and its credential.
func (k *Keeper) accountLocked(c *rules.Client) (now rules.Client, credential string, ok bool) {
	if c.Login != "" {
		return k.findLogin(c.Login)
	}
	a, ok := k.directory.Find(c.User.Name)
	return clientOf(&a), a.ID, ok
}

// storeLocked derives the rights of a grant from its client.
func (k *Keeper) storeLocked(g *grant) {
	before, l := g.rights.Load(), k.limitLocked(g)
	g.rights.Store(&current{k.policy.Access(&g.client), l})
	if before != nil && l != nil && l.members == nil { // the creator of a grant looks up the first group
		select {
		case k.regrouped <- struct{}{}:
		default:
		}
	}
}
