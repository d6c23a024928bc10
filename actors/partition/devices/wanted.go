package devices

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/plainjson"
)

// How the core keeps the values that people want of a device's typed fields.
//
// The record that changes the twin or queues the message also names the field and its typed value, so
// the write and its note are applied together or not at all. The note of a method is in a separate record.
//
//   - The note of a message holds the message's sequence number. The queue alone says whether the message
//     still waits, and the note learns how the message has ended.
//   - The note of a message or a method is deleted once a report after the write confirms it, because
//     a later change on the device would otherwise look like a write that has failed. The note of a method or
//     a sensor can reach the log after that report, so its record says when the write began.
//   - The note of a desired property stays, as the property does. Readers ignore the note once the twin
//     has another value.
//   - A sensor and its gateway may be in different partitions. The gateway's note follows the message, and
//     the sensor's note waits for the report.

const nameWanted = "w" // + the device or module: a version, whether a report is awaited, and []device.Wanted as JSON

const (
	wantedVersion = 1
	// Beyond these limits, a device or module loses its oldest notes whose messages do not wait, and those
	// of its sensors first. The notes of a full queue are far below both limits.
	maxWanted      = 512
	maxWantedBytes = 256 << 10
)

func encodeWanted(list []device.Wanted) ([]byte, error) {
	head := []byte{wantedVersion, 0}
	if slices.ContainsFunc(list, awaitsReport) {
		head[1] = 1
	}
	return plainjson.Append(head, list)
}

func awaitsReport(w device.Wanted) bool { return w.Desired == nil && w.Sensor == "" }

func (d *Core) wantedOf(ref device.Ref) (list []device.Wanted, _ error) {
	b, err := d.values.get(nameWanted + ref.String())
	if err == nil && b != nil && (len(b) < 2 || b[0] != wantedVersion || json.Unmarshal(b[2:], &list) != nil) {
		err = fmt.Errorf("%w: cannot decode the wanted values of %s", partition.ErrCorrupt, ref)
	}
	return list, err
}

// Wanted returns the wanted values of a device or module, oldest first, with the heads of their queued messages.
func (d *Core) Wanted(ref device.Ref) ([]device.Wanted, error) {
	doc, err := d.Get(ref)
	if err != nil || doc == nil {
		return nil, err
	}
	list, err := d.wantedOf(ref)
	for i := range list {
		list[i].Queued = doc.Queue.Find(list[i].Sequence)
	}
	return list, err
}

// writesFields reports whether a record sets or withdraws typed fields.
func writesFields(kind string, r *partition.Record) bool {
	return kind == device.KindWanted || ((kind == device.KindTwin || kind == device.KindCommand) && len(r.Header(device.HeaderFields)) > 0)
}

// fieldRecord applies a record for which writesFields is true.
func (d *Core) fieldRecord(kind string, r *partition.Record) error {
	var c device.FieldChange
	if json.Unmarshal(r.Header(device.HeaderFields), &c) != nil {
		return d.reject(r, fmt.Errorf("%w: cannot decode the header %s", device.ErrArgument, device.HeaderFields))
	}
	if c.Failure != "" {
		d.reply(r, partition.Reply{Err: fmt.Errorf("%s%.0w", c.Failure, device.ErrPrecondition)})
		return nil
	}
	ref := refOf(r)
	list, err := d.Wanted(ref)
	if err != nil {
		return err
	}
	var replaced []device.Command
	for _, w := range list {
		if w.Queued != nil && changesField(&c, &w) {
			replaced = append(replaced, *w.Queued)
		}
	}
	if c.Withdraw && len(replaced) == 0 && slices.ContainsFunc(c.Fields, func(w device.Wanted) bool { return w.Sequence != 0 }) {
		d.reply(r, partition.Reply{Err: fmt.Errorf("the message has already left the queue%.0w", device.ErrPrecondition)})
		return nil
	}
	deliveries, err := d.unqueue(r, replaced) // first, so that a full queue has room for the new message
	if err != nil {
		return err
	}
	switch kind {
	case device.KindTwin:
		err = d.twin(r)
	case device.KindCommand:
		err = d.command(kind, r)
	default:
		d.reply(r, partition.Reply{Count: deliveries})
	}
	if err != nil || d.refused != nil {
		return err
	}
	return d.noteWanted(kind, r, &c)
}

func changesField(c *device.FieldChange, old *device.Wanted) bool {
	return slices.ContainsFunc(c.Fields, func(w device.Wanted) bool {
		return old.Is(w.Sensor, w.Field) && (w.Sequence == 0 || w.Sequence == old.Sequence)
	})
}

// unqueue removes some messages from a queue, and returns how many deliveries of them had begun.
func (d *Core) unqueue(r *partition.Record, commands []device.Command) (deliveries int, _ error) {
	doc, err := d.Get(refOf(r))
	if err != nil || len(commands) == 0 {
		return 0, err
	}
	n := *doc
	for _, c := range commands {
		deliveries += c.Deliveries
		if err := d.endCommands(r, &n, n.Queue.Remove(c.Sequence)); err != nil {
			return 0, err
		}
	}
	d.put(refOf(r).Key(), &n)
	return deliveries, nil
}

