package reread

import (
	"context"
	"reflect"
	"slices"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// findOrphans returns the messages of deleted devices whose fields the job's type would now read in another way.
// It looks at some devices, whose messages are from before readings named their type. The hub does not know which
// type those had, so they keep their readings until the owner names the device, and queries warn.
func (a *attempt) findOrphans(ctx context.Context, unnamed []string) (found stale, err error) {
	known := a.records.Get()[a.name].Orphans
	if a.Devices != nil && !a.DryRun {
		known.Devices = slices.Clone(known.Devices)
		known.remove(windows.Since(windows.TickOfMillis(a.Left.From)), a.Devices)
		return known, nil
	}

	if a.DryRun || (a.Counts[Changed]+a.Counts[KeptEarlier] == 0 && a.suspected.IsZero() && known.Arrived.IsZero()) {
		return known, nil
	}
	if len(unnamed) == 0 {
		return found, nil
	}

	t := a.types.Named(a.name)
	deleted := &sender{t: t, values: make([]windows.Value, len(t.Compiled.TwinPaths))}
	f := history.Filter{To: t.Updated.Add(settleTime).UnixMilli(), Keys: unnamed, Columns: history.AllColumns}
	err = a.withSnapshot(ctx, f, func(snapshot *history.Snapshot, o past.Options) error {
		return eachRow(ctx, snapshot, o, func(row *history.Row) error {
			row.Readings = device.Readings(row.Readings).Original()
			if len(row.Readings) == 0 || row.ImportedAsReading() || device.Readings(row.Readings).Type() != "" {
				return nil
			}
			if err := a.findSender(ctx, row); err != nil {
				return err
			}
			if a.from.generation != "" && snapshot.Imports.Recorded(row) >= a.from.Since {
				return nil
			}
			if a.from.t != t {
				deleted.ref, a.from = a.from.ref, deleted
			}
			if a.fieldsDiffer(row) {
				found.add(windows.WholeMillisecond(row.Time), a.from.ref.Device)
			}
			return nil
		})
	})
	return found, err
}

// fieldsDiffer reports whether the sender's type would give a field of a row another value. NULL does not count,
// because the messages of other types give NULL too.
func (r *reader) fieldsDiffer(row *history.Row) bool {
	r.read(row)
	stored, fresh := valuesOf(row.Readings), valuesOf(r.readings)
	for i := range min(len(stored), len(fresh)) {
		differs := func(field string) bool {
			return fresh[i][field] != nil && !reflect.DeepEqual(fresh[i][field], stored[i][field])
		}
		if slices.ContainsFunc(r.from.t.FieldNames(), differs) {
			return true
		}
	}
	return false
}

// orphanAdvice names the command that rereads the orphans.
func orphanAdvice(name string, orphans stale) []string {
	const shown = 20
	if len(orphans.Devices) == 0 {
		return nil
	}

	command := shellword.Gemello("type", "reread").Operands(name)
	for _, id := range orphans.Devices[:min(len(orphans.Devices), shown)] {
		command = command.With("--device", id)
	}
	return []string{"deleted devices have older readings that name no type; if they had this type, run: " + command.String()}
}
