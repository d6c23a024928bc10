package bridge

import "slices"

// planner decides which sessions a node holds. It changes a ledger, and does nothing else.
//
// A broker keeps delivering a share of the group's messages to a session whose client is offline.
// It drops those messages when the session's queue is full or the session expires. So each session
// needs a running node, and a session that no bridge wants must be drained and ended. The rules are:
//
//  1. A node takes the session of each of its bridges, unless another running node is receiving
//     through that session. In that case the bridge is on standby. All nodes use the same session
//     for a bridge with MQTT 3.1.1, so the next node finds the messages that the last one left.
//  2. A node that is leaving ends its session if another node is subscribed in its place, and
//     otherwise releases the session. When all nodes leave together, one subscription thus remains.
//  3. A node ends the sessions that it holds but no longer wants, and those of nodes that are not
//     running. It does so only while its own bridges are subscribed, so that the broker always has
//     a subscriber for new messages.
//  4. The session of a release without a ledger is ended in the same way.
//
// A session on a broker for which no node has a bridge stays untouched. The operator may have
// removed the bridge only for a while, for example to take a backup.
type planner struct {
	self    string
	bridges []plannedBridge
	// running reports whether another node is running, or may be.
	running func(node string) bool
	leaving bool
	ended   []sessionKey // sessions that this node has ended

	upgraded bool // the hub has run a release without a ledger
}

// plannedBridge is a bridge with the state of its session on this node.
type plannedBridge struct {
	*Bridge
	started, subscribed bool
}

func (b *Bridge) key() sessionKey { return sessionKey{b.address, b.clientID} }

func (p *planner) update(l *ledger) {
	for _, key := range p.ended {
		if r := l.get(key); r != nil && r.Node == p.self && r.State == stateEnding {
			l.remove(key)
		}
	}
	for _, b := range p.bridges {
		if p.leaving {
			p.leave(l, b)
		} else if p.rival(l, b.Bridge) == nil {
			p.take(l, b)
		}
		p.recordLegacy(l, b.Bridge)
	}
	for i := range l.Sessions {
		r := &l.Sessions[i]
		switch {
		case p.leaving || p.heldByOther(r) || p.wantedBy(r) != nil:
		case r.Node == p.self && p.leftToOthers(l, r):
			r.Node = ""
		case p.mayEnd(l, r):
			r.Node, r.State = p.self, stateEnding
		}
	}
	for len(l.Sessions) > maxSessions {
		r := l.find(func(r *sessionRecord) bool { return !p.heldByOther(r) && p.wantedBy(r) == nil })
		if r == nil {
			break
		}
		l.remove(r.sessionKey)
	}
}

func (p *planner) heldByOther(r *sessionRecord) bool {
	return r.Node != "" && r.Node != p.self && p.running(r.Node)
}

// wantedBy returns the bridge that receives through a session, or nil.
func (p *planner) wantedBy(r *sessionRecord) *Bridge {
	for _, b := range p.bridges {
		if b.key() == r.sessionKey {
			return b.Bridge
		}
	}
	return nil
}

// rival returns the session of another node that keeps a bridge on standby, or nil.
func (p *planner) rival(l *ledger, b *Bridge) *sessionRecord {
	if own := l.get(b.key()); own != nil && own.Node == p.self && own.State != stateEnding {
		return nil
	}
	return l.find(func(r *sessionRecord) bool {
		// Without a shared subscription, a second session would get a copy of every message.
		unshared := b.Protocol == MQTT311 && r.Protocol == MQTT311 && r.Broker == b.address && r.Bridge == b.Name
		return (r.sessionKey == b.key() || unshared) && r.State != stateEnding && p.heldByOther(r)
	})
}

func (p *planner) take(l *ledger, b plannedBridge) {
	r := l.get(b.key())
	if r == nil {
		r = p.moved(l, b.Bridge)
	}
	if r == nil {
		r = l.add(sessionRecord{Inherited: p.upgraded && b.ClientID != ""})
		if r.Inherited {
			r.addSubscription(b.sharedSubscription()) // the only kind that earlier releases made
		}
	}
	filter := b.subscription()
	switch {
	case r.Node != p.self, r.State == stateEnding, !slices.Contains(r.Subscriptions, filter):
		r.State = stateStarting
		r.addSubscription(filter)
	case b.subscribed:
		r.State, r.Subscriptions = stateSubscribed, []string{filter}
	}
	r.sessionKey, r.Protocol, r.Bridge, r.Node = b.key(), b.Protocol, b.Name, p.self
}

