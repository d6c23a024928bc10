package devices

import (
	"encoding/binary"
	"errors"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// KindForget is the kind of the device-log records that delete the latest values and the earlier tags of a device and its
// modules. The body is empty. All nodes must know the kind before such a record is appended.
const KindForget = "forget"

const nameForgotten = "F" // + device ID: the arrival of the device's last such record

// forget applies a record of the kind KindForget. The reply's version is the record's arrival in Unix
// milliseconds, which separates the forgotten messages from later ones. The reply has no document if
// the device does not exist.
//
// Each document is written to the state topic, where it covers all earlier messages. A rebuild or a
// backup therefore never merges those messages again, and need not know this kind.
func (d *Core) forget(r *partition.Record) error {
	id := refOf(r).Device
	doc, err := d.cache.get(id)
	if err != nil {
		return err
	}
	reply := partition.Reply{Version: r.Arrival.Time().UnixMilli()}
	if doc != nil {
		reply.Document = &doc.Document
		d.values.put(nameForgotten+id, binary.AppendVarint([]byte{1}, reply.Version))
		for _, module := range append([]string{""}, doc.Modules...) {
			key := device.Ref{Device: id, Module: module}.Key()
			if err := errors.Join(d.forgetTags(key), d.replaceLatest(key, nil)); err != nil {
				return err
			}
		}
	}

	// The device's own name is the prefix of its modules' names, and a scan begins after its prefix.
	own := remainsName(device.Ref{Device: id})
	d.values.put(own, nil)
	if _, err := d.dropRemains(own, func([]byte) bool { return true }); err != nil {
		return err
	}
	d.reply(r, reply)
	return nil
}

func (d *Core) forgetTags(key string) error {
	doc, err := d.cache.get(key)
	if doc != nil && doc.Twin.HasTagHistory() {
		n := *doc
		n.Twin.ForgetTagHistory()
		d.put(key, &n)
	}
	return err
}

func (d *Core) replaceLatest(key string, values latest.Values) error {
	doc, err := d.cache.get(key)
	if doc == nil {
		return err
	}
	// put takes the values from the table or from the cached document, so both must change first.
	slot := d.activity.slotOf(key)
	if s := slot.senders.Get(key); s != nil {
		d.activity.release(slot, s)
	}
	n := *doc
	n.latest = values
	if cached := d.cache.peek(key); cached != nil {
		cached.latest = values
	}
	d.put(key, &n)
	if d.activity.deferred && !d.suppressed {
		d.writeActivityRecord(key, nil) // lets compaction remove the last copy of the values
	}
	return nil
}
