package devices

import (
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
)

// The readings of a deleted device stay, and need the tags that the device had. So a deletion leaves the remains
// of the twin (see [device.Twin.Remains]) as a named value. A new device with that ID takes them into its twin.
const nameRemains = "Z" // + device ID + / + module ID: a binary twin

// KindExpire is the kind of the device-log records that delete the remains of devices which were deleted before a
// time. The body has that time in decimal Unix milliseconds. The reply's version is the number of deleted remains.
const KindExpire = "expire"

// MaxExpired is how many remains one record deletes.
const MaxExpired = 10_000

func remainsName(ref device.Ref) string { return nameRemains + ref.Device + "/" + ref.Module }

// keepsTagHistory reports whether all nodes could read a history of tags when a record was written.
func keepsTagHistory(r *partition.Record) bool { return len(r.Header(device.HeaderTagHistory)) > 0 }

// Remains returns the binary twin that a deleted device or module has left, or nil.
func (d *Core) Remains(ref device.Ref) ([]byte, error) { return d.values.get(remainsName(ref)) }

// leaveRemains stores the remains of a device or module that is being deleted, unless no reading can need them.
func (d *Core) leaveRemains(r *partition.Record, doc *Device) {
	isUnused := doc.Twin.Tags.Version == 1 && doc.Presence.LastActivity.IsZero()
	if !doc.Twin.HasTagHistory() && (isUnused || !keepsTagHistory(r)) {
		return
	}

	remains := doc.Twin.Remains(doc.Identity.Created(), r.Arrival.Time())
	encoded, _ := remains.AppendBinary(nil) // a twin always encodes
	d.values.put(remainsName(doc.Identity.Ref()), encoded)
}

// inheritRemains moves the remains of an ID into the twin of a new device or module.
func (d *Core) inheritRemains(r *partition.Record, ref device.Ref, twin *device.Twin) error {
	encoded, err := d.Remains(ref)
	if encoded == nil {
		return err
	}

	var remains device.Twin
	if err := remains.UnmarshalBinary(encoded); err != nil {
		return fmt.Errorf("%w: the tags of the deleted device %s: %w", partition.ErrCorrupt, ref, err)
	}
	twin.Inherit(&remains, r.Arrival.Time())
	d.values.put(remainsName(ref), nil)
	return nil
}

func (d *Core) findRemains(prefix string, limit int, wanted func(encoded []byte) bool) (names []string, _ error) {
	err := d.values.scan(prefix, "", func(name string, encoded []byte) (bool, error) {
		if wanted(encoded) {
			names = append(names, name)
		}
		return len(names) < limit, nil
	})
	return names, err
}

func deletedBefore(t time.Time) func(encoded []byte) bool {
	return func(encoded []byte) bool {
		var remains device.Twin
		return remains.UnmarshalBinary(encoded) != nil || remains.DeletedAt().Before(t)
	}
}

// HasRemainsBefore reports whether a record of the kind KindExpire would delete anything.
func (d *Core) HasRemainsBefore(t time.Time) (bool, error) {
	names, err := d.findRemains(nameRemains, 1, deletedBefore(t))
	return len(names) > 0, err
}

// expire applies a record of the kind KindExpire.
func (d *Core) expire(r *partition.Record) error {
	ms, err := strconv.ParseInt(string(r.Value), 10, 64)
	if err != nil {
		return d.reject(r, fmt.Errorf("%w: the body of an expire record must be a time in milliseconds", device.ErrArgument))
	}

	names, err := d.findRemains(nameRemains, MaxExpired, deletedBefore(time.UnixMilli(ms)))
	for _, name := range names {
		d.values.put(name, nil)
	}
	d.reply(r, partition.Reply{Version: int64(len(names)), Err: err})
	return err
}
