package trial

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql/logrecord"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// repairing makes a trial with the setting repair give the table that the repairs end with. That table is
// what punctual delivery would have given, so the trial needs no repair of its own.
//
// # Steps
//
//  1. Of the rows of another pipeline, only the newest versions stay.
//  2. A late record arrives at the time of its newest event, because DEDUPLICATE BY goes by arrival.
//  3. Windows wait as long as the setting says, which is for the older events of such a record. Only
//     a reading that is too old for a repair is still late.
//  4. The idle clock runs ahead by that extra wait, so the usual windows close, unless a late record needs them.
type repairing struct {
	wait      windows.Tick // what step 3 has added to the late tolerance
	corrected int          // records that steps 1 and 2 have found
	backlogs  []backlog    // the records of step 2, by their oldest event
}

type backlog struct{ oldest, arrival windows.Tick }

// idleClock makes step 4.
func (r *run) idleClock(clock windows.Tick) windows.Tick {
	p := &r.repairing
	for len(p.backlogs) > 0 && p.backlogs[0].arrival <= r.last {
		p.backlogs = p.backlogs[1:]
	}
	if len(p.backlogs) == 0 {
		return clock + p.wait
	}
	return min(clock+p.wait, p.backlogs[0].oldest+r.result.definition.Late)
}

// asRun makes step 3, and returns the definition for the trial's cores.
func asRun(d pipelines.Definition) pipelines.Definition {
	if d.Repair > 0 {
		d.Late = max(d.Late, d.Repair)
		d.OutOfOrder = d.Late + min(d.Early, windows.Day)
	}
	return d
}

// deliverPunctually makes steps 1 and 2.
func (r *run) deliverPunctually(s *source) {
	kept, timed := r.newestVersions(s), s.newTimeReader(r.o.Twin)
	if timed != nil && !slices.ContainsFunc(r.o.Chains, func(c Chain) bool { return c.Source == s.name }) {
		for _, i := range kept {
			if r.ctx.Err() != nil {
				return // the first record that is applied reports it
			}
			rec := &s.records[i]
			oldest, newest := timed.eventTimes(rec)
			if age := rec.Arrival - oldest; age > r.o.Definition.Late && age <= r.o.Definition.Repair {
				rec.Arrival = min(rec.Arrival, newest)
				r.repairing.corrected++
				r.repairing.backlogs = append(r.repairing.backlogs, backlog{oldest, rec.Arrival})
			}
		}
		slices.SortFunc(r.repairing.backlogs, func(a, b backlog) int { return cmp.Compare(a.oldest, b.oldest) })
		slices.SortStableFunc(kept, func(a, b int) int { return cmp.Compare(s.records[a].Arrival, s.records[b].Arrival) })
	}
	s.reorder(kept)
}

// newestVersions returns the indexes of the records that no other record replaces or withdraws. It gives
// those records the labels of first versions, which a core does not skip.
func (r *run) newestVersions(s *source) (kept []int) {
	ranks, withdrawn, rows := map[int]rowid.Rank{}, map[int]bool{}, map[string][]int{}
	for i := range s.records {
		rec := &s.records[i]
		label, err := rowid.Parse(rec.header(rowid.Header), rec.Key)
		if err != nil || s.queries[0].FromDevices {
			kept = append(kept, i)
			continue
		}
		if label.Loose {
			kept = append(kept, i)
		} else {
			id := string(label.AppendIdentity(nil))
			ranks[i], withdrawn[i] = label.Rank(), label.Withdrawn
			rows[id] = append(rows[id], i)
		}
		if label.IsCorrection() {
			r.repairing.corrected++
			label.Repaired, label.Rewritten, label.Revision = false, false, 0
			rec.Headers = append([]partition.Header{{Key: rowid.Header, Value: label.Append(nil, rec.Key)}}, rec.Headers...)
		}
	}

	for _, versions := range rows {
		rankOf := func(i int) rowid.Rank { return ranks[versions[i]] }
		rowid.Newest(len(versions), rankOf, func(i int, counts bool) {
			if counts {
				kept = append(kept, versions[i])
			}
		})
	}

	slices.Sort(kept)
	return slices.DeleteFunc(kept, func(i int) bool { return withdrawn[i] })
}

// eventTimes returns the range of the times in a record that has an arrival. Without any time, oldest is MaxTick.
func (t *timeReader) eventTimes(r *Record) (oldest, newest windows.Tick) {
	r.describe(&t.envelope, t.query, r.Arrival)
	t.envelope.System = func(name string) string {
		if !t.query.FromDevices {
			return string(r.header(name))
		}
		return logrecord.SystemProperty(name, "", device.Bag(r.header(device.HeaderBag)))
	}
	t.findTwin(r)
	oldest, newest = windows.MaxTick, windows.MinTick
	t.decoder.Scan(&t.format, r.Payload, t.scanner, &t.envelope, func() bool {
		if at, ok := t.query.EventTime(t.scanner.Env(0)); ok {
			oldest, newest = min(oldest, at), max(newest, at)
		}
		return true
	})
	return oldest, newest
}

// remarks says that a live pipeline would have written other rows first.
func (r *repairing) remarks() []string {
	if r.corrected == 0 {
		return nil
	}
	return []string{fmt.Sprintf("these are the rows after all repairs; a running pipeline first writes its rows without the late or corrected records (%d here)", r.corrected)}
}
