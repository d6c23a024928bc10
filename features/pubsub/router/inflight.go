package router

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gemello/gemello/features/pubsub/state"
	"github.com/gemello/gemello/ingest/mqtt/bus"
)

// packetID returns the packet ID of the message at an offset.
//
// A counter would be simpler. But after a node is killed, the next node does not know the counter's last
// value, and could give a new message the ID of a QoS 2 message that the client is still holding. The
// client would then drop the new message as a repeat.
func packetID(offset int64) uint16 { return uint16(offset) | bus.FirstPacketID }

// idSet has a bit for each packet ID from bus.FirstPacketID on.
type idSet [bus.FirstPacketID / 64]atomic.Uint64

func (set *idSet) locate(id uint16) (word *atomic.Uint64, bit uint64) {
	return &set[id%bus.FirstPacketID/64], 1 << (id % 64)
}

// inflight lists the messages that wait for the client's acknowledgement, in the order in which they were
// sent. The session's lock guards it, except for the method holds.
type inflight struct {
	list  []state.Inflight
	ids   atomic.Pointer[idSet] // nil while the list is empty, to keep idle sessions small
	spare *sync.Pool            // of empty sets
	// blocked says that the next message waits for an acknowledgement: that of the packet ID awaited, or
	// any if awaited is 0.
	blocked bool
	awaited uint16
}

func (f *inflight) holds(id uint16) bool {
	set := f.ids.Load()
	if set == nil || id < bus.FirstPacketID {
		return false
	}
	word, bit := set.locate(id)
	return word.Load()&bit != 0
}

// add lists a message, or sets blocked and reports false if the window is full or the ID is in use.
func (f *inflight) add(entry state.Inflight, window int) bool {
	id := packetID(entry.Offset)
	switch {
	case len(f.list) >= window:
		f.blocked, f.awaited = true, 0
		return false
	case f.holds(id):
		f.blocked, f.awaited = true, id
		return false
	case len(f.list) == 0:
		f.ids.Store(f.spare.Get().(*idSet))
	}
	word, bit := f.ids.Load().locate(id)
	word.Or(bit)
	f.list = append(f.list, entry)
	return true
}

// remove takes constant time for the first and the last entry.
func (f *inflight) remove(i int) {
	word, bit := f.ids.Load().locate(packetID(f.list[i].Offset))
	word.And(^bit)
	switch {
	case len(f.list) == 1:
		f.list = nil
		f.spare.Put(f.ids.Swap(nil))
	case i == 0:
		f.list = f.list[1:]
	default:
		f.list = slices.Delete(f.list, i, i+1)
	}
}

// unblocks reports whether deliveries can go on after an acknowledgement. With a large window they wait
// until a part of it is free, so that they leave in large writes.
func (f *inflight) unblocks(id uint16, window int) bool {
	if !f.blocked || f.awaited != 0 && f.awaited != id || f.awaited == 0 && len(f.list) >= window-window/128*16 {
		return false
	}
	f.blocked = false
	return true
}

// HoldsPacketID implements bus.Session.
func (s *session) HoldsPacketID(id uint16) bool { return s.inflight.holds(id) }

// Acknowledge implements bus.Session.
func (s *session) Acknowledge(id uint16, a bus.Ack) bool {
	known, wake := s.acknowledge(id, a)
	if wake {
		s.wake()
	}
	return known
}

func (s *session) acknowledge(id uint16, a bus.Ack) (known, wake bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := &s.inflight
	if !f.holds(id) {
		return false, false
	}
	i := slices.IndexFunc(f.list, func(e state.Inflight) bool { return packetID(e.Offset) == id })
	if a == bus.Received {
		// A client that repeats its PUBREC without reading must not make the list grow.
		if !f.list[i].Received || !slices.Contains(s.releases, id) {
			s.releases = append(s.releases, id)
		}
		f.list[i].Received = true
		return true, true
	}
	if f.list[i].Received && len(s.releases) > 0 {
		s.releases = slices.DeleteFunc(s.releases, func(pending uint16) bool { return pending == id })
	}
	f.remove(i)
	s.moveOn()
	return true, f.unblocks(id, s.window)
}
