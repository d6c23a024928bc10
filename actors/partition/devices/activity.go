package devices

import (
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/windows"
)

const (
	// activityStep is by how much telemetry moves a device's last activity at least.
	activityStep = windows.Minute
	// activityBatch is the number of senders after which SaveActivity begins no further slot.
	activityBatch = 512
)

// findSender returns what telemetry needs of a document. It does not keep the key.
func (d *Core) findSender(key string) (sender, error) {
	_, s, err := d.findInSlot(d.activity.slotOf(key), key)
	return s, err
}

// findInSlot is findSender that also returns the sender's entry in its slot, or nil if there is none.
func (d *Core) findInSlot(slot *activitySlot, key string) (*sender, sender, error) {
	known := slot.senders.Get(key)
	if known != nil && known.exists {
		return known, *known, nil
	}
	if _, ok := d.activity.unregistered[key]; ok {
		return nil, sender{}, nil
	}
	doc, err := d.cache.find(key)
	if err != nil {
		return nil, sender{}, err
	}
	if doc == nil {
		d.activity.noteUnregistered(key)
		return nil, sender{}, nil
	}
	if known != nil {
		known.refresh(doc)
	} else if slot.senders.Len() < maxSlotSenders {
		known = slot.add(key, senderOf(doc))
	}
	return known, senderOf(doc), nil
}

// sent reports whether a message is from the sender's current identity.
func (s *sender) sent(from *origin) bool {
	return s.exists && (from.generation == "" || hashOf(from.generation) == s.generation)
}

// movedBy reports whether a message moves the sender's last activity.
func (s *sender) movedBy(r *partition.Record, from *origin) bool {
	return r.Arrival-s.last >= activityStep && s.sent(from)
}

// accepts reports whether a message counts for the sender's latest values. For a module, the caller
// must also check that the device is enabled.
func (s *sender) accepts(from *origin) bool { return !s.disabled && s.sent(from) }

// noteActivity lets the last activity and the latest values of a device or module follow its
// telemetry, and returns the sender.
func (d *Core) noteActivity(r *partition.Record, from *origin) (sender, error) {
	key := from.Key()
	slot := d.activity.slotOf(key)
	known, s, err := d.findInSlot(slot, key)
	if err == nil && d.activity.period.On() && s.accepts(from) {
		err = d.noteLatest(r, from, key, known, s, slot)
	}
	if err != nil || !s.movedBy(r, from) {
		return s, err
	}
	moved := d.activity.move(key, r.Arrival, r.Offset)
	d.cache.setActivity(key, r.Arrival)
	publish := !d.suppressed && !d.router.plan.hourly
	if !publish && !d.changes.on {
		return s, nil
	}
	key = strings.Clone(key)
	doc, err := d.cache.get(key)
	if err != nil {
		return s, err
	}
	d.changes.put(key, doc, d.position)
	if publish {
		d.publishActivity(key, doc)
		moved.published = true
	}
	return s, nil
}

// publishActivity writes a twin to the twins topic, unless the next commit has the twin anyway.
func (d *Core) publishActivity(key string, doc *Device) {
	if !d.isTouched[key] {
		d.changelog(d.effects, d.effects.Topic(d.o.TwinsTopic), device.ParseKey(key).String(), doc, doc.AppendServiceView)
	}
}

// writeActivity writes a sender's activity record to the state topic.
func (d *Core) writeActivity(key string, last windows.Tick, values latest.Values) {
	value := appendActivity(make([]byte, 0, 32+len(values)), d.position, last)
	d.writeActivityRecord(key, appendLatestSection(value, values))
}

// writeActivityRecord writes a tombstone if the value is nil.
func (d *Core) writeActivityRecord(key string, value []byte) {
	d.effects.Entry(d.effects.Topic(d.o.StateTopic), activityPrefix+key, value)
	d.effects.Alongside()
}

