package devices

import (
	"encoding/binary"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// The formats are described in docs/internals/formats/device-state.md.
const (
	activityPrefix = "/L" // + device.Ref.Key: an activity record in the state topic
	slotKind       = 'l'  // + the slot's number: its unsaved senders in the store
	activityFormat = 1
	latestSection  = 1 // the tag of the latest values in an activity record
)

// appendActivity encodes an activity record that covers the messages below a position.
func appendActivity(dst []byte, position int64, last windows.Tick) []byte {
	return binary.AppendVarint(binary.AppendVarint(append(dst, activityFormat), position), int64(last))
}

// appendLatestSection adds latest values, unless they are empty, to an activity record.
func appendLatestSection(dst []byte, values latest.Values) []byte {
	if len(values) == 0 {
		return dst
	}
	return append(binary.AppendUvarint(append(dst, latestSection), uint64(len(values))), values...)
}

// decodeActivity reads an activity record, and skips the sections that it does not know. The values
// are part of b.
func decodeActivity(b []byte) (position int64, last windows.Tick, values latest.Values, err error) {
	position, last, b, ok := cutActivity(b)
	for ok && len(b) > 0 {
		tag := b[0]
		var content []byte
		if content, b, ok = cutBytes(b[1:]); tag == latestSection {
			values = content
		}
	}
	if !ok || !values.Valid() {
		return 0, 0, nil, fmt.Errorf("%w: cannot decode an activity record", partition.ErrCorrupt)
	}
	return position, last, values, nil
}

func slotKey(kind byte, number int) []byte {
	return binary.BigEndian.AppendUint16([]byte{0, 1, kind}, uint16(number))
}

// cutActivity takes what appendActivity wrote off the front.
func cutActivity(b []byte) (offset int64, at windows.Tick, rest []byte, ok bool) {
	if len(b) == 0 || b[0] != activityFormat {
		return 0, 0, nil, false
	}
	offset, n := binary.Varint(b[1:])
	if !shortest(b[1:], n) {
		return 0, 0, nil, false
	}
	at, rest, ok = cutTicks(b[1+n:])
	return offset, at, rest, ok && at > windows.MinTick && at <= windows.MaxTick
}

func cutTicks(b []byte) (ticks windows.Tick, rest []byte, ok bool) {
	v, n := binary.Varint(b)
	if !shortest(b, n) {
		return 0, nil, false
	}
	return windows.Tick(v), b[n:], true
}

// save writes the unsaved senders of the changed slots to the store. A slot is one value, because in
// a large fleet nearly every message has another sender, and would cost a key of its own.
func (t *activityTable) save(b windows.Batch) {
	var value []byte
	for i := range t.slots {
		slot := &t.slots[i]
		if !slot.changed {
			continue
		}
		slot.changed = false
		keys := slot.unsavedKeys()
		value = slot.saveValues(b, i, keys, value)
		if slot.unsaved == 0 {
			b.Delete(slotKey(slotKind, i))
			continue
		}
		value = appendActivity(value[:0], slot.offset, slot.since)
		for _, key := range keys {
			value = append(binary.AppendUvarint(value, uint64(len(key))), key...)
			value = binary.AppendVarint(value, int64(slot.senders.Get(key).last-slot.since))
		}
		b.Set(slotKey(slotKind, i), value)
	}
}

// load reads the period of latest values and the unsaved senders from the store.
func (t *activityTable) load(state windows.State) error {
	stored, err := state.Get(valueKey(nameLatest))
	if err != nil {
		return err
	}
	switched, err := decodeLatestSwitch(stored)
	if err != nil {
		return err
	}
	t.latestSwitch = switched
	err = state.Scan([]byte{0, 1, slotKind}, []byte{0, 1, slotKind + 1}, func(k, v []byte) error {
		if !t.loadSlot(v) {
			return fmt.Errorf("%w: cannot decode the last activity times stored under the key %x", partition.ErrCorrupt, k)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return state.Scan([]byte{0, 1, valuesSlotKind}, []byte{0, 1, valuesSlotKind + 1}, func(k, v []byte) error {
		if !t.loadValues(v) {
			return fmt.Errorf("%w: cannot decode the latest values stored under the key %x", partition.ErrCorrupt, k)
		}
		return nil
	})
}

// loadSlot adds the senders of a stored slot, and reports whether the value is valid.
func (t *activityTable) loadSlot(v []byte) bool {
	offset, since, v, ok := cutActivity(v)
	for ok && len(v) > 0 {
		var key []byte
		var later windows.Tick
		if key, v, ok = cutBytes(v); ok {
			later, v, ok = cutTicks(v)
		}
		if ok {
			t.move(partition.Text(key), since, offset).last += later
		}
	}
	return ok
}
