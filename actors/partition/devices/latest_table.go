package devices

import (
	"encoding/binary"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// Latest values follow the steps of the last activity, which [activityTable] describes. A document has
// the values as of its last save, and the table holds the newer values of its senders.
//
// # Invariants
//
//   - If the table holds a sender's values, they are the latest. Otherwise, the document's values are.
//   - Each record of a device in the state topic, and each activity record, has the values of exactly
//     the messages below its offset. A change of the identity writes such a record, so a rebuild may
//     judge all later messages by the final identity.
//   - Values of an earlier period count as absent. They are removed when their document is next stored.
//
// The values of a slot share one array, so that a sender needs no pointer. They are not the text of the
// sender's row, because every message changes them, and a text cannot be changed in place.
const (
	// smallValues is the size up to which a sender's values always stay in the table.
	smallValues = 384
	// largeValuesBudget bounds the bytes beyond smallValues of all senders of a partition. Above the
	// budget, the core asks for a save, which moves the large values into their documents.
	largeValuesBudget = 8 << 20
	// valuesSlotKind, followed by the slot's number, is the key of a slot's unsaved values in the store.
	valuesSlotKind = 'L'
)

// heldValues says where a sender's latest values are in its slot's array.
type heldValues struct {
	at         uint32
	size, room uint16
}

func (slot *activitySlot) valuesOf(s *sender) latest.Values {
	return slot.values[s.at : s.at+uint32(s.size)]
}

// latest returns the latest values of a device or module whose document has the given values. The
// result is valid until the table changes.
func (t *activityTable) latest(key string, stored latest.Values) latest.Values {
	if !t.period.On() {
		return nil
	}
	slot := t.slotOf(key)
	if s := slot.senders.Get(key); s != nil && s.held {
		return slot.valuesOf(s)
	}
	return stored.In(t.period)
}

// hold copies a sender's values into the table. The values must not be part of the slot's array.
func (t *activityTable) hold(slot *activitySlot, s *sender, v latest.Values) {
	if len(v) > int(s.room) {
		t.release(slot, s)
		room := len(v) + len(v)/16 // numbers vary in length
		if len(slot.values)+room > cap(slot.values) {
			slot.repack(room + (len(slot.values)-slot.unused)/4)
		}
		s.at, s.room = uint32(len(slot.values)), uint16(room)
		slot.values = slot.values[:len(slot.values)+room]
		t.excess += max(0, room-smallValues)
	}
	s.held, s.size = true, uint16(len(v))
	copy(slot.values[s.at:], v)
}

// release forgets a sender's values.
func (t *activityTable) release(slot *activitySlot, s *sender) {
	slot.unused += int(s.room)
	t.excess -= max(0, int(s.room)-smallValues)
	s.heldValues, s.held = heldValues{}, false
}

// compact gives back the slot's unused memory if there is much of it.
func (slot *activitySlot) compact() {
	if used := len(slot.values) - slot.unused; cap(slot.values) > used+used/8 {
		slot.repack(0)
	}
}

// repack moves the slot's values to a new array without gaps and with spare bytes at its end.
func (slot *activitySlot) repack(spare int) {
	packed := make([]byte, 0, len(slot.values)-slot.unused+spare)
	for _, s := range slot.senders.All() {
		if s.room > 0 {
			at := len(packed)
			packed = append(packed, slot.values[s.at:s.at+uint32(s.room)]...)
			s.at = uint32(at)
		}
	}
	slot.values, slot.unused = packed, 0
}

// beginPeriod forgets all values.
func (t *activityTable) beginPeriod(p latest.Period) {
	t.period = p
	for i := range t.slots {
		slot := &t.slots[i]
		for _, s := range slot.senders.All() {
			t.release(slot, s)
		}
		slot.values, slot.unused = nil, 0
		slot.changed = slot.changed || slot.valuesStored
	}
}

// saveValues writes the values of a slot's unsaved senders, whose keys are given, to the store. It
// returns the buffer for reuse.
func (slot *activitySlot) saveValues(b windows.Batch, number int, keys []string, buffer []byte) []byte {
	buffer = append(buffer[:0], activityFormat)
	for i := 0; i < len(keys) && len(slot.values) > 0; i++ {
		if s := slot.senders.Get(keys[i]); s.size > 0 {
			buffer = append(binary.AppendUvarint(buffer, uint64(len(keys[i]))), keys[i]...)
			buffer = append(binary.AppendUvarint(buffer, uint64(s.size)), slot.valuesOf(s)...)
		}
	}
	if len(buffer) > 1 {
		b.Set(slotKey(valuesSlotKind, number), buffer)
	} else if slot.valuesStored {
		b.Delete(slotKey(valuesSlotKind, number))
	}
	slot.valuesStored = len(buffer) > 1
	return buffer
}

// loadValues holds the stored values of a slot, whose senders are loaded already. It reports whether
// the stored bytes are valid.
func (t *activityTable) loadValues(b []byte) bool {
	if len(b) == 0 || b[0] != activityFormat {
		return false
	}
	for b = b[1:]; len(b) > 0; {
		key, rest, hasKey := cutBytes(b)
		values, rest, hasValues := cutBytes(rest)
		slot := t.slotOf(partition.Text(key))
		s := slot.senders.Get(partition.Text(key))
		if !hasKey || !hasValues || s == nil || !latest.Values(values).Valid() {
			return false
		}
		t.hold(slot, s, values)
		slot.valuesStored, b = true, rest
	}
	return true
}
