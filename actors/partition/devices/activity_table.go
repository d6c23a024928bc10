package devices

import (
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/rowtable"
	"github.com/gemello/gemello/windows"
)

const (
	// activityPeriod is how often the activity of a device is saved at most.
	activityPeriod = windows.Hour
	// activitySlots is the number of steps in which a period saves all devices. The journal and the
	// store depend on this number.
	activitySlots = 360
	slotLength    = activityPeriod / activitySlots
	// maxSlotSenders is the number of senders from which a slot takes no more senders that have nothing
	// to save. A slot with that many unsaved senders is saved at once. A partition reaches this
	// limit with about 1.4 million active devices.
	maxSlotSenders = 4096
	// maxUnregistered bounds the keys that are remembered as belonging to no device or module.
	maxUnregistered = 1 << 16
)

// activityTable holds what telemetry needs to know about its senders, so that a message neither reads
// nor writes a document. The table has the devices and modules that are connected or have sent
// telemetry within the last period, in about 90 bytes each and without pointers. It also holds their
// latest values; see latest_table.go.
//
// # Steps
//
//  1. A message moves the sender's last activity in the table. The sender is then unsaved, and every
//     read of its document takes the time from the table.
//  2. A hash assigns each sender to a slot, and each slot has its moment in the hour. At that moment,
//     the owner writes an activity record and the twin of each unsaved sender in the slot, and moves
//     the time into the local document. A journal entry makes replays and standby copies follow.
//  3. Any other change of the document saves the time with the document.
//  4. Each checkpoint names the offset of the oldest unsaved message. [ActivityReplay] reads the
//     device log from there for rebuilds and backups.
//
// # Invariants
//
//   - The last activity depends on the device log alone. Saving changes where the time is stored, but
//     never its value, so the conditions of jobs, campaigns and configurations may read it.
//   - Decoded documents are always up to date. Only the bytes in the store can be behind the table.
//   - A core that wrongly counts a sender as unsaved only writes a record too many.
//
// Why not save a device an hour after its first unsaved message: a fleet that starts at once would
// then be saved at once, every hour.
type activityTable struct {
	latestSwitch
	slots        [activitySlots]activitySlot
	unsaved      int // senders in all slots
	unregistered map[string]struct{}
	excess       int // bytes of latest values that count against largeValuesBudget
}

// activitySlot holds the senders that are saved together.
type activitySlot struct {
	senders rowtable.Table[sender] // by device.Ref.Key
	unsaved int
	offset  int64        // no unsaved message is older; valid while unsaved > 0
	since   windows.Tick // no unsaved time is earlier; valid while unsaved > 0
	savedAt windows.Tick // the slot's moment that was served last
	changed bool         // the store has other unsaved senders, times or values

	values       []byte // the latest values of the senders
	unused       int    // bytes in values that belong to no sender
	valuesStored bool   // the store has values of this slot
}

// sender is what telemetry needs of the document of a device or module. The zero value stands for
// a sender that is not registered.
type sender struct {
	last       windows.Tick // last activity
	generation uint64       // hash of the generation ID, which the hub assigns
	heldValues
	held bool // the table has the latest values, which may be empty
	// exists says that the fields from the document are set. A sender that was loaded from the store
	// has only its last activity until its next message.
	exists              bool
	disabled, connected bool
	unsaved             bool // the last activity or the latest values wait for the slot's moment
	published           bool // the twins topic already has the last activity
}

func senderOf(doc *Device) sender {
	return sender{
		last: windows.TickOf(doc.Presence.LastActivity), generation: hashOf(doc.Identity.GenerationID),
		exists: true, disabled: doc.Identity.Status == device.Disabled, connected: doc.Presence.Connected,
	}
}

func hashOf(text string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(text))
	return h.Sum64()
}

func (t *activityTable) slotOf(key string) *activitySlot { return &t.slots[hashOf(key)%activitySlots] }

// add stores a sender under a copy of the key. Pointers to the slot's other senders become invalid.
func (slot *activitySlot) add(key string, s sender) *sender { return slot.senders.Put(key, s, "") }

// unsavedKeys returns the keys of the unsaved senders, sorted.
func (slot *activitySlot) unsavedKeys() []string {
	keys := make([]string, 0, slot.unsaved)
	for key, s := range slot.senders.All() {
		if s.unsaved {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// move sets a sender's last activity to the arrival of the message at an offset.
func (t *activityTable) move(key string, arrival windows.Tick, offset int64) *sender {
	slot := t.slotOf(key)
	s := slot.senders.Get(key)
	if s == nil {
		s = slot.add(key, sender{})
	}
	t.markUnsaved(slot, s, arrival, offset)
	s.last, s.published = arrival, false
	return s
}

// markUnsaved notes that the message at an offset has changed a sender.
func (t *activityTable) markUnsaved(slot *activitySlot, s *sender, arrival windows.Tick, offset int64) {
	if slot.unsaved == 0 {
		slot.offset, slot.since = offset, arrival
	}
	if !s.unsaved {
		slot.unsaved++
		t.unsaved++
	}
	slot.offset, slot.since, slot.changed = min(slot.offset, offset), min(slot.since, arrival), true
	s.unsaved = true
}

// put notes that a document, nil for a deleted one, has been stored with its last activity and latest
// values. A connected device gets its place in the table here, so that even its first message reads
// no document.
func (t *activityTable) put(key string, doc *Device) {
	delete(t.unregistered, key)
	slot := t.slotOf(key)
	s := slot.senders.Get(key)
	if s != nil && s.unsaved {
		slot.unsaved--
		t.unsaved--
		slot.changed = true
	}
	switch {
	case doc == nil || !doc.Presence.Connected || slot.senders.Len() >= maxSlotSenders:
		if s != nil {
			t.release(slot, s)
			slot.senders.Delete(key)
		}
		return
	case s == nil:
		s = slot.add(key, senderOf(doc))
	default:
		s.refresh(doc)
		s.unsaved = false
	}
	if t.period.On() {
		t.hold(slot, s, doc.latest.In(t.period))
	}
}

// refresh sets the fields that come from the document.
func (s *sender) refresh(doc *Device) {
	fresh := senderOf(doc)
	fresh.heldValues, fresh.held, fresh.unsaved = s.heldValues, s.held, s.unsaved
	*s = fresh
}

// update replaces a last activity that was read from the store if the table has a newer time.
func (t *activityTable) update(key string, last *time.Time) {
	if t.unsaved == 0 {
		return
	}
	if s := t.slotOf(key).senders.Get(key); s != nil && s.unsaved {
		*last = s.last.Time()
	}
}

func (t *activityTable) noteUnregistered(key string) {
	if t.unregistered == nil || len(t.unregistered) >= maxUnregistered {
		t.unregistered = map[string]struct{}{}
	}
	t.unregistered[strings.Clone(key)] = struct{}{}
}