// noteWanted replaces the notes of the fields that an accepted record has set or withdrawn.
func (d *Core) noteWanted(kind string, r *partition.Record, c *device.FieldChange) error {
	doc, err := d.Get(refOf(r))
	if err != nil || doc == nil {
		return err
	}
	list, err := d.wantedOf(refOf(r))
	if err != nil {
		return err
	}
	list = slices.DeleteFunc(list, func(old device.Wanted) bool { return changesField(c, &old) })
	if c.Withdraw {
		return d.putWanted(r, doc, list)
	}
	for _, w := range c.Fields {
		if at, ok := d.confirmation(doc, &w); ok && (w.Time.IsZero() || at.Before(w.Time)) {
			w.Matched = at
		}
		w.By, w.Time = string(r.Header(device.HeaderActor)), r.Arrival.Time().UTC()
		if kind == device.KindCommand {
			w.Sequence = r.Offset
		}
		if !device.Confirms(w.Value, w.Desired) { // the twin's limits bound a desired property
			w.Value = device.Abridged(w.Value)
		}
		list = append(list, w)
	}
	return d.putWanted(r, doc, list)
}

// noteEnd stores how a message has ended, if the message was the write of a field.
func (d *Core) noteEnd(r *partition.Record, doc *Device, e *device.EndedCommand) error {
	if e.Topic == "" {
		return nil
	}
	list, err := d.wantedOf(doc.Identity.Ref())
	i := slices.IndexFunc(list, func(w device.Wanted) bool { return w.Sequence == e.Sequence })
	if i < 0 {
		return err
	}
	list[i].End, list[i].Ended = e.End, r.Arrival.Time().UTC()
	return d.putWanted(r, doc, list)
}

// isSettled reports whether a note can be deleted, because it has lapsed or a report has confirmed it.
func (d *Core) isSettled(r *partition.Record, doc *Device, w *device.Wanted) bool {
	if doc.Queue.Find(w.Sequence) != nil {
		return false
	}
	at, ok := d.confirmation(doc, w)
	return w.Lapsed(r.Arrival.Time()) || (ok && !at.Equal(w.Matched))
}

// confirmation returns the time of a field's latest value, and whether a note awaits that value.
func (d *Core) confirmation(doc *Device, w *device.Wanted) (time.Time, bool) {
	key := doc.Identity.Ref().Key()
	values := d.activity.latest(key, d.storedLatest(key, doc))
	reported, _ := values.Find([]string{w.Field})
	state, _ := values.State([]string{w.Field}, nil, time.Time{})
	return state.Time, awaitsReport(*w) && state.Quality == "" && w.IsConfirmedBy([]byte(reported))
}

// putWanted stores those notes of a device or module that are still needed.
func (d *Core) putWanted(r *partition.Record, doc *Device, list []device.Wanted) error {
	ref := doc.Identity.Ref()
	list = slices.DeleteFunc(list, func(w device.Wanted) bool { return d.isSettled(r, doc, &w) })
	for len(list) > 0 {
		b, err := encodeWanted(list)
		if err != nil {
			return fmt.Errorf("cannot encode the wanted values of %s: %w", ref, err)
		}
		oldest := slices.IndexFunc(list, func(w device.Wanted) bool { return w.Sensor != "" && doc.Queue.Find(w.Sequence) == nil })
		if oldest < 0 {
			oldest = slices.IndexFunc(list, func(w device.Wanted) bool { return doc.Queue.Find(w.Sequence) == nil })
		}
		if oldest < 0 || (len(list) <= maxWanted && len(b) <= maxWantedBytes) {
			d.values.put(nameWanted+ref.String(), b)
			d.markAwaited(ref, b)
			return nil
		}
		list = slices.Delete(list, oldest, oldest+1)
	}
	return d.dropWanted(ref)
}

// dropWanted deletes all notes of a device or module.
func (d *Core) dropWanted(ref device.Ref) error {
	b, err := d.values.get(nameWanted + ref.String())
	if b != nil {
		d.values.put(nameWanted+ref.String(), nil)
		d.markAwaited(ref, nil)
	}
	return err
}

// markAwaited keeps Core.awaited in step with the stored notes of a device or module.
func (d *Core) markAwaited(ref device.Ref, stored []byte) {
	if len(stored) < 2 || stored[1] == 0 {
		delete(d.awaited, ref.Key())
	} else if d.awaited != nil {
		d.awaited[ref.Key()] = struct{}{}
	}
}

// confirmWanted deletes the notes that a message has settled. Core.awaited spares other senders a read of the store.
func (d *Core) confirmWanted(r *partition.Record, from *origin) error {
	if d.awaited == nil {
		d.awaited = map[string]struct{}{}
		err := d.values.scan(nameWanted, "", func(name string, stored []byte) (bool, error) {
			d.markAwaited(device.ParseRef(name[len(nameWanted):]), stored)
			return true, nil
		})
		if err != nil {
			return err
		}
	}
	if len(d.awaited) == 0 {
		return nil
	}
	if _, ok := d.awaited[from.Key()]; !ok {
		return nil
	}
	doc, err := d.Get(refOf(r))
	if err != nil || doc == nil {
		return err
	}
	list, err := d.wantedOf(refOf(r))
	if !slices.ContainsFunc(list, func(w device.Wanted) bool { return d.isSettled(r, doc, &w) }) {
		return err
	}
	return d.putWanted(r, doc, list)
}
