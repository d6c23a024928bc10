package devices

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
)

// KindForget is the kind of the device-log records that delete the latest values and the earlier tags of a device and its
// modules. The body is empty, or has a time in decimal Unix milliseconds after which changes of tags keep their periods.
// All nodes must know the kind before such a record is appended.
const KindForget = "forget"

const nameForgotten = "F" // + device ID: the arrival of the device's last such record

// forget applies a record of the kind KindForget. The reply's version is the record's arrival in Unix
// milliseconds, which separates the forgotten messages from later ones. The reply has no document if
// the device does not exist.
//
// Each document is written to the state topic, where it covers all earlier messages. A rebuild or a
// backup therefore never merges those messages again, and need not know this kind.
func (d *Core) forget(r *partition.Record) error {
	through := int64(math.MaxInt64)
	if len(r.Value) > 0 {
		var err error
		if through, err = strconv.ParseInt(string(r.Value), 10, 64); err != nil {
			return d.reject(r, fmt.Errorf("%w: the body of a forget record must be empty, or a time in milliseconds", device.ErrArgument))
		}
	}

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
			if err := errors.Join(d.forgetTags(key, through), d.replaceLatest(key, nil)); err != nil {
				return err
			}
		}
	}

	if err := d.forgetRemains(id, through); err != nil {
		return err
	}
	d.reply(r, reply)
	return nil
}

func (d *Core) forgetTags(key string, through int64) error {
	doc, err := d.cache.get(key)
	if doc == nil {
		return err
	}

	n := *doc
	n.Twin.ForgetTagHistory(through)
	if n.Twin.Version != doc.Twin.Version {
		d.put(key, &n)
	}
	return nil
}

// forgetRemains does the same for the deleted device with an ID, and for its modules.
func (d *Core) forgetRemains(id string, through int64) error {
	// The device's own name is the prefix of its modules' names, and a scan begins after its prefix.
	own := remainsName(device.Ref{Device: id})
	modules, err := d.findRemains(own, MaxExpired, func([]byte) bool { return true })
	if err != nil {
		return err
	}

	for _, name := range append([]string{own}, modules...) {
		encoded, err := d.values.get(name)
		if err != nil {
			return err
		}

		var remains device.Twin
		var left []byte
		if remains.UnmarshalBinary(encoded) == nil && remains.DeletedAt().UnixMilli() > through {
			remains.ForgetTagHistory(through)
			left, _ = remains.AppendBinary(nil) // a twin always encodes
		}
		d.values.put(name, left)
	}
	return nil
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
	if !d.suppressed {
		d.writeActivityRecord(key, nil) // lets compaction remove the last copy of the values
	}
	return nil
}
