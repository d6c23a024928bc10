package devices

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/jsonscan"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/windows"
)

// nameLatest is the named value that holds the partition's latestSwitch. It is absent in period 0.
const nameLatest = "V"

// latestSwitch says since when the partition is in its period of latest values.
type latestSwitch struct {
	period latest.Period
	offset int64 // of the first record in the period
	// If readsNaN is set, the messages from the offset nanFrom on count even if they have a bare nan or inf.
	readsNaN bool
	nanFrom  int64
	// If readsTopics is set, the topics of bare values count from the offset topicsFrom on. It implies readsNaN.
	readsTopics bool
	topicsFrom  int64
}

func (s latestSwitch) encode() []byte {
	b := binary.AppendVarint(binary.LittleEndian.AppendUint32([]byte{1}, uint32(s.period)), s.offset)
	if s.readsNaN {
		b[0] = 2
		b = binary.AppendVarint(b, s.nanFrom)
	}
	if s.readsTopics {
		b[0] = 3
		b = binary.AppendVarint(b, s.topicsFrom)
	}
	return b
}

// decodeLatestSwitch returns period 0 for nil.
func decodeLatestSwitch(b []byte) (s latestSwitch, err error) {
	if b == nil {
		return s, nil
	}
	if len(b) > 5 && b[0] >= 1 && b[0] <= 3 {
		offset, n := binary.Varint(b[5:])
		s = latestSwitch{period: latest.Period(binary.LittleEndian.Uint32(b[1:])), offset: offset, readsNaN: b[0] >= 2, readsTopics: b[0] == 3}
		rest := b[5+max(n, 0):]
		s.nanFrom, n = binary.Varint(rest)
		s.topicsFrom, _ = binary.Varint(rest[max(n, 0):])
		if slices.Equal(s.encode(), b) { // no part is missing or left over
			return s, nil
		}
	}
	return s, fmt.Errorf("%w: cannot decode whether the partition keeps latest values", partition.ErrCorrupt)
}

// LatestPeriod returns the period of latest values that the core is in.
func (d *Core) LatestPeriod() latest.Period { return d.activity.period }

// SwitchLatest begins a period of latest values at the core's position, and reports whether the period
// is new. The host makes the switch a barrier.
//
// Periods only increase, so a new owner whose settings lag behind cannot undo a switch.
func (d *Core) SwitchLatest(p latest.Period) bool {
	if p <= d.activity.period {
		return false
	}
	d.activity.beginPeriod(p)
	d.activity.offset = d.position
	d.saveLatestSwitch()
	return true
}

// SkipsNaN reports whether the latest values ignore a whole message that has a bare nan or inf, as those
// of earlier releases did.
func (d *Core) SkipsNaN() bool { return d.activity.period.On() && !d.activity.readsNaN }

// ReadNaN makes such messages count from the core's position on, and reports whether that is new. Like
// [Core.SwitchLatest], it needs a barrier: the conditions of jobs read latest values, so a replay must
// skip the same messages as the first run.
func (d *Core) ReadNaN() bool {
	if !d.SkipsNaN() {
		return false
	}
	d.activity.readsNaN, d.activity.nanFrom = true, d.position
	d.saveLatestSwitch()
	return true
}

// SkipsTopics reports whether [Core.ReadTopics] has something to do.
func (d *Core) SkipsTopics() bool {
	return d.activity.period.On() && d.activity.readsNaN && !d.activity.readsTopics
}

// ReadTopics keeps the bare values of different topics apart from the core's position on, and reports whether
// that is new. It needs a barrier, and must follow [Core.ReadNaN].
func (d *Core) ReadTopics() bool {
	if !d.SkipsTopics() {
		return false
	}
	d.activity.readsTopics, d.activity.topicsFrom = true, d.position
	d.saveLatestSwitch()
	return true
}

