package reread

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/features/history/measured"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
)

// Outdated implements [pastsql.Types]. It judges the rows themselves, because a reread causes repairs before
// it clears the type's stale period.
func (s *Service) Outdated(ctx context.Context, o past.Options, f history.Filter, reads func(field string) bool) ([]history.Loss, error) {
	var period history.Period
	for _, r := range s.records.Get() {
		period = period.Join(r.Stale.Arrived)
	}
	f = history.Filter{From: max(f.From, period.From), To: min(f.To, period.To), Keys: f.Keys, Measured: f.Measured, Columns: history.AllColumns}
	if f.From >= f.To {
		return nil, nil
	}
	snapshot, err := o.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	r, losses := s.newReader(s.Catalog.Current()), map[string]history.Loss{}
	visit := func(b *history.Batch) error {
		for i := range b.Len {
			row := b.Row(i)
			if err := r.findSender(ctx, &row); err != nil {
				return err
			}
			lacks := func(field string) bool { return reads(field) && r.lacks(&row, field) }
			if r.from.t == nil || row.ImportedAsReading() || !slices.ContainsFunc(r.from.t.FieldNames(), lacks) {
				continue
			}
			id := r.from.ref.Device
			if len(losses) >= maxNamed {
				id = ""
			}
			losses[id] = history.Loss{
				Device: id, Arrived: losses[id].Arrived.Join(history.Period{From: row.Time, To: row.Time + 1}), Measured: losses[id].Measured.Join(measured.Times(&row)),
				Reason: history.LossReason("older readings lack a field that the query reads; run 'gemello type reread " + r.from.t.Name + "'"),
			}
		}
		return o.Pace(ctx)
	}
	for _, part := range snapshot.Parts {
		err := part.Scan(ctx, visit)
		if _, damaged := errors.AsType[*history.FileError](err); err != nil && !damaged { // the repair reports damaged files
			return nil, err
		}
	}
	return slices.Collect(maps.Values(losses)), nil
}

// lacks reports whether the sender's type would now give a row a field that its stored readings do not have.
func (r *reader) lacks(row *history.Row, field string) bool {
	hasField := func(values map[string]any) bool {
		return slices.ContainsFunc(slices.Collect(maps.Keys(values)), func(name string) bool { return strings.EqualFold(name, field) })
	}
	if slices.ContainsFunc(valuesOf(r.stored(row)), hasField) {
		return false
	}
	r.read(row)
	return slices.ContainsFunc(valuesOf(r.readings), hasField)
}
