package devices

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/windows"
)

// ActivityReplay finds the last activity of a partition's devices without a local store. It first
// takes the records of the state topic in order, and then the device log from the oldest unsaved
// offset. The zero value is ready to use.
type ActivityReplay struct {
	senders map[string]*replayedSender // by device.Ref.Key
}

type replayedSender struct {
	sender
	stored windows.Tick // the last activity in the device's record
	// from is the offset below which the state topic covers the sender's messages. It also keeps the
	// messages of a deleted device from a new device with the same ID.
	from  int64
	since windows.Tick // the arrival of the first unsaved message, which is at from
}

// IsActivityKey reports whether a key of the state topic is that of an activity record.
func IsActivityKey(key string) bool { return strings.HasPrefix(key, activityPrefix) }

// State takes the next record of the state topic. A nil value is a tombstone.
func (a *ActivityReplay) State(key string, value []byte) (err error) {
	switch {
	case IsActivityKey(key):
		// If the device is unknown, its record follows and is newer, or the device is deleted.
		if s := a.senders[key[len(activityPrefix):]]; s != nil && value != nil {
			s.from, s.last, err = decodeActivity(value)
		}
	case !isEntityKey(key):
	case value == nil:
		delete(a.senders, key)
	default:
		err = a.entity(key, value)
	}
	if err != nil {
		return fmt.Errorf("cannot read the record %q of the device state topic: %w", key, err)
	}
	return nil
}

func (a *ActivityReplay) entity(key string, value []byte) error {
	position, stored, err := splitState(value)
	if err != nil {
		return err
	}
	var doc Device
	if doc.Entry, err = decodeEntry(stored); err != nil {
		return err
	}
	if a.senders == nil {
		a.senders = map[string]*replayedSender{}
	}
	s := senderOf(&doc)
	a.senders[key] = &replayedSender{sender: s, stored: s.last, from: position}
	return nil
}

// Apply takes the next record of the device log.
func (a *ActivityReplay) Apply(r *partition.Record) {
	if kind := r.Header(device.HeaderKind); len(kind) > 0 && string(kind) != device.KindTelemetry {
		return
	}
	from := originOf(r)
	s := a.senders[from.Key()]
	if s == nil || r.Offset < s.from || !s.movedBy(r, &from) {
		return
	}
	if !s.unsaved {
		s.unsaved, s.from, s.since = true, r.Offset, r.Arrival
	}
	s.last = r.Arrival
}

// Updated returns the newest record of a key in the state topic with the replayed last activity.
func (a *ActivityReplay) Updated(key string, value []byte) ([]byte, error) {
	s := a.senders[key]
	if s == nil || s.last == s.stored {
		return value, nil
	}
	doc, err := decodeState(value)
	if err != nil {
		return nil, fmt.Errorf("cannot read the state of device %q: %w", key, err)
	}
	doc.Presence.LastActivity = s.last.Time()
	position, _ := binary.Varint(value[1:])
	return appendState(make([]byte, 0, len(value)+binary.MaxVarintLen64), position, doc)
}

// RestoreActivity completes a rebuild, after Restore has taken the same records as the replay.
func (d *Core) RestoreActivity(a *ActivityReplay) {
	for key, s := range a.senders {
		if s.last != s.stored {
			d.cache.setActivity(key, s.last)
		}
		if s.unsaved {
			d.activity.move(key, s.since, s.from)
		} else if !s.connected || len(d.activity.slotOf(key).senders) >= maxSlotSenders {
			continue
		}
		d.activity.slotOf(key).add(key, s.sender)
	}
}
