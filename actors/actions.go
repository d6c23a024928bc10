package actors

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gemello/gemello/actors/host"
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/actors/streams/catalog"
)

// FedByTwinChanges reports whether changes of twins can lead to rows in a topic that an action
// sink reads.
func (n *Node) FedByTwinChanges(topic string) bool { return n.actionFlows().fromTwins[topic] }

// topicsBeforeActions is [host.GroupOptions.BeforeActions].
func (n *Node) topicsBeforeActions() map[string]time.Time { return n.actionFlows().toActions }

// actionFlows says how topics are connected to actions, as of a version of the settings and a
// routing plan. Both maps are empty if the hub has no action sink.
type actionFlows struct {
	version   uint64
	plan      *devices.RoutingPlan
	toActions map[string]time.Time
	fromTwins map[string]bool
	urgency   host.Urgency
}

// actionFlowsCache holds the newest actionFlows.
type actionFlowsCache struct {
	mu     sync.Mutex // guards newest
	newest *actionFlows
}

// actionFlows follows the settings on demand instead of in the reconcile loop, so that it already
// knows a new pipeline when that pipeline commits its first rows.
func (n *Node) actionFlows() *actionFlows {
	version := n.settings.Version()
	plan := n.Plan()
	c := &n.flows
	c.mu.Lock()
	defer c.mu.Unlock()
	if f := c.newest; f != nil && f.version >= version && f.plan == plan {
		return f
	}
	c.newest = &actionFlows{version: version, plan: plan, urgency: n.urgency()}
	if topics := n.settings.ActionTopics(); len(topics) > 0 {
		flows := n.Catalog.Flows()
		upstream := reachable(topics, flows, func(f catalog.Flow) (string, string) { return f.Into, f.From })
		c.newest.toActions = map[string]time.Time{}
		for _, f := range flows {
			// Of several queries that write one topic, the oldest counts, so that no live row is ignored.
			if since, found := c.newest.toActions[f.Into]; upstream[f.Into] && (!found || f.Since.Before(since)) {
				c.newest.toActions[f.Into] = f.Since
			}
		}
		twins := append(twinChangeTopics(&plan.Routing), n.topics.Events, n.topics.Twins)
		c.newest.fromTwins = reachable(twins, append(flows, n.Catalog.AlarmFlows()...), func(f catalog.Flow) (string, string) { return f.From, f.Into })
	}
	return c.newest
}

// twinChangeTopics returns the topics to which routes send twin change events.
func twinChangeTopics(r *devices.Routing) []string {
	twins := devices.Routing{Routes: slices.DeleteFunc(slices.Clone(r.Routes), func(route devices.Route) bool {
		return route.Disabled || !strings.EqualFold(route.Source, devices.SourceTwin) && !strings.EqualFold(route.Source, devices.SourceDigital)
	})}
	return twins.Topics()
}

// reachable returns the given topics and all topics that a chain of flows leads to. step gives the
// direction in which a flow is followed.
func reachable(topics []string, flows []catalog.Flow, step func(catalog.Flow) (from, to string)) map[string]bool {
	next := map[string][]string{}
	for _, f := range flows {
		from, to := step(f)
		next[from] = append(next[from], to)
	}
	found := map[string]bool{}
	for todo := slices.Clone(topics); len(todo) > 0; todo = todo[1:] {
		if topic := todo[0]; !found[topic] {
			found[topic] = true
			todo = append(todo, next[topic]...)
		}
	}
	return found
}
