package reread

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/persistence/history"
)

const surveyTime, maxNamed = 3 * time.Second, 1000

// stale covers the messages whose stored readings differ from those that their type gives now.
type stale struct {
	Arrived history.Period `json:"arrived"`
	Devices []string       `json:"devices"`          // sorted; if there are maxNamed, any device may be affected
	Unsure  bool           `json:"unsure,omitempty"` // the survey has ended before it found such a message
}

func (s *stale) add(p history.Period, devices ...string) {
	if p.From >= p.To {
		return
	}
	s.Arrived = s.Arrived.Join(p)
	for _, id := range devices {
		if i, known := slices.BinarySearch(s.Devices, id); !known && len(s.Devices) < maxNamed {
			s.Devices = slices.Insert(s.Devices, i, id)
		}
	}
}

// note adds the row that a reader has just judged, if the row is stale. A reading also differs when only a twin
// has changed, so such a row counts only in the period in which the type is suspected.
func (s *stale) note(r *reader, row *history.Row, outcome string, suspected history.Period) {
	twinCounts := outcome == KeptTwin && (len(row.Readings) == 0 || suspected.Has(row.Time))
	differs := replaces(outcome) || outcome == KeptFailed || twinCounts
	if differs && !reflect.DeepEqual(valuesOf(r.stored(row)), valuesOf(r.readings)) {
		s.add(history.Period{From: row.Time, To: row.Time + 1}, r.from.ref.Device)
	}
}

// valuesOf decodes readings, so that the order of members and the spelling of numbers make no difference.
func valuesOf(all device.Readings) (list []map[string]any) {
	for r := range all.All() {
		values := map[string]any{}
		if r.Time != 0 {
			values["$time"] = time.UnixMilli(r.Time).UTC()
		}
		if json.Unmarshal(r.JSON, &values) == nil {
			list = append(list, values)
		}
	}
	return list
}

// survey looks for stale messages of some devices, newest first. If it cannot read all messages in a short
// time, the result also covers the older ones.
func (s *Service) survey(ctx context.Context, types *catalog.Set, name string, ids []string, suspected history.Period) (found stale) {
	if len(ids) == 0 {
		return found
	}
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	r, f := s.newReader(types), history.Filter{To: s.Past.Now().UnixMilli() + 1, Keys: ids, Columns: history.AllColumns}
	err := s.scan(ctx, f, func(row *history.Row, recorded int64) error {
		outcome, err := r.judge(ctx, name, row, recorded, false)
		found.note(r, row, outcome, suspected)
		return err
	})
	if err != nil {
		found.Unsure = found.Arrived.IsZero()
		found.add(history.Period{To: cmp.Or(suspected.To, found.Arrived.To)}, ids...)
	}
	return found
}

func (s *Service) scan(ctx context.Context, f history.Filter, visit func(*history.Row, int64) error) error {
	place, err := s.Past.AdmitRepair(ctx, true)
	if err != nil {
		return err
	}
	defer place.Release()
	snapshot, err := place.Options.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	for n := len(snapshot.Parts) - 1; n >= 0 && err == nil; n-- {
		err = snapshot.Parts[n].Scan(ctx, func(b *history.Batch) (err error) {
			for i := 0; i < b.Len && err == nil; i++ {
				row := b.Row(i)
				err = visit(&row, snapshot.Imports.Recorded(&row))
			}
			return err
		})
	}
	return err
}

// Applied surveys a type that has just replaced old, which may be nil, and returns the warnings.
func (s *Service) Applied(ctx context.Context, name string, old *catalog.Entry) []string {
	if types := s.Catalog.Current(); meaningOf(types.Named(name)) != meaningOf(old) {
		all, err := s.membersOf(ctx, types)
		found := s.survey(ctx, types, name, all[types.Named(name)], history.Period{To: s.Past.Now().UnixMilli() + 1})
		if err := s.update(ctx, name, nil, func(r *record) error {
			r.Stale = found
			return err
		}); err != nil {
			return []string{"cannot check whether older messages were read in another way: " + err.Error()}
		}
	}
	return s.Stale(name)
}

// Stale returns a warning if a type has stale messages. It names no device and no time, so any user may see it.
func (s *Service) Stale(name string) []string {
	found, were := s.records.Get()[name].Stale, "were"
	if found.Arrived.IsZero() {
		return nil
	} else if found.Unsure {
		were = "may have been"
	}
	return []string{fmt.Sprintf("older readings %s read in another way than the type %s reads messages now, so a field can have two meanings; run 'gemello type reread %[2]s'", were, name)}
}

// Warnings implements [pastsql.Types].
func (s *Service) Warnings(f history.Filter, snapshot *history.Snapshot) (all []history.Warning) {
	for _, e := range s.Catalog.Current().Entries {
		found := s.records.Get()[e.Name].Stale
		overlaps := func(p history.Part) bool {
			return max(p.Info().MinTime, f.From, found.Arrived.From) < min(p.Info().MaxTime+1, f.To, found.Arrived.To)
		}
		wanted := func(id string) bool { return f.Keys == nil || has(f.Keys, id) || len(found.Devices) == maxNamed }
		if slices.ContainsFunc(found.Devices, wanted) && slices.ContainsFunc(snapshot.Parts, overlaps) {
			for _, text := range s.Stale(e.Name) {
				all = append(all, history.Warning{Code: "readOtherwise", Message: text})
			}
		}
	}
	return all
}
