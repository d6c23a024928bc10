package router

import (
	"context"
	"fmt"
	"slices"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// change is a subscription that was accepted.
type change struct {
	state.Filter
	pattern  string // without the prefix of a shared subscription
	logged   bool   // it takes effect through a record, because other nodes must know it
	isNew    bool
	retained bool // the client wants the retained messages
	owed     bool // a later connection must send those messages if this connection does not
}

// Subscribe implements bus.Session.
func (s *session) Subscribe(all []bus.Subscription) (refused []error, err error) {
	if s.hello.Leaving {
		return nil, ingest.ErrClosed
	}
	r := s.router
	ctx, cancel := context.WithTimeout(s.ctx, requestTime)
	defer cancel()
	s.mu.Lock()
	s.paused = true
	s.mu.Unlock()
	// A message that any node has acknowledged by now counts as older than the subscription.
	end, err := r.catchUp(ctx)
	if err != nil {
		return nil, err
	}
	changes, refused := s.plan(all)
	record := &state.Subscribe{Ref: s.ref}
	for _, c := range changes {
		s.grant.Subscribed(c.pattern)
		if c.logged {
			record.Add = append(record.Add, c.Filter)
		}
		if c.owed {
			record.Scans = append(record.Scans, state.FilterHash(c.Text))
		}
	}
	if len(record.Add) > 0 && !s.stored.Load() {
		err = s.store(ctx, true)
	}
	if len(record.Add) > 0 && err == nil {
		err = r.Append(ctx, record)
	}
	if err != nil {
		return nil, err
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.local[s.ref.Conn] == nil {
		return nil, ErrStopped
	}
	s.reconsider(end)
	for _, c := range changes {
		if old := s.subs[c.Text]; !c.logged && (old == nil || old.Filter != c.Filter) {
			sub, _ := state.Replace(old, c.Filter, end) // plan has checked the filter
			s.putSubscription(sub)
		}
		if sub := s.subs[c.Text]; sub != nil && c.retained {
			at := r.state.Position()
			if c.isNew {
				at = sub.Since
			}
			s.startScan(sub, at)
		}
	}
	return refused, nil
}

// reconsider puts all applied records from an offset on into the backlog, because they were matched
// without the new subscriptions. Deliveries were paused before the log had that offset, so nothing is sent
// twice. Router.mu must be held.
func (s *session) reconsider(from int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if to := s.router.state.Position(); from < to {
		s.backlog = slices.DeleteFunc(s.backlog, func(span state.Span) bool { return span.From >= from })
		s.backlog = s.backlog.Add(state.Span{From: from, To: to}, maxSpans)
	}
}

// room is what the subscriptions of a session take, including those that are planned.
type room struct {
	count, shared int
	filterBytes   int
	stored, local int64 // further bytes
}

// recordOverhead is what a stored subscription adds to its filter, and sharedOverhead what its turns add.
const (
	recordOverhead = 112
	sharedOverhead = 1600
)

// recordBytes estimates the size of a subscription in the stored session. JSON may escape a character
// with six bytes.
func recordBytes(filter string, shared bool) int {
	size := recordOverhead
	for _, c := range []byte(filter) {
		if size += 2; c < ' ' || c > '~' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' {
			size += 10
		}
	}
	if shared {
		size += sharedOverhead
	}
	return size
}

// plan checks subscriptions against the limits. The MQTT server lists and logs those that are refused.
func (s *session) plan(all []bus.Subscription) (changes []change, refused []error) {
	r := s.router
	refused = make([]error, len(all))
	planned := map[string]bool{}
	r.mu.RLock()
	used := room{count: len(s.subs), shared: s.sharedSubs, filterBytes: s.filterBytes}
	for i, wanted := range all {
		group, pattern, err := mqtttopic.CutShare(wanted.Filter)
		if err != nil {
			refused[i] = fmt.Errorf("%w: %w", bus.ErrFilter, err)
			continue
		}
		c, old := change{Filter: state.FilterOf(wanted), pattern: pattern}, s.subs[wanted.Filter]
		c.isNew = old == nil
		// Most clients subscribe again after each reconnect, which need not cost a record.
		c.logged = (group != "" || s.hello.SessionExpiry > 0) && (c.isNew || old.Filter != c.Filter || planned[c.Text])
		c.retained = group == "" && (wanted.RetainHandling == 0 || wanted.RetainHandling == 1 && c.isNew)
		c.owed = c.logged && c.retained && c.QoS > 0 && mayHaveRetained(r.state, pattern)
		if c.isNew && !planned[c.Text] {
			if refused[i] = s.reserve(&used, &c, group != ""); refused[i] != nil {
				r.metrics.noSubscription.Inc()
				continue
			}
		}
		planned[c.Text] = true
		changes = append(changes, c)
	}
	r.mu.RUnlock()
	s.lease.Shrink(used.local) // putSubscription takes the bytes for good
	return changes, refused
}

// reserve adds a new subscription to used, or returns the limit that it would exceed.
func (s *session) reserve(used *room, c *change, shared bool) error {
	most, size, text := MaxUserSubscriptions, c.Size(), recordBytes(c.Text, shared)
	if s.ref.Kind == bus.Device {
		most = MaxDeviceSubscriptions
	}
	st := s.router.state
	switch {
	case used.count >= most:
		return fmt.Errorf("%w: the session has %d subscriptions; use filters with wildcards", bus.ErrQuota, most)
	case c.logged && used.filterBytes+text > MaxFilterBytes:
		return fmt.Errorf("%w: the filters of a persistent session can take at most %d bytes; use filters with wildcards, or a clean session", bus.ErrQuota, MaxFilterBytes)
	case shared && used.shared >= MaxSharedSubscriptions:
		return fmt.Errorf("%w: the session has %d shared subscriptions", bus.ErrQuota, MaxSharedSubscriptions)
	case shared && st.GroupSize(s.ref.Key, c.Text) >= MaxGroupMembers:
		return fmt.Errorf("%w: the share group of %.200q has %d members", bus.ErrQuota, c.Text, MaxGroupMembers)
	}
	if c.logged {
		if err := st.CheckGrowth(s.ref.Key, used.stored+size); err != nil {
			return err
		}
	}
	if err := s.lease.Grow(size); err != nil {
		return fmt.Errorf("%w: %w", bus.ErrQuota, err)
	}
	used.count, used.filterBytes, used.local = used.count+1, used.filterBytes+text, used.local+size
	if c.logged {
		used.stored += size
	}
	if shared {
		used.shared++
	}
	return nil
}

// Subscribed implements bus.Session.
func (s *session) Subscribed(filter string) bool {
	s.router.mu.RLock()
	defer s.router.mu.RUnlock()
	return s.subs[filter] != nil
}

// Unsubscribe implements bus.Session.
func (s *session) Unsubscribe(filters []string) (existed []bool, err error) {
	r := s.router
	existed = make([]bool, len(filters))
	record := &state.Subscribe{Ref: s.ref}
	r.mu.Lock()
	for i, filter := range filters {
		sub := s.subs[filter]
		if existed[i] = sub != nil; sub == nil {
			continue
		}
		if sub.Group != "" || s.hello.SessionExpiry > 0 {
			record.Remove = append(record.Remove, filter)
		} else {
			s.removeSubscription(filter)
		}
	}
	if len(record.Remove) > 0 && s.sharedSubs > 0 {
		// Another member of the group inherits what is unsent, so this member must not send it meanwhile.
		s.mu.Lock()
		s.paused, record.Next = true, s.unsentLocked()
		s.mu.Unlock()
		defer s.Resume()
	}
	r.mu.Unlock()
	if len(record.Remove) == 0 {
		return existed, nil
	}
	slices.Sort(record.Remove)
	record.Remove = slices.Compact(record.Remove)
	ctx, cancel := context.WithTimeout(s.ctx, requestTime)
	defer cancel()
	return existed, r.Append(ctx, record)
}

// putSubscription adds or replaces a subscription. Router.mu must be held.
func (s *session) putSubscription(sub *state.Subscription) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old := s.subs[sub.Text]; old != nil {
		s.unlistLocked(old)
	}
	if s.subs == nil {
		s.subs = map[string]*state.Subscription{}
	}
	s.subs[sub.Text], s.reports = sub, s.reports || sub.Group != ""
	s.router.filters.Add(sub.Pattern, subscriber{s, sub})
	s.index.add(sub)
	s.account(sub, 1)
}

// removeSubscription removes a subscription if the session has it. Router.mu must be held.
func (s *session) removeSubscription(filter string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if sub := s.subs[filter]; sub != nil {
		s.unlistLocked(sub)
		s.scans = slices.DeleteFunc(s.scans, func(sc *scan) bool { return sc.sub.Text == filter })
	}
}

func (s *session) unlistLocked(sub *state.Subscription) {
	delete(s.subs, sub.Text)
	s.router.filters.Remove(sub.Pattern, subscriber{s, sub})
	s.index.remove(sub)
	s.account(sub, -1)
}

// account counts a subscription that is added (sign 1) or removed (sign -1).
func (s *session) account(sub *state.Subscription, sign int) {
	s.lease.Resize(s.lease.Places() + int64(sign)*sub.Size())
	s.filterBytes += sign * recordBytes(sub.Text, sub.Group != "")
	if sub.Group != "" {
		s.sharedSubs += sign
	}
	s.router.metrics.subscriptions.Add(float64(sign))
}
