package devices

import (
	"fmt"
	"slices"

	"github.com/gemello/gemello/windows"
)

// Save writes all changes since the last Save. Those that are to go to the
// changelog must have been taken.
func (d *Core) Save(b windows.Batch) error {
	if len(d.touched) > 0 {
		return fmt.Errorf("internal error: cannot save the device state at offset %d: %d changes have not been written to the state topic yet", d.position, len(d.touched))
	}
	if err := d.spillLatest(); err != nil {
		return err
	}
	keys := d.cache.dirty()
	slices.Sort(keys)
	d.indexes.save(b)
	for _, key := range keys {
		doc := d.cache.peek(key)
		d.saveDue(b, key, doc)
		if doc == nil {
			if err := d.indexes.replace(b, key, nil); err != nil {
				return err
			}
			b.DeleteRange(deviceKey(key), append(deviceKey(key), 0))
			continue
		}
		v, err := appendDevice(nil, doc)
		if err != nil {
			return fmt.Errorf("cannot encode device %q: %w", key, err)
		}
		if err := d.indexes.replace(b, key, v); err != nil {
			return err
		}
		b.Set(deviceKey(key), v)
	}
	d.contents.save(b)
	feedbackOf(d).save(b)
	filesOf(d).save(b)
	d.values.save(b)
	d.activity.save(b)
	d.cache.saved()
	d.savedIndexes()
	b.Set(countsKey, appendCounts(nil, &d.counts))
	b.Set(sessionsKey, appendSessions(nil, d.sessions))
	d.unsaved = 0
	return nil
}

// Restore takes one record of the state topic while a lost store is rebuilt: a
// nil value is a tombstone. The newest record of a key wins. Activity records are left to
// RestoreActivity.
func (d *Core) Restore(key string, value []byte) error {
	if IsActivityKey(key) {
		return nil
	}
	if d.values.restore(key, value) {
		d.unsaved++
		d.configs.loaded, d.sweep.loaded, d.mirror.loaded = false, false, false
		d.issued, d.awaited = certificateCache{}, nil
		return nil
	}
	if ok, err := d.restoreQueues(key, value); ok {
		return err
	}
	old, err := d.cache.get(key)
	if err != nil {
		return err
	}
	if old != nil {
		d.count(&old.Entry, -1)
		d.countSession(old, -1)
	}
	if value == nil {
		d.cache.put(key, nil)
		d.schedule(key, nil)
		return nil
	}
	doc, err := decodeState(value)
	if err != nil {
		return fmt.Errorf("cannot restore the state of device %q: %w", key, err)
	}
	d.count(&doc.Entry, +1)
	d.countSession(doc, +1)
	d.cache.put(key, doc)
	d.schedule(key, doc)
	d.unsaved++
	return nil
}