// moved returns the record of a bridge's session under an earlier address of its broker, or nil.
// The new address may lead to the same broker, and so to the same subscriptions.
func (p *planner) moved(l *ledger, b *Bridge) *sessionRecord {
	return l.find(func(r *sessionRecord) bool {
		return r.ClientID == b.clientID && r.Bridge == b.Name && !p.heldByOther(r) && len(p.onBroker(r.Broker)) == 0
	})
}

func (p *planner) leave(l *ledger, b plannedBridge) {
	r := l.get(b.key())
	if r == nil || r.Node != p.self || r.State == stateEnding {
		return
	}
	successor := l.find(func(other *sessionRecord) bool {
		return other.Broker == r.Broker && other.State == stateSubscribed && p.heldByOther(other) &&
			b.Protocol == MQTT5 && slices.Contains(other.Subscriptions, b.subscription())
	})
	switch {
	case successor != nil:
		r.State = stateEnding
	case !b.started: // otherwise the next node would cut off the messages in flight
		r.Node = ""
	}
}

// recordLegacy records the session that a bridge had in a release without a ledger.
func (p *planner) recordLegacy(l *ledger, b *Bridge) {
	if b.ClientID != "" || !p.upgraded || slices.Contains(l.Upgraded, b.address) {
		return
	}
	l.Upgraded = append(l.Upgraded, b.address)
	l.Upgraded = l.Upgraded[max(0, len(l.Upgraded)-maxSessions):]

	key := sessionKey{b.address, legacyClientID}
	r := l.get(key)
	if r == nil {
		r = l.add(sessionRecord{sessionKey: key, Protocol: MQTT5, State: stateEnding, Inherited: true})
	}
	if r.Bridge == "" {
		for _, b := range p.onBroker(key.Broker) {
			r.addSubscription(b.sharedSubscription())
		}
	}
}

func (p *planner) onBroker(address string) []plannedBridge {
	return slices.DeleteFunc(slices.Clone(p.bridges), func(b plannedBridge) bool { return b.address != address })
}

// leftToOthers reports whether this node has no bridge for a session's broker, or lacks the
// session's bridge while another node has it.
func (p *planner) leftToOthers(l *ledger, r *sessionRecord) bool {
	bridges := p.onBroker(r.Broker)
	return len(bridges) == 0 || r.Bridge != "" && successorOf(r, bridges) == nil && l.find(func(other *sessionRecord) bool {
		return other.Broker == r.Broker && other.Bridge == r.Bridge && other.State == stateSubscribed && p.heldByOther(other)
	}) != nil
}

// mayEnd reports whether this node can end a session without losing messages.
func (p *planner) mayEnd(l *ledger, r *sessionRecord) bool {
	bridges := p.onBroker(r.Broker)
	if b := successorOf(r, bridges); b != nil && b.subscribed {
		return true
	}
	if r.Node != p.self && r.Bridge != "" {
		// The session's node may return, and may be the only node with that bridge.
		return false
	}
	return len(bridges) > 0 && !slices.ContainsFunc(bridges, func(b plannedBridge) bool {
		rival := p.rival(l, b.Bridge)
		return !b.subscribed && (rival == nil || rival.State != stateSubscribed)
	})
}

// successorOf returns the bridge that has the name of a session's bridge or, after a renaming, its
// subscription. It returns nil for the session that all bridges of an earlier release shared.
func successorOf(r *sessionRecord, bridges []plannedBridge) *plannedBridge {
	i := slices.IndexFunc(bridges, func(b plannedBridge) bool { return b.Name == r.Bridge })
	if i < 0 {
		i = slices.IndexFunc(bridges, func(b plannedBridge) bool { return slices.Contains(r.Subscriptions, b.subscription()) })
	}
	if i < 0 || r.Bridge == "" {
		return nil
	}
	return &bridges[i]
}

// recipients returns the bridges that can take the messages of a session, the most likely first.
func (p *planner) recipients(r *sessionRecord) []*Bridge {
	onBroker := p.onBroker(r.Broker)
	first := p.wantedBy(r)
	if b := successorOf(r, onBroker); first == nil && b != nil {
		first = b.Bridge
	}
	var list []*Bridge
	if first != nil {
		list = append(list, first)
	}
	for _, b := range onBroker {
		// Bridges with the same shared subscription get each other's messages. Any other bridge
		// gets its own copy of a message.
		shares := first == nil || r.ClientID == legacyClientID && r.Inherited || first.Protocol == MQTT5 && b.subscription() == first.subscription()
		if shares && b.Bridge != first {
			list = append(list, b.Bridge)
		}
	}
	for _, b := range p.bridges {
		// Two addresses may lead to one broker, where all bridges shared the legacy session.
		if r.Bridge == "" && first == nil && b.ClientID == "" && b.address != r.Broker {
			list = append(list, b.Bridge)
		}
	}
	return list
}
