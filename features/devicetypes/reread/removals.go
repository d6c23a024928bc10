package reread

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

const (
	// maxFields bounds the fields that a job or a survey tells apart. Untyped messages can have any members.
	maxFields = 64
	// anyField stands for the fields beyond maxFields. Every query that reads a field reads this one too.
	anyField = ""
)

// removals collects the values that the readings of one piece lose.
type removals map[removed]windows.Span

type removed struct{ field, device string }

// noteRemovals counts the values that a row loses if the fresh readings replace the stored ones.
func (a *attempt) noteRemovals(row *history.Row, fresh device.Readings) {
	left := countValues(fresh)
	for field, had := range countValues(a.stored(row)) {
		lost := had - left[field]
		if lost <= 0 {
			continue
		}

		if _, known := a.Lost[field]; !known && len(a.Lost) >= maxFields {
			field = anyField
		}
		if a.Lost == nil {
			a.Lost = map[string]int64{}
		}
		a.Lost[field] += lost

		key := removed{field, a.from.ref.Device}
		if _, known := a.removals[key]; !known && len(a.removals) >= maxNamed {
			key.device = ""
		}
		a.removals[key] = a.removals[key].Join(timesOf(row))
	}
}

// countValues returns how many of some readings have a value in each field. Queries ignore the case of names.
func countValues(all device.Readings) map[string]int64 {
	counts := map[string]int64{}
	for _, values := range valuesOf(all) {
		for name, value := range values {
			if value != nil && name != timeField {
				counts[strings.ToLower(name)]++
			}
		}
	}
	return counts
}

// announceRemovals makes the rows outdated that have counted the values which the piece removes.
func (a *attempt) announceRemovals(ctx context.Context) error {
	if a.DryRun || len(a.removals) == 0 {
		return nil
	}

	var list []pastsql.Removal
	for key, times := range a.removals {
		list = append(list, pastsql.Removal{Field: key.field, Device: key.device, Times: times})
	}
	return a.Rewriter.NoteRemovals(ctx, list)
}

// lostLines says how many values each field has lost, or would lose.
func (s *Status) lostLines() (lines []string) {
	verb := "loses"
	if s.DryRun {
		verb = "would lose"
	}

	for _, field := range slices.Sorted(maps.Keys(s.Lost)) {
		subject := fmt.Sprintf("the field %.100s", field)
		if field == anyField {
			subject = "the rest of the fields"
		}
		lines = append(lines, fmt.Sprintf("%s %s %s", subject, verb, plural.Count(s.Lost[field], "value")))
	}
	return lines
}

// timesOf returns a period that has the arrival of a row, and each of its times of measurement.
func timesOf(row *history.Row) windows.Span {
	times := windows.WholeMillisecond(row.Time)
	for r := range device.Readings(row.Readings).All() {
		times = times.Join(windows.WholeMillisecond(cmp.Or(r.Time, row.Time)))
	}

	for _, value := range history.EachProperty(row.Properties) {
		created, ok := windows.ParseTime(value)
		if ok && sql.PlausibleTime(created, windows.TickOfMillis(row.Time)) {
			times = times.Join(windows.Instant(created))
		}
	}
	return times
}
