package amend

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// TimesIn returns the times that a member has in the readings of a correction, with and without corrections. It
// reports false if some of those readings have no time in that member, or cannot be read.
type TimesIn func(member string) (windows.Spans, bool)

// maxDays bounds a [timesByDay].
const maxDays = 1024

var errUnknownTimes = errors.New("a reading has no time in the member, or the times are too scattered")

// timesByDay has one span for each day, so that a reading with a wrong clock does not take all days in between along.
type timesByDay map[windows.Tick]windows.Span

func (all timesByDay) add(at windows.Tick) {
	all[at/windows.Day] = all[at/windows.Day].Join(windows.Instant(at))
}

// timesIn implements [TimesIn] for a change that has a correction.
func (s *Service) timesIn(ctx context.Context, c corrections.Change, member string) (windows.Spans, bool) {
	set, err := s.Store.Known()
	if err != nil {
		return nil, false
	}
	others, err := set.Of(c.Device)
	if err != nil {
		return nil, false
	}
	all := append(slices.Clip(others), *c.Correction) // which an undo has taken from the store

	times := timesByDay{}
	err = s.eachRow(ctx, c.Device, arrivedIn(c.Correction.Arrived), func(row *history.Row) error {
		if !c.Correction.Has(row) {
			return nil
		}

		for _, readings := range versionsOf(row, all) {
			if isTimed := times.addMember(readings, member); !isTimed || len(times) > maxDays {
				return errUnknownTimes
			}
		}
		return nil
	})
	return windows.SpansOf(slices.Collect(maps.Values(times))...), err == nil && len(times) > 0
}

// versionsOf returns the readings of a row as they were sent, as they are, and under each correction by itself. Any of
// those corrections can have given a reading the time at which a pipeline has counted it.
func versionsOf(row *history.Row, all corrections.List) []device.Readings {
	versions := []device.Readings{corrections.Uncorrected(row), row.Readings}
	for i := range all {
		if all[i].Has(row) {
			versions = append(versions, all[i:i+1].Apply(row))
		}
	}
	return versions
}

// addMember adds the time that a member has in each of some readings, and reports whether each has such a time.
func (all timesByDay) addMember(readings device.Readings, member string) bool {
	var members jsontext.MemberReader
	for r := range readings.All() {
		if r.Error != nil { // no pipeline counts it
			continue
		}

		isTimed := false
		err := members.Read(r.JSON, func(name, _, text []byte) {
			if !strings.EqualFold(string(name), member) {
				return
			}

			if at, isTime := windows.ParseTime(string(text)); isTime {
				isTimed = true
				all.add(at)
			}
		})
		if err != nil || !isTimed {
			return false
		}
	}
	return true
}
