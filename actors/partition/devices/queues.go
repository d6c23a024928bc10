package devices

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
)

// dueKey holds when time alone will change the queue of a device or module and
// how long it is, so that a restart finds the queues without reading all devices.
func dueKey(id string) []byte { return append([]byte{0, 1, 'e'}, id...) }

// schedule notes a document's next change by time.
func (d *Core) schedule(id string, doc *Device) {
	if doc == nil {
		d.due.drop(id)
		return
	}
	d.due.set(id, &doc.Queue)
}

func (d *Core) saveDue(b windows.Batch, id string, doc *Device) {
	if doc == nil || doc.Queue.Len() == 0 {
		b.Delete(dueKey(id))
		return
	}
	v := binary.BigEndian.AppendUint64(nil, uint64(windows.TickOf(doc.Queue.Next())))
	b.Set(dueKey(id), append(v, byte(doc.Queue.Len())))
}

// loadQueues reads what of the queues is always in memory.
func (d *Core) loadQueues() error {
	err := d.o.State.Scan([]byte{0, 1, 'e'}, []byte{0, 1, 'e' + 1}, func(k, v []byte) error {
		if len(v) != 8+1 {
			return fmt.Errorf("%w: cannot decode the expiry time of a cloud-to-device message queue", partition.ErrCorrupt)
		}
		d.due.put(string(k[3:]), windows.Tick(binary.BigEndian.Uint64(v)), int(v[8]))
		return nil
	})
	if err != nil {
		return err
	}
	return errors.Join(feedbackOf(d).load(d.o.State), filesOf(d).load(d.o.State))
}

// restoreQueues takes a record of the state topic that is not of a device.
func (d *Core) restoreQueues(key string, value []byte) (ok bool, err error) {
	if ok, err = feedbackOf(d).restoreTopic(key, value); !ok {
		ok, err = filesOf(d).restoreTopic(key, value)
	}
	switch {
	case ok:
	case isContentKey(key):
		if value != nil {
			value = append([]byte{}, value...)
		}
		d.contents.changed[key] = value
		d.unsaved += int64(len(value)) / 64
	default:
		return false, nil
	}
	d.unsaved++
	return true, err
}
