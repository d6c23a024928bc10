package devices

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

// ActivityReplay finds the last activity and the latest values of a partition's devices without a
// local store. It first takes the records of the state topic in order, and then the device log from
// the oldest unsaved offset. The zero value is ready to use.
type ActivityReplay struct {
	senders  map[string]*replayedSender // by device.Ref.Key
	switched latestSwitch
	merger   latestMerger
}

type replayedSender struct {
	sender
	stored windows.Tick // the last activity in the device's record
	// from is the offset below which the state topic covers the sender's messages. It also keeps the
	// messages of a deleted device from a new device with the same ID.
	from  int64
	since windows.Tick // the arrival of the first unsaved message, which is at from

	values    latest.Values
	newValues bool // the values may differ from those in the device's record
}

// IsActivityKey reports whether a key of the state topic is that of an activity record.
func IsActivityKey(key string) bool { return strings.HasPrefix(key, activityPrefix) }

// IsBackedUp reports whether a backup has the record with a key of the state topic. The content of
// activity records goes into the devices' records, and a restored partition takes its period of latest
// values from the settings.
func IsBackedUp(key string) bool { return !IsActivityKey(key) && key != "/"+nameLatest }

// State takes the next record of the state topic. A nil value is a tombstone.
func (a *ActivityReplay) State(key string, value []byte) (err error) {
	switch {
	case IsActivityKey(key):
		// If the device is unknown, its record follows and is newer, or the device is deleted.
		if s := a.senders[key[len(activityPrefix):]]; s != nil && value != nil {
			var values latest.Values
			s.from, s.last, values, err = decodeActivity(value)
			s.newValues = s.newValues || !slices.Equal(values, s.values)
			s.values = slices.Clone(values)
		}
	case key == "/"+nameLatest:
		a.switched, err = decodeLatestSwitch(value)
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
	var parts storedDevice
	if err := parts.split(stored); err != nil {
		return err
	}
	s := senderOf(&doc)
	a.senders[key] = &replayedSender{sender: s, stored: s.last, from: position, values: slices.Clone(parts.latest)}
	return nil
}

// Apply takes the next record of the device log.
func (a *ActivityReplay) Apply(r *partition.Record) {
	if kind := r.Header(device.HeaderKind); len(kind) > 0 && string(kind) != device.KindTelemetry {
		return
	}
	from := originOf(r)
	s := a.senders[from.Key()]
	if s == nil || r.Offset < s.from {
		return
	}
	merged, moved := a.merge(r, &from, s), s.movedBy(r, &from)
	if (merged || moved) && !s.unsaved {
		s.unsaved, s.from, s.since = true, r.Offset, r.Arrival
	}
	if moved {
		s.last = r.Arrival
	}
}

// merge applies a message to the sender's latest values, and reports whether the message counts.
func (a *ActivityReplay) merge(r *partition.Record, from *origin, s *replayedSender) bool {
	if !a.switched.period.On() || r.Offset < a.switched.offset || !s.accepts(from) {
		return false
	}
	if from.Module != "" {
		if owner := a.senders[from.Device]; owner == nil || owner.disabled {
			return false
		}
	}
	values, ok := a.merger.merge(s.values, &a.switched, r)
	if ok {
		s.values, s.newValues = append(s.values[:0], values...), true
	}
	return ok
}

// Updated returns the newest record of a key in the state topic with the replayed last activity and
// latest values.
func (a *ActivityReplay) Updated(key string, value []byte) ([]byte, error) {
	s := a.senders[key]
	if s == nil || s.last == s.stored && !s.newValues && len(s.values.In(a.switched.period)) == len(s.values) {
		return value, nil
	}
	doc, err := decodeState(value)
	if err != nil {
		return nil, fmt.Errorf("cannot read the state of device %q: %w", key, err)
	}
	if s.last != s.stored {
		doc.Presence.LastActivity = s.last.Time()
	}
	// A restored partition is in period 0 until it has run, and its values must outlast that.
	if doc.latest = s.values; a.switched.period != 0 {
		doc.latest = s.values.In(a.switched.period)
	}
	position, _ := binary.Varint(value[1:])
	return appendState(make([]byte, 0, len(value)+binary.MaxVarintLen64), position, doc)
}

// RestoreActivity completes a rebuild, after Restore has taken the same records as the replay.
func (d *Core) RestoreActivity(a *ActivityReplay) {
	d.activity.latestSwitch = a.switched
	for key, s := range a.senders {
		if s.newValues {
			d.cache.peek(key).latest = s.values
		}
		if s.last != s.stored {
			d.cache.setActivity(key, s.last)
		}
		if s.unsaved {
			d.activity.move(key, s.since, s.from)
		} else if !s.connected || d.activity.slotOf(key).senders.Len() >= maxSlotSenders {
			continue
		}
		d.activity.slotOf(key).add(key, s.sender)
	}
}
