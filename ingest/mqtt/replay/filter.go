package replay

import (
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/gemello/gemello/ingest/mqtt/bus"
)

const (
	// patience is how long the hub waits for the bridge, in total, before the replay counts as over.
	patience = 2 * time.Second
	// longest ends the replay of a bridge that is too busy to keep the hub waiting.
	longest = 30 * time.Second
	// A distant bridge pauses for a round trip whenever it has too many messages in flight, which are 20
	// by default. So messagesPerTrip messages earn the bridge one round trip, of at most longestTrip.
	messagesPerTrip = 10
	longestTrip     = 700 * time.Millisecond
	// maxChanged bounds the memory of a filter. With more changed topics, the replay counts as over.
	maxChanged = 1 << 14
)

// Broker has the retained messages.
type Broker interface {
	// Retains reports whether the bridge has published the topic's retained message, and m equals it.
	Retains(m *bus.Message) bool
}

// Filter follows one connection of a bridge. Times are readings of one monotonic clock. Only the
// connection's reader may call the methods, except for [Filter.Worked].
type Filter struct {
	connected time.Duration
	worked    atomic.Int64  // when the hub last finished reading or answering
	left      time.Duration // of patience
	trip      time.Duration // the wait for the bridge's first packet, or 0 before that packet

	// changed has the newest retained message of each topic that this connection has changed, because the
	// broker learns of a message only after the next messages have been read. Keys and values are hashes.
	// The map is nil once the replay is over.
	changed map[uint64]uint64
	seed    maphash.Seed
}

// New returns the filter of a connection that gets its CONNACK now.
func New(now time.Duration) *Filter {
	f := &Filter{connected: now, left: patience, changed: map[uint64]uint64{}, seed: maphash.MakeSeed()}
	f.Worked(now)
	return f
}

// Worked notes that the hub has handled what it read, or has acknowledged a message. The time before
// that was the hub's, so a slow hub does not end the replay.
func (f *Filter) Worked(now time.Duration) { f.worked.Store(int64(now)) }

// Arrived notes that the hub has read data from the bridge.
func (f *Filter) Arrived(now time.Duration) {
	waited := max(now-time.Duration(f.worked.Load()), 0)
	if f.trip == 0 {
		f.trip = min(max(waited, 1), longestTrip)
	}

	f.left -= waited
	if f.left < 0 || now-f.connected > longest {
		f.changed = nil
	}
}

// Repeats reports whether the hub already has a message. dup is the packet's DUP flag. The caller passes
// every message that goes to the broker, in order.
func (f *Filter) Repeats(m *bus.Message, dup bool, broker Broker) bool {
	if f.changed == nil {
		return false
	}
	f.left = min(f.left+f.trip/messagesPerTrip, patience)
	if !m.Retain {
		return false
	}

	topic, content := maphash.String(f.seed, m.Topic), f.hash(m)
	newest, isChanged := f.changed[topic]
	switch {
	case dup: // never acknowledged, so a crash may have kept the retained message and lost the telemetry
	case isChanged && newest == content:
		return true
	case !isChanged && broker.Retains(m):
		return true
	}

	f.changed[topic] = content
	if len(f.changed) > maxChanged {
		f.changed = nil
	}
	return false
}

func (f *Filter) hash(m *bus.Message) uint64 {
	return maphash.Comparable(f.seed, [...]uint64{maphash.Bytes(f.seed, m.Payload), maphash.Bytes(f.seed, m.Properties)})
}
