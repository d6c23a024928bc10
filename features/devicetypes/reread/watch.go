package reread

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/persistence/history"
)

// settleTime is how long the nodes may go on reading new messages with an earlier type or twin.
const settleTime = 5 * time.Second

// members has the sorted IDs of each type's senders.
type members map[*catalog.Entry][]string

// Lead runs the jobs until ctx ends. In between, it surveys the devices that have got a type, for example through
// a tag. Because one goroutine does both, a survey never reports messages that a job has just corrected.
func (s *Service) Lead(ctx context.Context) {
	var settled, recent members // a device is surveyed until it is settled
	var next, settles time.Time
	for s.Sleep(ctx, time.Second) {
		for name, r := range s.records.Get() {
			if r.Job.State == Running {
				s.run(ctx, name, r.Job.ID)
			}
		}
		began, types := s.Past.Now(), s.Catalog.Current()
		if began.Before(next) || len(types.Entries) == 0 {
			continue
		}
		all, err := s.membersOf(ctx, types)
		listed := s.Past.Now()
		for t, ids := range all {
			if err == nil {
				err = s.surveyNew(ctx, types, t.Name, slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return has(settled[t], id) }))
			}
		}
		if err == nil && began.After(settles) { // after an error, the next round surveys the same devices
			settled, recent, settles = recent, all, began.Add(settleTime)
		}
		next = began.Add(50*listed.Sub(began) + 10*s.Past.Now().Sub(listed)) // 2% of the time for lists, 10% for surveys
	}
}

func (s *Service) surveyNew(ctx context.Context, types *catalog.Set, name string, ids []string) error {
	found := s.survey(ctx, types, name, ids, history.Period{})
	if found.Arrived.IsZero() || types != s.Catalog.Current() {
		return nil
	}
	return s.update(ctx, name, nil, func(r *record) error {
		r.Stale.add(found.Arrived, found.Devices...)
		return nil
	})
}

func (s *Service) membersOf(ctx context.Context, types *catalog.Set) (members, error) {
	all := members{}
	for p, after := int32(0), (device.Ref{}); p < s.Fleet.Partitions(); {
		docs, err := s.Fleet.Documents(ctx, p, after, 200)
		if err != nil {
			return nil, err
		} else if len(docs) == 0 {
			p, after = p+1, device.Ref{}
		}
		for i := range docs {
			after = docs[i].Identity.Ref()
			if t := types.Of(after.Device, &docs[i].Twin); t != nil {
				all[t] = append(all[t], strings.Clone(after.Device))
			}
		}
	}
	for t, ids := range all {
		slices.Sort(ids)
		all[t] = slices.Compact(ids)
	}
	return all, nil
}

func has(sorted []string, id string) bool {
	_, ok := slices.BinarySearch(sorted, id)
	return ok
}
