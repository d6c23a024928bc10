package group

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// A consumer group may have members that still speak the classic protocol, so that a
// group can be moved to the new one, and back, member by member (KIP-848). They join
// and sync as always, but there is no leader: the coordinator assigns, and answers at
// once. A heartbeat tells them to join again when there is something to give up or
// to take.

// classicSide is what a member is known by that speaks the classic protocol.
type classicSide struct {
	session   time.Duration
	protocols []kmsg.JoinGroupRequestProtocol
	protocol  string    // that it was told to use
	due       time.Time // by when it is to join or to sync; zero: neither is awaited
}

func (s *classicSide) cost() (n int) {
	if s != nil {
		for _, p := range s.protocols {
			n += len(p.Name) + len(p.Metadata)
		}
	}
	return n
}

// touch begins the member's session anew.
func (g *consumer) touch(m *consumerMember, now time.Time) {
	session := g.c.opts.ConsumerSessionTimeout
	if m.classic != nil {
		session = m.classic.session
	}
	m.expires = g.wake(now.Add(session))
}

// await gives a member the time of a rebalance for its next step.
func (g *consumer) await(m *consumerMember, now time.Time) {
	m.classic.due = g.wake(now.Add(max(m.rebalance, m.classic.session)))
}

// subscriptionOf reads what a member of the classic protocol subscribes to.
func subscriptionOf(protocols []kmsg.JoinGroupRequestProtocol) (s kmsg.ConsumerMemberMetadata, ok bool) {
	if len(protocols) == 0 {
		return s, false
	}
	return s, s.ReadFrom(protocols[0].Metadata) == nil
}

func subscribedTopics(sub kmsg.ConsumerMemberMetadata) []string {
	return slices.Compact(slices.Sorted(slices.Values(sub.Topics)))
}

// common returns the first of a member's protocols that all others know that speak the
// classic one, for one day they may be alone again; "" is none.
func (g *consumer) common(protocols []kmsg.JoinGroupRequestProtocol, req *kmsg.JoinGroupRequest) string {
	for _, p := range protocols {
		known := true
		for _, m := range g.members {
			itself := m.id == req.MemberID || req.InstanceID != nil && g.static[*req.InstanceID] == m
			known = known && (m.classic == nil || itself || slices.ContainsFunc(m.classic.protocols, func(o kmsg.JoinGroupRequestProtocol) bool { return o.Name == p.Name }))
		}
		if known {
			return p.Name
		}
	}
	return ""
}

// joinClassic takes a JoinGroup request.
func (g *consumer) joinClassic(now time.Time, from Client, req *kmsg.JoinGroupRequest, w waiter) {
	protocols := distinct(req.Protocols)
	sub, ok := subscriptionOf(protocols)
	protocol := g.common(protocols, req)
	if !ok || req.ProtocolType != consumerProtocol || protocol == "" {
		g.c.refuseJoin(w, req.MemberID, kerr.InconsistentGroupProtocol)
		return
	}
	if req.MemberID == "" && req.InstanceID == nil && req.Version >= 4 {
		// As in a classic group, but nothing is kept of who may come.
		g.c.refuseJoin(w, from.ID+"-"+g.c.opts.NewID(), kerr.MemberIDRequired)
		return
	}
	m, err := g.joining(from, req)
	if err != nil {
		g.c.refuseJoin(w, req.MemberID, err)
		return
	}
	isNew := g.members[m.id] != m
	if isNew && len(g.members) >= g.c.opts.MaxMembers {
		g.c.refuseJoin(w, "", kerr.GroupMaxSizeReached)
		return
	}
	side := &classicSide{protocols: protocols, protocol: protocol}
	side.session, m.rebalance = timeouts(req)
	changed, err := g.subscribeClassic(m, sub, side)
	if err != nil {
		g.c.refuseJoin(w, "", err)
		return
	}
	m.clientID, m.host = from.ID, from.Host
	if isNew {
		g.members[m.id] = m
		if m.instance != nil {
			g.static[*m.instance] = m
		}
	}
	g.renew(now, changed || isNew)
	g.reconcile(m, g.claimed(sub), now)
	g.change(m)
	g.touch(m, now)
	g.await(m, now)

	r := kmsg.NewPtrJoinGroupResponse()
	r.Version, r.Generation, r.MemberID = w.version, m.epoch, m.id
	r.ProtocolType, r.Protocol = text(consumerProtocol), text(protocol)
	g.c.reply(w.ticket, r)
}

// joining finds the member that joins, or makes one.
func (g *consumer) joining(from Client, req *kmsg.JoinGroupRequest) (*consumerMember, *kerr.Error) {
	if req.InstanceID == nil {
		id := req.MemberID
		if id == "" {
			id = from.ID + "-" + g.c.opts.NewID()
		}
		switch m := g.members[id]; {
		case m == nil:
			return &consumerMember{id: id}, nil
		case m.classic == nil || m.instance != nil:
			return nil, kerr.UnknownMemberID
		default:
			return m, nil
		}
	}
	old := g.static[*req.InstanceID]
	switch {
	case req.MemberID == "" && old == nil:
		return &consumerMember{id: *req.InstanceID + "-" + g.c.opts.NewID(), instance: req.InstanceID}, nil
	case req.MemberID == "":
		// The instance has started again; who still uses the old id is fenced.
		g.rename(old, *req.InstanceID+"-"+g.c.opts.NewID())
		old.epoch, old.previous = 0, 0
	case old == nil:
		return nil, kerr.UnknownMemberID
	case old.id != req.MemberID:
		return nil, kerr.FencedInstanceID
	}
	return old, nil
}