func (d *Core) saveLatestSwitch() {
	d.values.put(nameLatest, d.activity.encode())
	d.unsaved++
	entry := binary.AppendUvarint(nil, uint64(d.activity.period))
	if d.activity.readsNaN {
		entry = append(entry, 1)
	}
	if d.activity.readsTopics {
		entry = append(entry, 1)
	}
	if !d.suppressed {
		d.effects.Journal = append(d.effects.Journal, partition.Entry{Position: d.position, Kind: partition.EntryRules, Payload: entry})
	}
}

// Latest returns a copy of the latest values of a device or module.
func (d *Core) Latest(ref device.Ref) (latest.Report, error) {
	doc, err := d.Get(ref)
	if err != nil {
		return latest.Report{}, err
	}
	if doc == nil {
		return latest.Report{}, ref.NotFound()
	}
	values := slices.Clone(d.activity.latest(ref.Key(), doc.latest))
	return latest.Report{Enabled: d.activity.period.On(), Values: values, TooOld: d.merger.tooOld[ref.Key()]}, nil
}

// noteLatest merges a message into the latest values of its sender. known is the sender's entry in
// the table, or nil.
func (d *Core) noteLatest(r *partition.Record, from *origin, key string, known *sender, s sender, slot *activitySlot) error {
	if from.Module != "" {
		if owner, err := d.findSender(from.Device); err != nil || owner.disabled {
			return err
		}
		known = slot.senders.Get(key) // the device may have been added to the same slot
	}
	var old latest.Values
	if known != nil && known.held {
		old = slot.valuesOf(known)
	} else if doc, err := d.cache.find(key); err != nil {
		return err
	} else if doc != nil {
		old = doc.latest
	}
	values, ok := d.merger.merge(old, &d.activity.latestSwitch, r)
	if !d.suppressed {
		d.merger.count(values)
		d.merger.countTooOld(key, r.Arrival)
	}
	if !ok {
		if known != nil && !known.held { // or each such message would read the document
			d.activity.hold(slot, known, old.In(d.activity.period))
		}
		return nil
	}
	if known == nil {
		known = slot.add(key, s)
	}
	d.activity.hold(slot, known, values)
	known.published = known.published || !known.unsaved // the twin has not changed
	d.activity.markUnsaved(slot, known, r.Arrival, r.Offset)
	if !d.changes.latest || d.changes.again(key, d.position) {
		return nil
	}
	key = strings.Clone(key)
	doc, err := d.cache.get(key)
	if err == nil {
		d.changes.put(key, doc, d.position)
	}
	return err
}

// saveModuleActivity writes the activity records of a device's modules when the device is enabled or
// disabled. A rebuild knows only the final status, and must not apply it to earlier messages.
func (d *Core) saveModuleActivity(owner *Device) error {
	if d.suppressed || !d.activity.period.On() {
		return nil
	}
	for _, module := range owner.Modules {
		if err := d.saveEarly(device.Ref{Device: owner.Identity.DeviceID, Module: module}.Key()); err != nil {
			return err
		}
	}
	return nil
}

// spillLatest moves the large values from the table into the documents if they exceed their budget.
func (d *Core) spillLatest() error {
	if !d.latestOverBudget() {
		return nil
	}
	for i := range d.activity.slots {
		slot := &d.activity.slots[i]
		for key, s := range slot.senders.All() {
			if s.room <= smallValues {
				continue
			}
			if s.unsaved {
				doc, err := d.cache.get(key)
				if err != nil {
					return err
				}
				d.foldLatest(key, doc)
				d.cache.put(key, doc)
				slot.changed = true
			}
			d.activity.release(slot, s)
		}
		slot.compact()
	}
	return nil
}

func (d *Core) latestOverBudget() bool {
	return d.activity.excess > 0 && int64(d.activity.excess) > largeValuesBudget/d.o.scarcity()
}

