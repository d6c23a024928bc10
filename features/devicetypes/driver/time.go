package driver

import (
	"math"
	"strings"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// timeField names the driver's time in a problem.
const timeField = "$time"

// firstMillis separates Unix seconds from milliseconds. As seconds it lies in the year 5138, and as
// milliseconds in 1973, so no plausible time is ambiguous.
const firstMillis = 1e11

// Clock returns the newest time that the device has written in the last message, even if that is a bad
// time. It reports false if the message has no readable time.
func (r *Reader) Clock() (windows.Tick, bool) { return r.clock, r.clock != 0 }

// time returns the time of the current event in Unix milliseconds, or 0 for the arrival. It also reports
// whether that time replaces a bad time. A status message and a present value need no time.
func (r *Reader) time(c *compiled, s *sql.Scanner, needsTime bool) (_ int64, bad bool) {
	v, _ := r.value(c, s, len(r.t.Fields), timeField)
	if v.IsNull() {
		if c.hasTime && needsTime && !r.message.Imported { // an import has its own time
			r.note(BadTime, timeField, func() string { return "the time is missing" })
		}
		sent, ok := r.sent()
		if !ok {
			return 0, false
		}
		v = windows.DatetimeOf(sent)
	}
	t, ok := timeOf(v, c.zone, r.message.Arrival)
	if ok {
		r.clock = max(r.clock, t, windows.Millisecond)
	}
	tooOld := c.maxAge > 0 && !r.message.Imported && t < r.message.Arrival-c.maxAge
	if ok && !tooOld && PlausibleTime(t, r.message.Arrival) {
		return t.Millis(), false
	}
	example := v // so that only a problem moves a value to the heap
	r.note(BadTime, timeField, func() string { return jsonText(&example) })
	return 0, true
}

// sent returns the time of the current uplink, or the creation time of the current message.
func (r *Reader) sent() (windows.Tick, bool) {
	if r.uplink != nil && r.uplink.Time != 0 {
		return r.uplink.Time, true
	}
	if r.message.Bag == "" {
		return 0, false
	}
	return r.envelope.Created()
}

// PlausibleTime is [sql.PlausibleTime] without the year 2000, in which clock chips restart after a power cut.
func PlausibleTime(t, arrival windows.Tick) bool {
	const year2001 = 978_307_200_000 * windows.Millisecond
	return t >= year2001 && sql.PlausibleTime(t, arrival)
}

// timeOf reads ISO 8601, or Unix seconds or milliseconds. A datetime that an expression has computed is
// already in UTC.
func timeOf(v windows.Value, zone *timezone.Zone, arrival windows.Tick) (windows.Tick, bool) {
	if v.Kind() == windows.Datetime {
		return v.Datetime(), true
	}
	if v.Kind() == windows.String {
		text := strings.TrimSpace(v.Str())
		if t, ok := windows.ParseTime(text); ok && zone != nil && !windows.HasOffset(text) {
			return fromLocal(t, zone, arrival), true
		} else if ok {
			return t, true
		}
	}
	_, n, ok := numberOf(v)
	if n < firstMillis {
		n *= 1000
	}
	return windows.Tick(math.Round(n)) * windows.Millisecond, ok && n > 0 && n < 1000*firstMillis
}

// fromLocal converts a local time. When the clocks go back, an hour occurs twice. A device that sends in
// the second hour most likely means that hour, so the later time wins unless it is still ahead.
func fromLocal(local windows.Tick, zone *timezone.Zone, arrival windows.Tick) windows.Tick {
	first := zone.UTC(local)
	later := first + windows.Day
	second := local - (zone.Local(later) - later)
	if second > first && zone.Local(second) == local && sql.PlausibleTime(second, arrival) {
		return second
	}
	return first
}
