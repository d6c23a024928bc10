package history

import (
	"context"
	"errors"
	"hash/maphash"
	"maps"
	"math"
	"path"
	"slices"

	"github.com/gemello/gemello/actors/partition/marks"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/table"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
	"github.com/gemello/gemello/windows/rowid"
)

// A restored hub has the tables of its backup. If it continues a newer history, those tables have never seen what was
// sent, imported, voided, erased or read again since. The hub has no record of those changes either, so it compares
// the readings themselves. The names of files would not do: a merge changes those too, and a mark for an old reading
// puts its row in doubt.

const (
	dayMillis = 24 * 60 * 60 * 1000
	// maxMarkedDevices is the number of changes in a day beyond which that day is repaired for all devices.
	maxMarkedDevices = 1000
)

// announceChangedReadings starts the repairs for the readings in which a surviving history differs from the backup.
func (c *restoredCopy) announceChangedReadings(ctx context.Context, survivor, backedUp *manifest.Manifest) error {
	before, after := c.readerOf(c.files), c.readerOf(c.store)

	for _, day := range c.daysToCompare(survivor, backedUp) {
		d := difference{seed: maphash.MakeSeed(), tallies: map[deviceDay]tally{}}
		if err := errors.Join(d.add(ctx, before, day, -1), d.add(ctx, after, day, +1)); err != nil {
			return err
		}

		if spans := d.spans(); len(spans) > 0 {
			if err := appendMarks(ctx, c.p, c.lost.Restored, spans); err != nil {
				return err
			}
		}
	}
	return nil
}

// daysToCompare returns the days of arrival, counted from 1970, whose rows the two histories have in different places.
func (c *restoredCopy) daysToCompare(survivor, backedUp *manifest.Manifest) []int64 {
	days := map[int64]bool{}
	add := func(first, last int64) {
		for day := first / dayMillis; day <= last/dayMillis; day++ {
			days[day] = true
		}
	}

	inBackup, inSurvivor := backedUp.FilesByBaseName(), survivor.FilesByBaseName()
	for _, f := range survivor.Files {
		if inBackup[path.Base(f.Name)] == nil {
			add(f.MinTime, f.MaxTime)
		}
	}
	for _, f := range backedUp.Files {
		hasExpired := slices.ContainsFunc(survivor.Removals(), func(r manifest.Removal) bool {
			return r.Imported == (f.Imported != 0) && r.Arrived.Span().Covers(f.Arrived())
		})
		if inSurvivor[path.Base(f.Name)] == nil && !hasExpired { // expiry changes no row
			add(f.MinTime, f.MaxTime)
		}
	}

	// The backup has its newest rows only in the log.
	if through := backedUp.Current().Through; through > 0 {
		add(through, c.lost.BackedUp)
	}
	return slices.Sorted(maps.Keys(days))
}

// difference adds up the hashes of the rows of two histories, with opposite signs.
type difference struct {
	seed    maphash.Seed
	tallies map[deviceDay]tally
}

// deviceDay stands for the readings that a device has measured on one day.
type deviceDay struct {
	device string
	day    int64
}

type tally struct {
	sum   int64 // 0 if the histories agree
	times windows.Span
}

func (d *difference) add(ctx context.Context, r history.Reader, day, sign int64) error {
	s, err := r.Open(ctx, history.Devices, history.Filter{From: day * dayMillis, To: (day + 1) * dayMillis, Columns: history.AllColumns})
	if err != nil {
		return err
	}
	defer s.Close()

	visit := func(b *history.Batch) error {
		for i := range b.Len {
			row := b.Row(i)
			times := measured.Times(&row)
			key := deviceDay{string(row.Key), times.FromMillis() / dayMillis}
			hash := maphash.Comparable(d.seed, [3]uint64{uint64(row.Time), uint64(row.Offset), maphash.Bytes(d.seed, row.Readings)})

			t := d.tallies[key]
			d.tallies[key] = tally{sum: t.sum + sign*int64(hash), times: t.times.Join(times)}
		}
		return nil
	}

	for _, part := range s.Parts {
		if err := part.Scan(ctx, visit); err != nil && !manifest.IsFileLost(err) { // the rows of a lost file then differ
			return err
		}
	}
	return nil
}

func (d *difference) spans() (spans []recorder.DeviceSpan) {
	byDay := map[int64]recorder.DeviceSpan{}
	for key, t := range d.tallies {
		if t.sum != 0 {
			spans = append(spans, recorder.DeviceSpan{Device: key.device, Span: t.times})
			byDay[key.day] = recorder.DeviceSpan{Span: byDay[key.day].Join(t.times)}
		}
	}

	if len(spans) > maxMarkedDevices {
		return slices.Collect(maps.Values(byDay))
	}
	return spans
}

// announceNewerRows starts the repairs for the earlier windows of which the surviving history of a result topic has
// got rows after the backup. Those rows may follow a correction or an edit that the restore has undone.
func (c *restoredCopy) announceNewerRows(ctx context.Context, topic string) error {
	newer := history.Filter{From: c.lost.BackedUp, To: math.MaxInt64, Columns: history.Properties}
	rows, err := table.Open(ctx, c.readerOf(c.store), topic, newer, table.Options{Withdrawn: true})
	if err != nil {
		return err
	}
	defer rows.Close()

	byDay := map[int64]recorder.DeviceSpan{}
	err = rows.Each(ctx, func(_ *history.Row, label *rowid.Label) error {
		if label != nil && label.End.Millis() <= c.lost.BackedUp {
			day := label.End.Millis() / dayMillis
			byDay[day] = recorder.DeviceSpan{Span: byDay[day].Join(windows.Span{After: label.Start, Until: label.End})}
		}
		return nil
	})
	if err != nil && !manifest.IsFileLost(err) {
		return err
	}

	return c.markWindows(ctx, topic, c.lost.Restored, slices.Collect(maps.Values(byDay)), reasons.BeyondRepair)
}

// markWindows starts the repairs for some event times of the pipelines that write a topic. Windows that are older than a
// pipeline's setting repair come into doubt instead, with a cause.
func (k *keeper) markWindows(ctx context.Context, topic string, at int64, events []recorder.DeviceSpan, cause reasons.Code) error {
	writers, err := k.p.Actors.Catalog.Repairables()
	if err != nil {
		return err
	}

	var list []marks.Mark
	for i := range writers {
		w := &writers[i]
		if isConcerned := w.Repair > 0 || cause != reasons.BeyondRepair; isConcerned && slices.Contains(w.Results, topic) {
			w.OwnTime = false // the spans have event times already
			list = append(list, marksOf(w, at, events)...)
		}
	}
	for i := range list {
		if list[i].Cause != "" {
			list[i].Cause = cause
		}
	}
	return publishMarks(ctx, k.p, list)
}
