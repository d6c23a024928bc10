package measured

import (
	"bytes"
	"cmp"
	"iter"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

// The properties with a message's creation time, as in [sql.Envelope.Created].
const systemProperty, applicationProperty = "$.ctime", "iothub-creation-time-utc"

// Message returns the time of a message apart from its readings: its creation time if that is plausible,
// and otherwise its arrival.
func Message(row *history.Row) int64 {
	if t, ok := created(row, false); ok {
		return t.Millis()
	}
	return row.Time
}

// Lag returns how much later than its arrival a row that is one event was measured, as the column $time has
// it. In a topic, only a header of the application's name counts. Lag returns false if the row's arrival is
// not a datetime, or if a topic's row has readings.
func Lag(row *history.Row, topic bool) (windows.Tick, bool) {
	if row.Time < windows.MinTick.Millis() || row.Time > windows.MaxTick.Millis() || topic && len(row.Readings) > 0 {
		return 0, false
	}
	if r, ok := device.Readings(row.Readings).Single(); ok {
		return windows.TickOfMillis(cmp.Or(r.Time, row.Time) - row.Time), true
	}
	if t, ok := created(row, topic); ok {
		return t - windows.TickOfMillis(row.Time), true
	}
	return 0, true
}

// created returns the creation time of a row, if the row has a plausible one.
func created(row *history.Row, topic bool) (windows.Tick, bool) {
	if !bytes.Contains(row.Properties, []byte(systemProperty)) && !bytes.Contains(row.Properties, []byte(applicationProperty)) {
		return 0, false
	}
	var text string
	if !topic {
		text = property(row, systemProperty)
	}
	if text == "" {
		text = property(row, applicationProperty)
	}
	t, ok := windows.ParseTime(text)
	return t, ok && sql.PlausibleTime(t, windows.TickOfMillis(row.Time))
}

func property(row *history.Row, wanted string) string {
	for name, value := range history.EachProperty(row.Properties) {
		if name == wanted {
			return value
		}
	}
	return ""
}

// Readings yields the readings of a row, with their times filled in. An error has the time of the message.
func Readings(row *history.Row) iter.Seq[device.Reading] {
	return func(yield func(device.Reading) bool) {
		var message int64 // 0 until an error needs it
		for r := range device.Readings(row.Readings).All() {
			if r.Error != nil {
				if message == 0 {
					message = Message(row)
				}
				r.Time = message
			}
			if r.Time = cmp.Or(r.Time, row.Time); !yield(r) {
				return
			}
		}
	}
}

// Bounds returns the least and the greatest time that any query can find in a row. For a batch, that
// includes the time of the message, which a query in a format other than JSON sees.
//
// It also includes the times of voided readings, which come back at once if the owner undoes the correction.
func Bounds(row *history.Row) (least, greatest int64) {
	if readings := device.Readings(row.Readings); readings.IsCorrected() {
		original := *row
		original.Readings = readings.Original()
		row = &original
	}

	if r, ok := device.Readings(row.Readings).Single(); ok {
		at := cmp.Or(r.Time, row.Time)
		return at, at
	}
	least = Message(row)
	greatest = least
	for r := range Readings(row) {
		least, greatest = min(least, r.Time), max(greatest, r.Time)
	}
	return least, greatest
}

// Times returns the period that has a row's arrival and all of its times of measurement.
func Times(row *history.Row) windows.Span {
	least, greatest := Bounds(row)
	return windows.BetweenMillis(min(least, row.Time), max(greatest, row.Time))
}
