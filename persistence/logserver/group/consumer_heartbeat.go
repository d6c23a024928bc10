package group

import (
	"cmp"
	"maps"
	"regexp"
	"regexp/syntax"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/internal/regexcost"
)

// maxPattern and maxProgram bound a regular expression that topics are
// subscribed to by, in bytes and in what it is compiled to: a{1000} is short.
const (
	maxPattern = 1024
	maxProgram = 2000
)

// ConsumerHeartbeat takes a ConsumerGroupHeartbeat request of version 0 or 1. It may
// end the wait of others: see [Coordinator.Replies].
func (c *Coordinator) ConsumerHeartbeat(now time.Time, from Client, req *kmsg.ConsumerGroupHeartbeatRequest) *kmsg.ConsumerGroupHeartbeatResponse {
	r := kmsg.NewPtrConsumerGroupHeartbeatResponse()
	r.Version = req.Version
	err, why := c.consumerHeartbeat(now, from, req, r)
	if err != nil {
		*r = kmsg.NewConsumerGroupHeartbeatResponse()
		r.Version, r.ErrorCode = req.Version, err.Code
		if why == "" {
			why = err.Description
		}
		r.ErrorMessage = &why
	}
	if e := c.groups[req.Group]; e != nil {
		c.settle(now, e)
		c.schedule(e)
	}
	return r
}

func (c *Coordinator) consumerHeartbeat(now time.Time, from Client, req *kmsg.ConsumerGroupHeartbeatRequest, r *kmsg.ConsumerGroupHeartbeatResponse) (*kerr.Error, string) {
	regex, err, why := checkConsumerHeartbeat(req)
	if err != nil {
		return err, why
	}
	joins := req.MemberEpoch == 0
	c.vacate(req.Group, from.Holder)
	e := c.groups[req.Group]
	g, ok := (*consumer)(nil), false
	if e != nil {
		g, ok = e.group.(*consumer)
	}
	switch {
	case ok:
	case e != nil && e.size() > 0 && joins:
		var err *kerr.Error
		if g, err, why = c.upgrade(now, e); err != nil {
			return err, why
		}
	case !joins:
		// In Apache Kafka this would be GROUP_ID_NOT_FOUND, which members take
		// for their end; of a group that was dropped they may join a new one.
		return kerr.UnknownMemberID, ""
	default:
		if e != nil {
			c.drop(e)
		}
		g = newConsumer(c, req.Group, now)
		if e = c.put(req.Group, g, from.Holder); e == nil {
			return kerr.CoordinatorNotAvailable, ""
		}
	}
	if req.MemberEpoch < 0 {
		return g.leaveGroup(now, req, r)
	}
	return g.heartbeat(now, from, req, regex, r)
}

// checkConsumerHeartbeat reports what is wrong with a request by itself.
func checkConsumerHeartbeat(req *kmsg.ConsumerGroupHeartbeatRequest) (regex *regexp.Regexp, err *kerr.Error, why string) {
	isEmpty := func(s *string) bool { return s != nil && *s == "" }
	switch {
	case req.Group == "":
		why = "GroupId can't be empty."
	case len(req.Group) > maxName || len(req.MemberID) > maxName:
		why = "GroupId or MemberId is too long."
	case isEmpty(req.InstanceID):
		why = "InstanceId can't be empty."
	case req.RackID != nil && len(*req.RackID) > maxLabel:
		why = "RackId is too long."
	case isEmpty(req.RackID):
		why = "RackId can't be empty."
	case req.MemberID == "" && (req.Version >= 1 || req.MemberEpoch != 0):
		why = "MemberId can't be empty."
	case req.MemberEpoch < leaveStaticEpoch:
		why = "MemberEpoch is invalid."
	case req.MemberEpoch == leaveStaticEpoch && req.InstanceID == nil:
		why = "InstanceId can't be null."
	case req.MemberEpoch == 0 && req.RebalanceTimeoutMillis == -1:
		why = "RebalanceTimeoutMs must be provided in first request."
	case req.MemberEpoch == 0 && (req.Topics == nil || len(req.Topics) > 0):
		why = "TopicPartitions must be empty when (re-)joining."
	case req.MemberEpoch == 0 && req.SubscribedTopicNames == nil && req.SubscribedTopicRegex == nil:
		why = "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining."
	}
	if why != "" {
		return nil, kerr.InvalidRequest, why
	}
	if a := req.ServerAssignor; a != nil && assignorOf(*a) == nil {
		return nil, kerr.UnsupportedAssignor, "ServerAssignor " + *a + " is not supported. Supported assignors: " + strings.Join(assignorNames, ", ") + "."
	}
	if p := req.SubscribedTopicRegex; p != nil && *p != "" {
		re := compile(*p)
		if re == nil {
			return nil, kerr.InvalidRegularExpression, "SubscribedTopicRegex is not a valid RE2 regular expression, or is too large."
		}
		regex = re
	}
	return regex, nil, ""
}

