package reread

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/reasons"
)

// renamesFor returns the types with former fields: as their own edits have them, and as a pipeline's edits suggest.
func (s *Service) renamesFor(pipeline string, types *catalog.Set) (all []*catalog.Stored) {
	values, _ := s.Settings.WithPrefix(settings.PipelineFields + pipeline)
	replaced := settings.FieldEditsOf(values, pipeline).Replaced
	for _, t := range types.Entries {
		added, former := map[string]int64{}, []string{}
		for field, names := range replaced {
			if len(names) > 0 && t.Field(field) != nil {
				added[field], former = cmp.Or(t.Added[field], t.Created), append(former, names...)
			}
		}
		slices.Sort(former)
		all = append(all, &t.Stored, &catalog.Stored{Type: t.Type, Added: added, Removed: slices.Compact(former)})
	}
	return slices.DeleteFunc(all, func(t *catalog.Stored) bool { return len(t.Removed) == 0 })
}

// Outdated implements [pastsql.Types]. It judges the rows themselves, because a reread causes repairs before
// it clears the type's stale period.
func (s *Service) Outdated(ctx context.Context, o past.Options, f history.Filter, pipeline string, reads func(field string) bool) ([]history.Loss, error) {
	var period windows.Span
	for _, r := range s.records.Get() {
		period = period.Join(r.Stale.Arrived.Span())
	}
	types := s.Catalog.Current()
	suspected := s.renamesFor(pipeline, types)
	for _, e := range suspected {
		for field, added := range e.Added {
			if reads(field) {
				period = period.Join(windows.SpanOfMillis(0, added))
			}
		}
	}

	from, to := period.Common(f.Arrived()).Millis()
	f = history.Filter{From: from, To: to, Keys: f.Keys, Measured: f.Measured, Columns: history.AllColumns}
	if f.From >= f.To {
		return nil, nil
	}
	snapshot, err := o.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	r, losses := s.newReader(types), map[string]history.Loss{}
	err = eachRow(ctx, snapshot, o, func(row *history.Row) error {
		if err := r.findSender(ctx, row); err != nil {
			return err
		}
		reason := r.whyOutdated(row, suspected, reads)
		if reason.Code == "" {
			return nil
		}
		id := r.from.ref.Device
		if len(losses) >= maxNamed {
			id = ""
		}
		losses[id] = history.Loss{
			Device: id, Arrived: losses[id].Arrived.Join(windows.WholeMillisecond(row.Time)), Measured: losses[id].Measured.Join(timesOf(row)),
			Reason: reason.Code, Subject: reason.Subject,
		}
		return nil
	})
	return slices.Collect(maps.Values(losses)), err
}

// whyOutdated says why the readings of a row lack a field that a query reads, or returns no code if they are usable.
func (r *reader) whyOutdated(row *history.Row, suspected []*catalog.Stored, reads func(field string) bool) reasons.Reason {
	t := r.from.t
	imported := row.ImportedAsReading()
	untyped := t == nil && len(row.Readings) == 0
	if untyped && (!imported || r.from.generation != "") {
		return reasons.Reason{} // no type has named these members
	}

	stored := namesOf(r.stored(row))
	lacks := func(field string) bool { return !stored[strings.ToLower(field)] && reads(field) }
	ofEarlierDevice := row.Partition >= 0 && row.Time < r.from.Since
	if t != nil && !imported && !ofEarlierDevice {
		missing := slices.DeleteFunc(t.FieldNames(), func(field string) bool { return !lacks(field) })
		retyped := r.mayBeRetyped(row, row.Time)
		if len(missing) > 0 || retyped {
			r.read(row)
		}
		if slices.ContainsFunc(missing, func(field string) bool { return namesOf(r.readings)[strings.ToLower(field)] }) {
			return reasons.Reason{Code: reasons.NeedsReread, Subject: t.Name}
		}
		if !retyped || !r.erases(row) {
			return reasons.Reason{}
		}
		t = nil // a reread keeps the row, which any type may have read
	}

	// No driver can say what the row should have, so a former field may be the old name of any newer field.
	for _, e := range suspected {
		missing := 0
		for field, added := range e.Added {
			if row.Time < added && lacks(field) {
				missing++
			}
		}

		former := slices.DeleteFunc(slices.Clone(e.Removed), func(field string) bool { return !stored[field] })
		unread := slices.DeleteFunc(slices.Clone(former), reads)
		mayHaveType := t == nil || t.Name == e.Name
		if mayHaveType && len(unread) > 0 && missing > len(former)-len(unread) {
			return reasons.Reason{Code: reasons.FormerField, Subject: unread[0]}
		}
	}
	return reasons.Reason{}
}

// timesOf returns a period that has each $time of a row.
func timesOf(row *history.Row) windows.Span {
	times := []int64{row.Time}
	for r := range device.Readings(row.Readings).All() {
		times = append(times, cmp.Or(r.Time, row.Time))
	}
	for _, value := range history.EachProperty(row.Properties) {
		if created, ok := windows.ParseTime(value); ok && len(row.Readings) == 0 {
			times = append(times, created.Millis())
		}
	}
	return windows.BetweenMillis(slices.Min(times), slices.Max(times))
}