// subscribeClassic takes over what the member says of itself, and reports whether it
// wants other topics than before.
func (g *consumer) subscribeClassic(m *consumerMember, sub kmsg.ConsumerMemberMetadata, side *classicSide) (changed bool, err *kerr.Error) {
	topics := subscribedTopics(sub)
	cost := subscriptionCost(m.id, topics, "") + side.cost()
	if !g.c.fits(g.name, cost-m.cost) || cost > maxSubscription {
		return false, kerr.GroupMaxSizeReached
	}
	g.c.charge(g.name, cost-m.cost)
	changed = !slices.Equal(topics, m.topics) || m.pattern != ""
	m.cost, m.topics, m.pattern, m.regex, m.assignor = cost, topics, "", nil, ""
	m.rack, m.classic = sub.Rack, side
	return changed, nil
}

// claimed returns what a member says it has: nothing, if it gives up everything
// before it joins.
func (g *consumer) claimed(sub kmsg.ConsumerMemberMetadata) []partition {
	owned := []partition{}
	for _, t := range sub.OwnedPartitions {
		if id, _, ok := g.c.opts.Topics.TopicByName(t.Topic); ok {
			for _, i := range t.Partitions {
				owned = append(owned, partition{id, i})
			}
		}
	}
	return owned
}

// speaker finds the member of the classic protocol that a request speaks for.
func (g *consumer) speaker(id string, instance *string, generation int32) (*consumerMember, *kerr.Error) {
	if instance != nil {
		switch m := g.static[*instance]; {
		case m == nil:
			return nil, kerr.UnknownMemberID
		case m.id != id:
			return nil, kerr.FencedInstanceID
		}
	}
	m := g.members[id]
	switch {
	case m == nil || m.classic == nil:
		return nil, kerr.UnknownMemberID
	case generation != m.epoch:
		return nil, kerr.IllegalGeneration
	}
	return m, nil
}

// syncClassic takes a SyncGroup request.
func (g *consumer) syncClassic(now time.Time, req *kmsg.SyncGroupRequest, w waiter) {
	m, err := g.speaker(req.MemberID, req.InstanceID, req.Generation)
	differs := func(asked *string, have string) bool { return asked != nil && *asked != have }
	switch {
	case err != nil:
	case differs(req.ProtocolType, consumerProtocol), differs(req.Protocol, m.classic.protocol):
		err = kerr.InconsistentGroupProtocol
	case m.epoch < g.epoch && m.progress != unrevoked:
		// One that has to give up partitions hears so first.
		err = kerr.RebalanceInProgress
	}
	if err != nil {
		g.c.refuseSync(w, err)
		return
	}
	m.classic.due = time.Time{}
	g.touch(m, now)
	r := kmsg.NewPtrSyncGroupResponse()
	r.Version = w.version
	r.ProtocolType, r.Protocol = text(consumerProtocol), text(m.classic.protocol)
	r.MemberAssignment = g.assignmentOf(m)
	g.c.reply(w.ticket, r)
}

// beatClassic takes a Heartbeat request.
func (g *consumer) beatClassic(now time.Time, req *kmsg.HeartbeatRequest) *kerr.Error {
	m, err := g.speaker(req.MemberID, req.InstanceID, req.Generation)
	if err != nil {
		return err
	}
	g.touch(m, now)
	if m.epoch == g.epoch && m.progress != unrevoked && (m.progress != unreleased || g.waits(m)) {
		return nil
	}
	if m.classic.due.IsZero() {
		g.await(m, now)
	}
	return kerr.RebalanceInProgress
}

// waits reports whether others still have something that the member is to get.
func (g *consumer) waits(m *consumerMember) bool {
	for p := range g.target[m.id] {
		if owner := g.owners[p]; owner != nil && owner != m {
			return true
		}
	}
	return false
}

// leaveClassic takes one member out. An administrator names an instance alone,
// whatever it speaks.
func (g *consumer) leaveClassic(now time.Time, id string, instance *string) *kerr.Error {
	if id == "" && instance != nil && g.static[*instance] != nil {
		g.fence(g.static[*instance], now)
		return nil
	}
	m := g.members[id]
	if m == nil {
		return kerr.UnknownMemberID
	}
	if _, err := g.speaker(id, instance, m.epoch); err != nil {
		return err
	}
	g.fence(m, now)
	return nil
}

func (g *consumer) checkClassicCommit(now time.Time, m *consumerMember, c Commit) *kerr.Error {
	if _, err := g.speaker(c.Member, c.Instance, c.Generation); err != nil {
		return err
	}
	if !c.Transactional {
		g.touch(m, now)
	}
	return nil
}