// foldLatest gives a document that is about to be stored the current latest values. Changing the
// document in place is safe, because no other goroutine reads that field.
func (d *Core) foldLatest(key string, doc *Device) {
	if doc == nil || d.activity.period == 0 {
		return
	}
	doc.latest = slices.Clone(d.activity.latest(key, d.storedLatest(key, doc)))
}

// storedLatest returns the values in the newest version of a document, which may have been copied
// before the last fold.
func (d *Core) storedLatest(key string, doc *Device) latest.Values {
	if newest := d.cache.peek(key); newest != nil {
		return newest.latest
	}
	return doc.latest
}

// twinRow returns a document with its latest values, for the conditions of jobs and campaigns.
func (d *Core) twinRow(doc *Device) *query.Twin {
	ref := doc.Identity.Ref()
	return &query.Twin{Document: &doc.Document, ModuleID: ref.Module, Latest: d.activity.latest(ref.Key(), doc.latest)}
}

// latestMerger applies the bodies of messages to latest values. The zero value is ready to use.
type latestMerger struct {
	latest.Merger
	inflater payload.Inflater
	figures  partition.LatestFigures
	tooOld   map[string]latest.TooOld // by device.Ref.Key
}

// merge is [latest.Merger.Merge] for a record, whose body may be compressed.
func (m *latestMerger) merge(old latest.Values, s *latestSwitch, r *partition.Record) (latest.Values, bool) {
	values, ok := m.mergeBody(old, s, r)
	if !ok || !s.readsTopics || r.Offset < s.topicsFrom {
		return values, ok
	}

	bag := device.Bag(partition.Text(r.Header(device.HeaderBag)))
	if !bag.HasTopic() {
		return values, true
	}
	if name := latest.SoleMember(r.Value); name != nil {
		values = m.KeepTopicsApart(old.In(s.period), name, bag.Topic())
	}
	return values, true
}

func (m *latestMerger) mergeBody(old latest.Values, s *latestSwitch, r *partition.Record) (latest.Values, bool) {
	p, arrival := s.period, int64(r.Arrival/windows.Millisecond)
	if readings := r.Header(device.HeaderReadings); len(readings) > 0 {
		return m.MergeReadings(old, p, readings, arrival)
	}
	if values, ok := m.Merge(old, p, r.Value, arrival); ok {
		return values, true
	}
	text := m.inflater.JSON(r.Value)
	if text == nil {
		text = r.Value
	} else if values, ok := m.Merge(old, p, text, arrival); ok {
		return values, true
	}
	if text, changed := jsonscan.NullNonFinite(device.JSONText(text)); changed && s.readsNaN && r.Offset >= s.nanFrom {
		if values, ok := m.Merge(old, p, text, arrival); ok {
			return values, true
		}
	}
	return m.EndUnfit(old, p)
}

// count adds the result of a merge, which is nil for a skipped message, to the metrics.
func (m *latestMerger) count(values latest.Values) {
	switch {
	case values == nil:
		m.figures.Skipped++
	case values.Truncated():
		m.figures.Truncated++
	default:
		m.figures.Merged++
	}
}

// maxTooOld limits the senders whose old readings a core counts by name. At the limit, all counts start
// again. The counts are statistics: they are not stored, and no state depends on them.
const maxTooOld = 4096

// TooOld returns a copy of the counts by device.Ref.Key.
func (d *Core) TooOld() map[string]latest.TooOld { return maps.Clone(d.merger.tooOld) }

// countTooOld counts the readings of the last merge that were older than their sender's latest values.
func (m *latestMerger) countTooOld(key string, arrival windows.Tick) {
	if m.TooOld == 0 {
		return
	}
	if m.tooOld == nil || len(m.tooOld) > maxTooOld {
		m.tooOld = map[string]latest.TooOld{}
	}
	m.figures.TooOld += m.TooOld
	m.tooOld[strings.Clone(key)] = latest.TooOld{Count: m.tooOld[key].Count + m.TooOld, Last: arrival.Time()}
}