// saveEarly writes a sender's activity record before the moment of its slot.
func (d *Core) saveEarly(key string) error {
	slot := d.activity.slotOf(key)
	if s := slot.senders.Get(key); s != nil && s.unsaved && (s.held || !d.activity.period.On()) {
		d.writeActivity(key, s.last, slot.valuesOf(s))
		return nil
	}
	doc, err := d.cache.get(key)
	// A sender without any activity has sent no message that a rebuild could count.
	if doc != nil && !doc.Presence.LastActivity.IsZero() {
		d.writeActivity(key, windows.TickOf(doc.Presence.LastActivity), d.activity.latest(key, doc.latest))
	}
	return err
}

// SaveActivity saves the slots whose moment has come, but only about activityBatch senders in one call.
//
// logStart is the oldest offset of the device log. If retention has deleted unsaved messages, a
// rebuild could not find them, so their slots write activity records ahead of time.
func (d *Core) SaveActivity(now windows.Tick, logStart int64) error {
	for i, written := 0, 0; i < activitySlots && written < activityBatch && d.activity.unsaved > 0; i++ {
		slot := &d.activity.slots[i]
		if slot.unsaved == 0 {
			continue
		}
		moment := now - (now-windows.Tick(i)*slotLength)%activityPeriod // the slot's latest one
		waitsFrom := max(slot.since, slot.savedAt)
		clockWentBack := waitsFrom > now+activityPeriod
		switch {
		case moment > waitsFrom || clockWentBack && moment != slot.savedAt || slot.unsaved >= maxSlotSenders:
			written += slot.unsaved
			if err := d.saveSlot(slot, true); err != nil {
				return err
			}
			slot.savedAt = moment
			d.effects.Journal = append(d.effects.Journal, partition.Entry{Position: d.position, Kind: partition.EntryIdle, Time: moment})
		case slot.offset < min(logStart, d.position):
			written += slot.unsaved / 8 // a record costs much less without its twin
			for _, key := range slot.unsavedKeys() {
				if err := d.saveEarly(key); err != nil {
					return err
				}
			}
			slot.offset = d.position
		}
	}
	return nil
}

// ActivityDelay returns how long after a slot's moment partition p should save the slot. Large
// partitions take turns, because requests would wait if all partitions loaded their twins at once.
// Small partitions save together, so that their commits share a disk sync.
func (d *Core) ActivityDelay(p int32) windows.Tick {
	const turns, largeSlot = 20, 10
	if d.activity.unsaved < largeSlot*activitySlots {
		return 0
	}
	return slotLength / turns * windows.Tick(p%turns)
}

// replaySave follows the journal entry with which the owner has saved a slot.
func (d *Core) replaySave(moment windows.Tick) error {
	slot := &d.activity.slots[uint64(moment/slotLength)%activitySlots]
	slot.savedAt = moment
	return d.saveSlot(slot, false)
}

// saveSlot moves a slot's unsaved times and values into the local documents, and forgets the senders
// that are not connected. With write set, it also writes the activity records and the twins.
func (d *Core) saveSlot(slot *activitySlot, write bool) error {
	for _, key := range slot.unsavedKeys() {
		doc, err := d.cache.get(key)
		if err != nil {
			return err
		}
		d.foldLatest(key, doc)
		if s := slot.senders.Get(key); write && doc != nil {
			d.writeActivity(key, s.last, doc.latest)
			if !s.published {
				d.publishActivity(key, doc)
			}
		}
		d.cache.put(key, doc)
		d.activity.put(key, doc)
	}
	for key, s := range slot.senders.All() {
		if !s.connected {
			d.activity.release(slot, s)
			slot.senders.Delete(key)
		}
	}
	slot.compact()
	return nil
}

// OldestUnsaved returns the offset from which the device log may hold activity that the state topic
// lacks. That is the core's position if all activity is saved.
func (d *Core) OldestUnsaved() int64 {
	oldest := d.position
	for i := range d.activity.slots {
		if slot := &d.activity.slots[i]; slot.unsaved > 0 {
			oldest = min(oldest, slot.offset)
		}
	}
	return oldest
}

// SavedBelow tells a core that has replayed its input up to a checkpoint which oldest unsaved offset
// the checkpoint names.
func (d *Core) SavedBelow(offset int64) {
	for i := range d.activity.slots {
		slot := &d.activity.slots[i]
		slot.offset = max(slot.offset, offset)
	}
}