// compile returns nil for what is no expression or too large a one. Names have
// to match as a whole.
func compile(pattern string) *regexp.Regexp {
	if len(pattern) > maxPattern {
		return nil
	}
	re, err := regexcost.Compile("^(?:" + pattern + ")$")
	if err != nil {
		return nil
	}
	tree, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil
	}
	if prog, err := syntax.Compile(tree.Simplify()); err != nil || len(prog.Inst) > maxProgram {
		return nil
	}
	return re
}

func (g *consumer) heartbeat(now time.Time, from Client, req *kmsg.ConsumerGroupHeartbeatRequest, regex *regexp.Regexp, r *kmsg.ConsumerGroupHeartbeatResponse) (*kerr.Error, string) {
	owned := ownedBy(req)
	m, err := g.memberOf(req, owned)
	if err != nil {
		return err, ""
	}
	isNew := m == nil
	if isNew {
		if len(g.members) >= g.c.opts.MaxMembers {
			return kerr.GroupMaxSizeReached, ""
		}
		id := req.MemberID
		if id == "" {
			id = g.c.opts.NewID()
		}
		m = &consumerMember{id: id}
	}
	changed, err := g.subscribe(m, from, req, regex)
	if err != nil {
		return err, ""
	}
	if isNew {
		g.members[m.id] = m
		if m.instance != nil {
			g.static[*m.instance] = m
		}
		changed = true
	}
	g.renew(now, changed)
	before := maps.Clone(m.assigned)
	g.reconcile(m, owned, now)
	g.touch(m, now)

	r.MemberID, r.MemberEpoch = &m.id, m.epoch
	r.HeartbeatIntervalMillis = int32(g.c.opts.ConsumerHeartbeatInterval.Milliseconds())
	full := req.MemberEpoch == 0 || req.RebalanceTimeoutMillis != -1 &&
		(req.SubscribedTopicNames != nil || req.SubscribedTopicRegex != nil) && req.Topics != nil
	if full || !maps.Equal(before, m.assigned) {
		a := kmsg.NewConsumerGroupHeartbeatResponseAssignment()
		a.Topics = topicsOf(m.assigned)
		r.Assignment = &a
	}
	return nil, ""
}

// renew begins an epoch if a member or the topics have changed, and has the target
// made for it.
func (g *consumer) renew(now time.Time, changed bool) {
	if changed {
		g.epoch++
	}
	if changed || !now.Before(g.refreshAt) {
		before := g.epoch
		g.refresh(now)
		if changed {
			g.epoch = before // one epoch for both
		}
	}
	if g.epoch > g.targetEpoch {
		g.assignTarget()
	}
}

// memberOf finds the member that a request speaks for; nil is a new one.
func (g *consumer) memberOf(req *kmsg.ConsumerGroupHeartbeatRequest, owned []partition) (*consumerMember, *kerr.Error) {
	joins := req.MemberEpoch == 0
	m := g.members[req.MemberID]
	if req.InstanceID != nil {
		old := g.static[*req.InstanceID]
		switch {
		case joins && old == nil && m == nil:
			return nil, nil
		case joins && old == nil:
			return nil, kerr.InvalidRequest // the id is another's
		case joins && old.epoch != leaveStaticEpoch && old.id != req.MemberID && old.classic == nil:
			// Instances that speak the classic protocol never say that they leave.
			return nil, kerr.UnreleasedInstanceID
		case joins && m != nil && m != old:
			return nil, kerr.InvalidRequest
		case joins:
			g.rename(old, req.MemberID)
			old.epoch, old.previous = 0, 0
			g.change(old)
			return old, nil
		case old == nil:
			return nil, kerr.UnknownMemberID
		case old.id != req.MemberID:
			return nil, kerr.FencedInstanceID
		}
		m = old
	}
	switch {
	case m == nil && joins:
		return nil, nil
	case m == nil:
		return nil, kerr.UnknownMemberID
	case joins || req.MemberEpoch == m.epoch:
		return m, nil
	case req.MemberEpoch == m.previous && owned != nil && !slices.ContainsFunc(owned, func(p partition) bool { return !m.assigned.has(p) }):
		return m, nil // it has not heard of its new epoch
	}
	return nil, kerr.FencedMemberEpoch
}

