package amend

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
)

const (
	// firstLookback is how far before a correction the search for the previous values begins. It grows from there.
	firstLookback = 24 * time.Hour
	// nearArrival covers the rule that a reading from just before its arrival keeps the time of the value it replaces.
	nearArrival = 2000 // milliseconds
)

// correctLatest gives the senders of a correction's readings the latest values that the history now has. It does
// not matter whether the correction was made or undone.
func (s *Service) correctLatest(ctx context.Context, deviceID string, c *corrections.Correction) error {
	touched := map[string]latest.Values{} // by module

	var merger latest.Merger
	err := s.eachRow(ctx, deviceID, arrivedIn(c.Arrived), func(row *history.Row) error {
		if isImported := row.Partition < 0; isImported || !c.Has(row) {
			return nil
		}

		values := touched[string(row.Module)]
		values = mergeRow(&merger, values, row, corrections.List{*c}.Apply(row))
		touched[string(row.Module)] = mergeRow(&merger, values, row, device.Readings(row.Readings).Original())
		return nil
	})

	for _, module := range slices.Sorted(maps.Keys(touched)) {
		if err == nil {
			err = s.correctSender(ctx, device.Ref{Device: deviceID, Module: module}, touched[module], c.Extent)
		}
		err = unlessGone(err)
	}
	return err
}

// unlessGone returns nil for the error of a sender that has been deleted, and so has no latest values.
func unlessGone(err error) error {
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return nil
	}
	return err
}

// mergeRow merges some readings of a row as the device's partition would have.
func mergeRow(m *latest.Merger, values latest.Values, row *history.Row, readings device.Readings) latest.Values {
	if merged, changed := m.MergeReadings(values, 1, pastsql.AsLatest(row, readings), row.Time); changed {
		return append(values[:0], merged...)
	}
	return values
}

// correctSender corrects those latest values of a sender that the chosen readings have, or should have, set.
func (s *Service) correctSender(ctx context.Context, ref device.Ref, touched latest.Values, chosen corrections.Extent) error {
	doc, err := s.Fleet.Twin(ctx, ref)
	if err != nil {
		return err
	}

	held, err := s.Fleet.Latest(ctx, ref)
	if err != nil || !held.Enabled {
		return err
	}

	times := chosen.Arrived.Span().Join(chosen.Measured.Span())
	fix := latest.Correction{Generation: doc.Identity.GenerationID, Oldest: chosen.Arrived.From, Wrong: slices.Clone(touched)}

	var merger latest.Merger
	var wanted [][]string
	for _, f := range touched.Fields() {
		now, isHeld := fieldOf(held.Values, f.Names)
		if isHeld && now.Time.UnixMilli() >= times.ToMillis()+nearArrival { // a newer reading has replaced the value
			continue
		}
		wanted = append(wanted, f.Names)

		if isHeld && now.Time.UnixMilli() >= times.FromMillis() {
			if merged, changed := merger.MergeReadings(fix.Wrong, 1, readingOf(now), now.Time.UnixMilli()); changed {
				fix.Wrong = slices.Clone(merged)
			}
		}
	}

	created := doc.Identity.Created().UnixMilli()
	if len(wanted) == 0 || chosen.Arrived.To <= created { // the readings may be those of an earlier device
		return nil
	}

	fix.Right, err = s.newestValues(ctx, ref, wanted, created, times.FromMillis())
	if err != nil {
		return err
	}
	return s.Fleet.CorrectLatest(ctx, ref, &fix)
}

// newestValues merges the readings of a sender since some time before a correction. It goes back until each wanted
// field has a value, or it has reached the sender's creation.
func (s *Service) newestValues(ctx context.Context, ref device.Ref, wanted [][]string, created, corrected int64) (latest.Values, error) {
	var merger latest.Merger

	for lookback := firstLookback.Milliseconds(); ; lookback *= 16 {
		from := max(corrected-lookback, created)
		values := latest.Values(nil).In(1)

		err := s.eachRow(ctx, ref.Device, history.Filter{From: from, To: math.MaxInt64}, func(row *history.Row) error {
			if row.Partition >= 0 && string(row.Module) == ref.Module {
				values = mergeRow(&merger, values, row, row.Readings)
			}
			return nil
		})

		// A late upload may have had an older reading than a message that has arrived before the range.
		isMissing := func(names []string) bool {
			f, found := fieldOf(values, names)
			return !found || f.Time.UnixMilli() < from
		}
		if err != nil || from == created || !slices.ContainsFunc(wanted, isMissing) {
			return values, err
		}
	}
}

func fieldOf(values latest.Values, names []string) (latest.Field, bool) {
	for _, f := range values.Fields() {
		if slices.EqualFunc(f.Names, names, strings.EqualFold) {
			return f, true
		}
	}
	return latest.Field{}, false
}

// readingOf returns a reading that has only one latest value.
func readingOf(f latest.Field) device.Readings {
	var object []byte
	for _, name := range f.Names {
		object = append(jsontext.AppendQuoted(append(object, '{'), name), ':')
	}

	object = append(append(object, f.Value...), strings.Repeat("}", len(f.Names))...)
	return device.Readings(nil).Append(0, object)
}
