package actor

import (
	"cmp"
	"math"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// What waits in a stage is a message, or the deletion of a device.
const (
	messageSide = iota
	deletionSide
)

// Deletion is a request in the device log to delete a device.
type Deletion struct {
	Device    string
	Partition int32
	Offset    int64
	// Conditional says that the hub may have refused the request.
	Conditional bool
	// Again says that the keys have ended before, and that earlier stages may have brought them back since.
	// The keys then stay if a new device has the ID.
	Again bool
}

// deletions finds the time at which a deleted device's keys end: right after the device's last row. If
// they ended at once, the waiting rows would bring them back. The rows of a new device with the same ID
// can come earlier than that, so [Stage.admit] keeps the two devices apart.
type deletions struct {
	// newest has the time of each device's last waiting row. It exists only for a while after a deletion,
	// so that deleting a fleet takes few passes over the waiting rows.
	newest map[string]windows.Tick
	until  windows.Tick
}

func (d *deletions) note(row *stage.Row) {
	if d.newest == nil {
		return
	}
	device, _, _ := windows.CutTuple(row.Key) // deliver reports a malformed key
	if t, known := d.newest[string(device)]; !known || row.Time > t {
		d.newest[string(device)] = row.Time
	}
}

func (d *deletions) expire(watermark windows.Tick) {
	if watermark > d.until {
		d.newest = nil
	}
}

// Delete queues the end of a device's keys for the watermark or a later time, and returns that time.
func (s *Stage) Delete(request Deletion, watermark windows.Tick) windows.Tick {
	d := &s.deletions
	if d.newest == nil {
		d.newest, d.until = map[string]windows.Tick{}, watermark+10*windows.Second
		s.waiting.Each(func(side int, row *stage.Row) bool {
			if side == messageSide {
				d.note(row)
			}
			return true
		})
	}
	row := stage.Row{
		Time: watermark, Origin: request.Partition, Offset: sql.EventOffset(request.Offset, 0), Key: windows.AppendStringTuple(nil, request.Device),
		Values: []windows.Value{windows.StringOf(request.Device), windows.BigintOf(request.Offset), windows.BitOf(request.Conditional)},
	}
	if request.Again {
		row.Values[1], row.Values[2] = windows.BigintOf(-1), windows.BitOf(true)
	}
	if t, known := d.newest[string(row.Key)]; known {
		row.Time = max(row.Time, t)
	}
	s.waiting.Add(deletionSide, &row)
	return row.Time
}

// endDevice ends the keys of the device in a row that Delete has queued.
func (s *Stage) endDevice(t *Table, row *stage.Row) (err error) {
	if row.Values[2].Bit() {
		if deleted, err := s.host.Deleted(row.Values[0].Str(), row.Values[1].Bigint()); !deleted || err != nil {
			return err
		}
	}
	page := Page{Range: RangeOf(row.Key), Exact: len(s.op.Keys) == 1, Keys: 4096, Bytes: math.MaxInt, Before: row.Values[1].Bigint() + 1}
	for page.From != nil && err == nil {
		s.host.Begin()
		_, page.From, err = t.Forget(page)
		if s.host.End(); err == nil {
			err = s.storage.Work.Done()
		}
	}
	if err == nil {
		t.progress.Last, t.moved = s.position, true
	}
	return err
}

// admit reads the key of a message into s.instance. If the key is left from an earlier device with the
// sender's ID, admit ends the key. If the key belongs to a later device, the message is outdated.
func (s *Stage) admit(t *Table, row *stage.Row) (outdated bool, err error) {
	in, created, sent := &s.instance, row.Values[1].Bigint(), row.Values[2].Bigint()
	since := cmp.Or(created, sent)
	if !t.read(row.Key, in) {
		in.since = since
		return false, nil
	}
	if created <= in.since && in.since <= sent {
		return false, nil
	}
	// Only the hub can tell a new device from a new module, or from rows that are out of order.
	keys, err := windows.DecodeTuple(row.Key, nil)
	if err != nil {
		return false, errRecord
	}
	replaced, err := s.replaced(keys[0].Str(), min(in.since, since), max(in.since, since))
	switch {
	case err != nil, since < in.since:
		return replaced, err
	case replaced:
		*in = instance{}
		s.host.Begin()
		t.put(row.Key, in)
		s.host.End()
	}
	in.since = since
	return false, nil
}

// replaced reports whether the current device with an ID was created between two offsets.
func (s *Stage) replaced(device string, after, until int64) (bool, error) {
	if gone, err := s.host.Deleted(device, after); !gone || err != nil {
		return false, err
	}
	gone, err := s.host.Deleted(device, until)
	return !gone, err
}

// DeviceOf reads the record of a key that ends with its device. It returns the device's ID, and an offset of
// the device log at which that device existed.
func DeviceOf(tuple, value []byte) (id string, since int64, err error) {
	var in instance
	keys, err := windows.DecodeTuple(tuple, nil)
	if err != nil || len(keys) == 0 || in.decode(value) != nil {
		return "", 0, errRecord
	}
	return keys[0].Str(), in.since, nil
}