// rename gives a static member that is back its new id.
func (g *consumer) rename(m *consumerMember, id string) {
	if id == "" {
		id = g.c.opts.NewID()
	}
	if id == m.id {
		return
	}
	g.unsaveMember(m)
	delete(g.members, m.id)
	g.target[id] = g.target[m.id]
	delete(g.target, m.id)
	m.id = id
	g.members[id] = m
}

// subscribe takes over what the request says of the member, and reports
// whether it wants other topics than before.
func (g *consumer) subscribe(m *consumerMember, from Client, req *kmsg.ConsumerGroupHeartbeatRequest, regex *regexp.Regexp) (changed bool, err *kerr.Error) {
	topics, pattern := m.topics, m.pattern
	if req.SubscribedTopicNames != nil {
		topics = slices.Compact(slices.Sorted(slices.Values(req.SubscribedTopicNames)))
	}
	if req.SubscribedTopicRegex != nil {
		pattern = *req.SubscribedTopicRegex
	}
	cost := subscriptionCost(m.id, topics, pattern) + len(from.ID)
	if instance := cmp.Or(req.InstanceID, m.instance); instance != nil {
		cost += len(*instance)
	}
	if !g.c.fits(g.name, cost-m.cost) || cost > maxSubscription {
		return false, kerr.GroupMaxSizeReached
	}
	g.c.charge(g.name, cost-m.cost)
	m.cost = cost
	before := *m
	changed = !slices.Equal(topics, m.topics) || pattern != m.pattern
	if pattern != m.pattern {
		m.regex = regex
	}
	m.topics, m.pattern, m.classic = topics, pattern, nil
	m.clientID, m.host = from.ID, from.Host
	if req.InstanceID != nil {
		m.instance = req.InstanceID
	}
	if req.RackID != nil {
		m.rack = req.RackID
	}
	if req.RebalanceTimeoutMillis != -1 {
		m.rebalance = max(0, millis(req.RebalanceTimeoutMillis))
	}
	if req.ServerAssignor != nil {
		m.assignor = *req.ServerAssignor
	}
	if changed || !m.describedAs(&before) {
		g.change(m)
	}
	return changed, nil
}

// describedAs reports whether the member says the same of itself as before, apart
// from what it subscribes to.
func (m *consumerMember) describedAs(before *consumerMember) bool {
	same := func(a, b *string) bool { return a == b || a != nil && b != nil && *a == *b }
	return m.classic == before.classic && m.clientID == before.clientID && m.host == before.host && m.rebalance == before.rebalance &&
		m.assignor == before.assignor && same(m.instance, before.instance) && same(m.rack, before.rack)
}

// subscriptionCost is what a member is remembered by.
func subscriptionCost(id string, topics []string, pattern string) int {
	cost := memberOverhead + len(id) + len(pattern)
	if pattern != "" {
		cost += maxProgram * 16
	}
	for _, t := range topics {
		cost += 16 + len(t)
	}
	return cost
}

// ownedBy returns what the member says it has; nil is that it does not say.
func ownedBy(req *kmsg.ConsumerGroupHeartbeatRequest) []partition {
	if req.Topics == nil {
		return nil
	}
	owned := []partition{}
	for _, t := range req.Topics {
		for _, i := range t.Partitions {
			owned = append(owned, partition{t.TopicID, i})
		}
	}
	return owned
}

// leaveGroup takes a member out for good, or a static one until it is back or
// its session ends.
func (g *consumer) leaveGroup(now time.Time, req *kmsg.ConsumerGroupHeartbeatRequest, r *kmsg.ConsumerGroupHeartbeatResponse) (*kerr.Error, string) {
	m := g.members[req.MemberID]
	if req.InstanceID != nil {
		m = g.static[*req.InstanceID]
		if m != nil && m.id != req.MemberID {
			return kerr.FencedInstanceID, ""
		}
	}
	if m == nil {
		return kerr.UnknownMemberID, ""
	}
	r.MemberID, r.MemberEpoch = &req.MemberID, req.MemberEpoch
	if req.MemberEpoch == leaveEpoch {
		g.fence(m, now)
		return nil, ""
	}
	revoking := m.revoking
	m.epoch, m.revoking, m.revokeBy = leaveStaticEpoch, nil, time.Time{}
	if m.progress == unrevoked {
		m.progress = unreleased
	}
	g.own(m, revoking)
	g.change(m)
	return nil, ""
}
