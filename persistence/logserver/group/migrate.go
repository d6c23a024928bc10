package group

import (
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// upgrade makes a consumer group of a classic one that a member wants to join by the
// new protocol. Its members stay, with what they have.
func (c *Coordinator) upgrade(now time.Time, e *entry) (*consumer, *kerr.Error, string) {
	old := e.group.(*classic)
	switch {
	case old.protocolType != consumerProtocol:
		return nil, kerr.GroupIDNotFound, "Group " + e.name + " is not a consumer group."
	case len(old.members) >= c.opts.MaxMembers:
		return nil, kerr.GroupMaxSizeReached, ""
	}
	g := newConsumer(c, e.name, now)
	g.epoch, g.targetEpoch = old.generation, old.generation
	for _, m := range old.members {
		sub, ok := subscriptionOf(m.protocols)
		assigned, plain := g.parseAssignment(old.protocolName, m.assignment)
		side := &classicSide{session: m.session, protocols: m.protocols, protocol: old.protocolName}
		if !ok || !plain || side.cost() > maxSubscription {
			return nil, kerr.GroupIDNotFound, "Group " + e.name + " cannot be upgraded to the new consumer protocol while it is running because it uses a custom assignor. Stop all members first, or switch them to a standard assignor."
		}
		if len(m.assignment) == 0 {
			// It is between two generations.
			for _, p := range g.claimed(sub) {
				assigned[p] = struct{}{}
			}
		}
		maps.DeleteFunc(assigned, func(p partition, _ struct{}) bool { return g.owners[p] != nil })
		n := &consumerMember{
			id: m.id, clientID: m.clientID, host: m.host, instance: m.instance, rebalance: m.rebalance,
			epoch: old.generation, assigned: assigned,
		}
		g.members[n.id], g.target[n.id] = n, maps.Clone(assigned)
		if n.instance != nil {
			g.static[*n.instance] = n
		}
		g.own(n)
		n.classic = side
		n.topics = subscribedTopics(sub)
		n.rack = sub.Rack
	}
	for _, m := range old.members {
		old.endWait(m, kerr.RebalanceInProgress)
		old.endSyncWait(m, kerr.RebalanceInProgress)
		c.charge(e.name, -m.cost)
	}
	for id := range old.pending {
		old.dropPending(id)
	}
	for _, m := range g.members {
		m.cost = subscriptionCost(m.id, m.topics, "") + m.classic.cost()
		c.charge(e.name, m.cost)
		g.change(m)
		g.touch(m, now)
	}
	e.group = g
	return g, nil, ""
}

// allClassic reports whether there are members and none speaks the new protocol.
func (g *consumer) allClassic() bool {
	for _, m := range g.members {
		if m.classic == nil {
			return false
		}
	}
	return len(g.members) > 0
}

// downgrade makes a classic group of a consumer group that the last member of the new
// protocol has left. The others keep what they have until they have joined again.
func (c *Coordinator) downgrade(now time.Time, e *entry, g *consumer) {
	next := newClassic(c, e.name, now)
	next.generation, next.protocolType = 0, consumerProtocol
	size := 0
	for _, id := range sortedKeys(g.members) {
		m := g.members[id]
		g.unsaveMember(m)
		c.charge(e.name, -m.cost)
		n := &member{
			id: id, clientID: m.clientID, host: m.host, instance: m.instance, rebalance: m.rebalance,
			session: m.classic.session, protocols: m.classic.protocols, assignment: g.assignmentOf(m),
		}
		next.add(n)
		next.touch(n, now)
		// The epoch is what the members know as their generation.
		next.generation = max(next.generation, m.epoch)
		size += n.cost
	}
	next.protocolName, next.topics = next.choose(), next.subscriptions()
	next.enter(stable, now)
	c.last = max(c.last, next.generation)
	e.group = next
	if next.saved = g.saved; size <= maxSaved {
		next.save()
	} else {
		next.unsave()
	}
	next.prepare(now)
}

// assignmentOf writes what the member has as clients of the classic protocol read
// it.
func (g *consumer) assignmentOf(m *consumerMember) []byte {
	sub, _ := subscriptionOf(m.classic.protocols)
	a := kmsg.ConsumerMemberAssignment{Version: sub.Version}
	for _, t := range g.described(m.assigned) {
		a.Topics = append(a.Topics, kmsg.ConsumerMemberAssignmentTopic{Topic: t.Topic, Partitions: t.Partitions})
	}
	return a.AppendTo(nil)
}

// standard are the assignors that clients bring along. What some of them add to an
// assignment is for the leader's next one, which there will not be.
var standard = []string{"range", "roundrobin", "sticky", "cooperative-sticky"}

// parseAssignment reads what a leader assigned. It is not plain when it holds more
// than partitions that only an assignor of the members' own understands.
func (g *consumer) parseAssignment(assignor string, b []byte) (set partitions, plain bool) {
	set = make(partitions)
	if len(b) == 0 {
		return set, true
	}
	var a kmsg.ConsumerMemberAssignment
	if a.ReadFrom(b) != nil || len(a.UserData) > 0 && !slices.Contains(standard, assignor) {
		return nil, false
	}
	for _, t := range a.Topics {
		if id, n, ok := g.c.opts.Topics.TopicByName(t.Topic); ok {
			for _, i := range t.Partitions {
				if i >= 0 && i < n {
					set[partition{id, i}] = struct{}{}
				}
			}
		}
	}
	return set, true
}
