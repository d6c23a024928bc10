package router

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/mqtttopic"
)

// scan sends the retained messages of a new subscription, in the order of their topics.
//
// A list of the messages as of the SUBSCRIBE would be simpler, but a client that does not read could keep
// any number of replaced messages in memory that way. A scan holds only its last topic. If a message is
// replaced before the scan reaches it, the client gets the new message from its backlog instead.
type scan struct {
	sub   *state.Subscription
	at    int64  // offset from which on the client gets messages from its backlog
	after string // topic
}

// scanPage is how many retained messages a scan examines under the Router's lock.
const scanPage = 256

// startScan replaces an unfinished scan for the same filter.
func (s *session) startScan(sub *state.Subscription, at int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scans = slices.DeleteFunc(s.scans, func(sc *scan) bool { return sc.sub.Text == sub.Text })
	i, _ := slices.BinarySearchFunc(s.scans, at+1, func(sc *scan, at int64) int { return cmp.Compare(sc.at, at) })
	s.scans = slices.Insert(s.scans, i, &scan{sub: sub, at: at})
}

// resumeScansLocked goes on with the scans of the previous connection.
func (s *session) resumeScansLocked(stored []state.Scan) {
	if len(stored) == 0 {
		return
	}
	subs := map[uint64]*state.Subscription{}
	for text, sub := range s.subs {
		subs[state.FilterHash(text)] = sub
	}
	for _, sc := range stored {
		if sub := subs[sc.Filter]; sub != nil {
			s.scans = append(s.scans, &scan{sub: sub, at: sc.At, after: sc.After})
		}
	}
}

// storedScansLocked returns the scans that the next connection must go on with.
func (s *session) storedScansLocked() (all []state.Scan) {
	for _, sc := range s.scans {
		if sc.sub.QoS > 0 {
			all = append(all, state.Scan{Filter: state.FilterHash(sc.sub.Text), At: sc.at, After: sc.after})
		}
	}
	return all
}

// mayHaveRetained reports false if no retained message matches a filter.
func mayHaveRetained(st *state.State, filter string) bool {
	for range st.RetainedNear(filter, "") {
		return true
	}
	return false
}

// viewLocked is Router.View for a caller that holds mu, which it releases meanwhile.
func (s *session) viewLocked(read func(*state.State)) {
	s.mu.Unlock()
	defer s.mu.Lock()
	s.router.View(read)
}

// sendRetainedLocked goes on with the first scan.
func (s *session) sendRetainedLocked(b *batch) (more bool) {
	sc := s.scans[0]
	var page []*bus.Message
	s.viewLocked(func(st *state.State) {
		for m := range st.RetainedNear(sc.sub.Pattern, sc.after) {
			if page = append(page, m); len(page) == scanPage {
				break
			}
		}
	})
	if s.closed || s.paused || len(s.scans) == 0 || s.scans[0] != sc {
		return true
	}
	var ids []uint32
	if sc.sub.ID != 0 {
		ids = []uint32{sc.sub.ID}
	}
	done := 0
	for _, m := range page {
		d := bus.Delivery{Message: m, IDs: ids, QoS: min(m.QoS, sc.sub.QoS), Retain: true}
		// The backlog lacks what was published with QoS 0 while the client was offline.
		owed := m.Offset < sc.at || m.QoS == 0 && m.Offset < s.began
		// A bridge would replace its newer message with the echo, and then repeat that [MQTT-3.8.3-3].
		isEcho := sc.sub.NoLocal && state.KeyOf(m.From, m.ClientID) == s.ref.Key
		owed = owed && !isEcho
		if b.full() || owed && mqtttopic.Match(sc.sub.Pattern, m.Topic) && !s.offerLocked(b, d, true) {
			break
		}
		done++
	}
	refused := s.flushLocked(b)
	if refused != nil {
		done = slices.Index(page, refused)
	}
	if done > 0 {
		sc.after = page[done-1].Topic
	}
	if done == len(page) && done < scanPage {
		s.scans = s.scans[1:]
		s.moveOn()
	}
	return refused == nil
}

// retainedAtLocked returns the retained message with an offset, or nil if it was replaced. That takes a
// search, but is needed only if a connection breaks while it gets retained messages. One search serves
// all of the session's messages.
func (s *session) retainedAtLocked(offset int64) *bus.Message {
	if s.resendTopics == nil {
		topics := map[int64]string{}
		for _, entry := range s.resend {
			topics[entry.Offset] = ""
		}
		s.viewLocked(func(st *state.State) {
			for m := range st.AllRetained() {
				if _, wanted := topics[m.Offset]; wanted {
					topics[m.Offset] = m.Topic
				}
			}
		})
		s.resendTopics = topics
	}
	var found *bus.Message
	if topic := s.resendTopics[offset]; topic != "" {
		s.viewLocked(func(st *state.State) {
			for m := range st.RetainedNear(topic, "") {
				if m.Offset == offset {
					found = m
				}
			}
		})
	}
	return found
}
