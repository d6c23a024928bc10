package twinfeed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/gemello/gemello/actors/partition/twinhistory"
	"github.com/gemello/gemello/device"
)

// A former twin is a twin as it was just before a change. A twin says when each of its values was written, so
// a former twin proves those values from then until the change, without a snapshot and in any partition.
// A backup therefore needs only the former twins, and leaving some out never gives a wrong answer.
type former struct {
	written int64 // see version.written
	until   point
	twin    []byte
}

// maxFormer limits the former twins of a partition, and with them a backup's size and memory. The newest stay.
const maxFormer = 250_000

// FormerTwins emits the records that a backup has of a partition's history: the twin before each write to one
// of the paths, before a deletion, and before a gap in the history.
func (k *Keeper) FormerTwins(ctx context.Context, p int32, paths [][]string, emit func(key, value []byte) error) error {
	h := k.history(p)
	// The first pass keeps only offsets, because the twins may not fit into memory.
	newest, ends := map[string]int64{}, map[int64]point{}
	var kept []int64 // the keys of ends, oldest first
	keep := func(offset int64, end point) {
		ends[offset], kept = end, append(kept, offset)
		if len(kept) > maxFormer {
			delete(ends, kept[0])
			kept = kept[1:]
		}
	}
	var previous point
	err := h.each(ctx, func(e *entry) error {
		before, known := newest[string(e.key)]
		switch {
		case e.Kind == twinhistory.KindFormer:
			keep(e.offset, point{e.Position, e.Until})
			return nil
		case e.Kind == twinhistory.KindStart:
			for _, offset := range newest {
				keep(offset, point{e.Ended, previous[byTime]})
			}
			clear(newest)
		case known && len(e.Twin) == 0:
			keep(before, e.point())
			delete(newest, string(e.key))
		case known && e.Kind == twinhistory.KindVersion:
			var twin device.Twin
			if err := twin.UnmarshalBinary(e.Twin); err != nil {
				return fmt.Errorf("cannot decode the twin of %q: %w", e.key, err)
			}
			changed := twin.ChangedAt(nil)
			if slices.ContainsFunc(paths, func(path []string) bool { return twin.ChangedAt(path).Equal(changed) }) {
				keep(before, point{e.Position, max(changed.UnixMilli(), 0)})
			}
		}
		if len(e.Twin) > 0 {
			newest[string(e.key)] = e.offset
		}
		previous = e.point()
		return nil
	})
	if err != nil || len(ends) == 0 {
		return err
	}
	return h.each(ctx, func(e *entry) error {
		end, ok := ends[e.offset]
		if !ok {
			return nil
		}
		r := twinhistory.Record{Kind: twinhistory.KindFormer, Position: end[byOffset], Until: end[byTime], Twin: e.Twin}
		return emit(e.key, r.Append(nil))
	})
}

// loadFormer reads the former twins, which a restore has put before all other records.
func (v *Versions) loadFormer(ctx context.Context, p int32) (map[string][]former, error) {
	h := history{log: v.log, topic: v.topic, partition: p}
	all, errDone := map[string][]former{}, errors.New("no more former twins")
	err := h.each(ctx, func(e *entry) error {
		if e.Kind != twinhistory.KindFormer {
			return errDone
		}
		if e.offset%paceRecords == 0 {
			if err := v.o.Pace(ctx); err != nil {
				return err
			}
		}
		if !v.wants(e.key) {
			return nil
		}
		twin, written, err := v.shared(e.Twin)
		if err != nil {
			return err
		}
		list, until := all[string(e.key)], point{e.Position, e.Until}
		if last := len(list) - 1; last >= 0 && bytes.Equal(list[last].twin, twin) && written <= list[last].until[byTime] {
			list[last].until = point{e.Position, max(e.Until, list[last].until[byTime])}
			return nil
		}
		all[string(e.key)] = append(list, former{written, until, twin})
		return v.book(len(e.key))
	})
	if errors.Is(err, errDone) {
		err = nil
	}
	return all, err
}

// noOffset is the offset of a reading that sees the twin of a time.
const noOffset = math.MinInt64

// formerAt returns the former twin that a reading sees, or nil. It also returns the time of the last write that is
// sure to precede the reading, because only the offsets tell the order within a millisecond.
func formerAt(list []former, reading point) (_ *former, sees int64) {
	at := reading[byTime]
	sees = at - 1
	if reading[byOffset] == noOffset {
		sees = at
	}
	for i, f := range list {
		switch {
		case f.until[byOffset] <= reading[byOffset]:
			sees = max(sees, min(f.until[byTime], at))
		case f.written <= sees && (at < f.until[byTime] || (at == f.until[byTime] && reading[byOffset] != noOffset)):
			return &list[i], sees
		}
	}
	return nil, sees
}
