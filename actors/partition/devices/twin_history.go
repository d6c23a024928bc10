package devices

import (
	"errors"
	"fmt"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
)

// twinHistory is the core's side of the twin history. Like routed messages, the history is output
// that nothing in the core depends on. So it needs no journal: a replay writes nothing, and the
// host hands over the writer's state from the checkpoint.
type twinHistory struct {
	twinhistory.Writer
	walked string // the key up to which the open snapshot has been written
	buffer []byte
}

// One step of a snapshot ends at either limit. It takes a few milliseconds.
const (
	snapshotStepTwins = 16 << 10
	snapshotStepBytes = 2 << 20
)

// TwinHistory returns the writer of the twin history, whose state belongs into the checkpoint.
func (d *Core) TwinHistory() *twinhistory.Writer { return &d.history.Writer }

// SwitchTwinHistory starts or ends the twin history at the present position if the demand says so,
// and reports whether it did.
func (d *Core) SwitchTwinHistory(demand twinhistory.Demand, now time.Time) (bool, error) {
	h := &d.history
	if !h.Switches(demand) {
		return false, nil
	}
	if h.Settings = max(h.Settings, demand.Settings); !demand.Wanted {
		h.End(d.position)
		return true, nil
	}
	d.beginSnapshot(now)
	return true, d.walkSnapshot()
}

// SnapshotTwins writes the next step of a snapshot, if one is open or due.
func (d *Core) SnapshotTwins(demand twinhistory.Demand, now time.Time) error {
	if d.history.SnapshotDue(demand, now) {
		d.beginSnapshot(now)
	}
	if d.history.Open == 0 {
		return nil
	}
	return d.walkSnapshot()
}

func (d *Core) beginSnapshot(now time.Time) {
	d.history.Begin(d.effects, d.position, d.router.plan.enrichments(), now)
	d.history.walked = ""
}

// walkSnapshot copies the next twins into the open snapshot, and completes it after the last twin.
func (d *Core) walkSnapshot() error {
	h := &d.history
	twins, bytes, more := 0, 0, false
	err := d.cache.walk(h.walked, func(string) bool { return true }, func(key string, doc *Device, stored []byte) (err error) {
		if more = twins >= snapshotStepTwins || bytes >= snapshotStepBytes; more {
			return errEnough
		}
		var s storedDevice
		if doc != nil {
			s.twin, err = h.encode(doc)
		} else {
			err = s.split(stored)
		}
		if err != nil {
			return fmt.Errorf("cannot copy the twin of %q to the twin history: %w", key, err)
		}
		h.Copy(d.effects, d.position, key, s.twin)
		h.walked, twins, bytes = key, twins+1, bytes+len(s.twin)
		return nil
	})
	if err == nil && !more {
		h.Complete(d.effects, d.position)
	}
	return err
}

// noteTwin writes a version if the document that is about to be put, nil for a deletion, has
// another twin than the stored one.
func (d *Core) noteTwin(key string, doc *Device) error {
	h := &d.history
	old, err := d.cache.get(key)
	if err != nil || sameTwin(old, doc) {
		return err
	}
	var before error
	if h.Open != 0 {
		var twin []byte
		twin, before = h.encode(old)
		h.Copy(d.effects, d.position, key, twin)
	}
	twin, err := h.encode(doc)
	h.Version(d.effects, d.position, key, twin)
	return errors.Join(before, err)
}

// sameTwin compares two successive documents of a key. Every change of a twin raises its version,
// and a deletion comes between the twins of two identities.
func sameTwin(a, b *Device) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Twin.Version == b.Twin.Version
}

// encode returns the binary twin of a document, or nothing for nil. The bytes are valid until the
// next call.
func (h *twinHistory) encode(doc *Device) (_ []byte, err error) {
	if doc == nil {
		return nil, nil
	}
	h.buffer, err = doc.Twin.AppendBinary(h.buffer[:0])
	return h.buffer, err
}
