package twinfeed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql/twinpath"
)

// point is a place in the history on both of its axes.
type point [2]int64

// The axes of a point.
const (
	byOffset = iota // of the device log
	byTime          // in Unix milliseconds
)

// moment is a place on one axis.
type moment struct {
	axis int
	at   int64
}

func (e *entry) point() point { return point{e.Position, e.time.UnixMilli()} }

// epoch is the stretch of the history that is based on one snapshot.
type epoch struct {
	base     uint64
	from, to point
	ended    point                // where the run ends, if that is before to
	versions map[string][]version // by device.Ref.Key, oldest first; nil if the snapshot is missing
}

type version struct {
	from    point
	changed int64  // when the change reached the device log; 0 until a lookup needs that time
	written int64  // when the query's columns were last written; math.MaxInt64 without Paths or a twin
	twin    []byte // nil if the sender does not exist
}

// epochs has the loaded epochs of one partition, up to a head.
type epochs struct {
	partition int32
	head      head
	list      []*epoch
	former    map[string][]former // by device.Ref.Key, oldest first
	began     int64               // when the hub first wrote the history; 0 if that is not known
}

// paceRecords is how many records of the history take about a millisecond.
const paceRecords = 256

// epochAt returns the epoch of a moment, and loads the epoch if necessary.
func (v *Versions) epochAt(ctx context.Context, all *epochs, m moment) (*epoch, error) {
	for _, e := range all.list {
		if e.from[m.axis] <= m.at && m.at < e.to[m.axis] {
			return e, nil
		}
	}
	h := &history{log: v.log, topic: v.topic, partition: all.partition}
	defer h.close()
	within, err := h.bounds(ctx)
	if err != nil && !errors.Is(err, eventlog.ErrNoTopic) {
		return nil, err
	}
	last, next, err := h.bisect(ctx, within, func(r *entry) bool { return r.Seq > all.head.Seq || (r.Seq > 0 && r.point()[m.axis] > m.at) })
	if err != nil {
		return nil, err
	}
	e := &epoch{from: point{math.MinInt64, math.MinInt64}, to: point{math.MaxInt64, math.MaxInt64}}
	if last != nil && last.Kind != twinhistory.KindFormer {
		// The clocks of successive writers can differ, so a time can lead to an epoch that does not contain it.
		if i := slices.IndexFunc(all.list, func(e *epoch) bool { return e.base == last.Base }); i >= 0 {
			return all.list[i], nil
		}
		e.base = last.Base
		if next, err = v.load(ctx, h, within, &all.head, e); err != nil {
			return nil, err
		}
	}
	if next != nil && next.Seq <= all.head.Seq {
		e.to = next.point()
		// A restored log begins at a high offset, and has only former twins of the earlier history.
		restored := next.Position >= device.RestoredFrom(time.Time{}, time.Time{}, 0)
		if next.Seq == 1 && !restored {
			all.began = e.to[byTime]
		}
	}
	all.list = append(all.list, e)
	return e, nil
}

// load fills an epoch that has its base. It returns the first record of the next epoch, or nil.
func (v *Versions) load(ctx context.Context, h *history, within eventlog.Range, committed *head, e *epoch) (next *entry, err error) {
	_, last, err := h.bisect(ctx, within, func(r *entry) bool { return r.Seq >= e.base })
	if err != nil {
		return nil, err
	}
	if last == nil || last.Seq != e.base {
		_, next, err = h.bisect(ctx, within, func(r *entry) bool { return r.Base > e.base })
		return next, err
	}
	e.from = last.point()
	versions := map[string][]version{}
	for h.moveTo(last.offset+1, last.Seq); ; h.skip() {
		if next, err = h.peek(ctx, committed); err != nil {
			return nil, err
		}
		if next == nil || next.Base > e.base {
			break
		}
		last = next
		switch {
		case next.Kind == twinhistory.KindComplete:
			e.versions = versions
		case next.Kind == twinhistory.KindVersion:
			err = v.add(versions, next, next.point())
		case next.Kind == twinhistory.KindCopy && e.versions == nil && versions[string(next.key)] == nil:
			err = v.add(versions, next, point{})
		}
		if err == nil && next.Seq%paceRecords == 0 {
			err = v.o.Pace(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	e.ended = last.point()
	switch {
	case next != nil && next.Kind == twinhistory.KindStart:
		e.ended[byOffset] = next.Ended
	case next == nil && !committed.Running():
		e.ended[byOffset] = committed.Ended
	default:
		e.ended = point{committed.offset, math.MaxInt64}
		return next, nil
	}
	lastCovered, err := v.timeBefore(ctx, h.partition, e.ended)
	e.ended[byTime] = lastCovered + 1
	return next, err
}

// wants reports whether a key belongs to one of the repair's devices.
func (v *Versions) wants(key []byte) bool {
	id, _, _ := bytes.Cut(key, []byte{0})
	_, found := slices.BinarySearch(v.o.Devices, string(id))
	return found || v.o.Devices == nil
}

// add appends the twin of a record to the versions of its key, unless the query cannot see the change.
func (v *Versions) add(versions map[string][]version, r *entry, from point) error {
	if !v.wants(r.key) {
		return nil
	}
	twin, written, err := v.shared(r.Twin)
	list := versions[string(r.key)]
	if err != nil || (len(list) > 0 && bytes.Equal(list[len(list)-1].twin, twin)) {
		return err
	}
	versions[string(r.key)] = append(list, version{from: from, written: written, twin: twin})
	return v.book(len(r.key))
}

// shared returns the first twin that had the same columns as a twin, and the value for version.written.
func (v *Versions) shared(encoded []byte) (_ []byte, written int64, _ error) {
	written = math.MaxInt64
	if len(encoded) == 0 {
		return nil, written, nil
	}
	columns := encoded
	if v.o.Paths != nil {
		var twin device.Twin
		if err := twin.UnmarshalBinary(encoded); err != nil {
			return nil, 0, fmt.Errorf("cannot decode a twin in the twin history: %w", err)
		}
		columns, written = nil, 0
		for _, path := range v.o.Paths {
			columns = append(twinpath.AppendJSON(columns, &twin, path), ',')
			written = max(written, twin.ChangedAt(path).UnixMilli())
		}
	}
	if twin, ok := v.twins[string(columns)]; ok {
		return twin, written, nil
	}
	twin := slices.Clone(encoded)
	v.twins[string(columns)] = twin
	return twin, written, v.book(len(columns) + len(twin))
}
