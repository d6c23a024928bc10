package suggest

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/windows"
)

const (
	// punctual is how far the time of a message that was sent at once may lie from its arrival.
	punctual = 2 * time.Minute
	// maxTimes limits the members that a driver's time reads.
	maxTimes = 3
)

var timeName = regexp.MustCompile(`(?i)^[_@]?(t|ts|time|time_?stamp|date_?time|epoch|(measured|sampled|recorded|observed)_?at|(event|sample|measurement)_?time)(_?(ms|utc))?$`)

// clock is a member whose values are times.
type clock struct {
	leaf
	events map[int]bool // the numbers of the form's events that have the member
	stamps []stamp
}

// stamp is a time in a message.
type stamp struct {
	*message
	at    time.Time
	local bool // the time has no offset, and is taken for UTC
}

// stampOf reads ISO 8601, and Unix seconds or milliseconds of this century.
func stampOf(v windows.Value, m *message) (stamp, bool) {
	if n, ok := numberOf(v); ok {
		if n < 1e11 {
			n *= 1000
		}
		return stamp{m, time.UnixMilli(int64(min(max(n, 0), 1e14))), false}, n >= 946_684_800_000 && n < 4_102_444_800_000
	}
	if v.Kind() != windows.String {
		return stamp{}, false
	}
	text := strings.TrimSpace(v.Str())
	at, ok := windows.ParseTime(text)
	return stamp{m, at.Time(), !windows.HasOffset(text)}, ok && len(text) > len(time.DateOnly)
}

// clocksOf returns the members that hold times, and the number of the form's events.
func clocksOf(f *form) (clocks []*clock, events int) {
	byKey := map[string]*clock{}
	for _, m := range f.messages {
		for _, leaves := range m.events {
			for _, l := range leaves {
				if s, ok := stampOf(l.value, m); ok && l.usable() {
					c := byKey[l.key()]
					if c == nil {
						c = &clock{leaf: l, events: map[int]bool{}}
						byKey[l.key()], clocks = c, append(clocks, c)
					}
					c.events[events], c.stamps = true, append(c.stamps, s)
				}
			}
			events++
		}
	}
	return clocks, events
}

// lead returns how far the member is ahead of UTC. It reports false unless most messages have a time that,
// without this lead, is close to their arrival. Only a local time can have a lead.
func (c *clock) lead() (lead time.Duration, ok bool) {
	newest := map[*message]stamp{}
	for _, s := range c.stamps {
		if s.at.After(newest[s.message].at) {
			newest[s.message] = s
		}
	}
	votes := map[time.Duration]int{}
	for m, s := range newest {
		ahead, offset := s.at.Sub(m.Arrival), time.Duration(0)
		if s.local {
			offset = ahead.Round(15 * time.Minute)
		}
		if (ahead-offset).Abs() <= punctual && offset.Abs() <= 14*time.Hour {
			if votes[offset]++; 2*votes[offset] > len(newest) {
				return offset, true
			}
		}
	}
	return 0, false
}

func (c *clock) isLocal() bool {
	return slices.ContainsFunc(c.stamps, func(s stamp) bool { return s.local })
}

// plausible reports whether a driver would accept most of the member's times.
func (c *clock) plausible(lead time.Duration) bool {
	n := 0
	for _, s := range c.stamps {
		if s.local {
			s.at = s.at.Add(-lead)
		}
		n += btoi(driver.PlausibleTime(windows.TickOf(s.at), windows.TickOf(s.Arrival)))
	}
	return 2*n > len(c.stamps)
}

// findTime sets the time of a form's driver. A member counts if it is named like a time of measurement, or if
// it follows the arrival. Any other time, such as that of the last restart, would misplace all readings.
func (s *suggester) findTime(f *form) {
	clocks, events := clocksOf(f)
	slices.SortStableFunc(clocks, func(a, b *clock) int {
		own := btoi(b.title() == f.ownTime) - btoi(a.title() == f.ownTime)
		return cmp.Or(own, btoi(timeName.MatchString(b.name()))-btoi(timeName.MatchString(a.name())), len(b.events)-len(a.events), len(a.path)-len(b.path))
	})
	var parts, unused []string
	f.times = map[string]bool{}
	covered, hasLocal := map[int]bool{}, false
	for _, c := range clocks {
		lead, follows := c.lead()
		adds := false
		for event := range c.events {
			adds = adds || !covered[event]
		}
		if !adds {
			continue
		}
		if !follows && !timeName.MatchString(c.name()) || !c.plausible(lead) || len(parts) == maxTimes || hasLocal && c.isLocal() {
			unused = append(unused, c.title())
			continue
		}
		for event := range c.events {
			covered[event] = true
		}
		if parts, f.times[c.key()] = append(parts, c.expression()), true; c.isLocal() {
			hasLocal = true
			s.setZone(f, c, lead)
		}
	}
	if len(parts) == 0 {
		if len(unused) > 0 {
			s.Note("these members look like times, but do not follow the arrival; if one is the time of measurement, add 'time' and perhaps 'zone' to its driver", unused...)
		}
		return
	}
	if len(covered) < events {
		parts = append(parts, "IoTHub.CreationTimeUtc", "EventEnqueuedUtcTime")
	}
	if f.driver.Time = parts[0]; len(parts) > 1 {
		f.driver.Time = "COALESCE(" + strings.Join(parts, ", ") + ")"
	}
}

func (s *suggester) setZone(f *form, c *clock, lead time.Duration) {
	zone := "UTC"
	if lead != 0 {
		zone = time.Time{}.In(time.FixedZone("", int(lead.Seconds()))).Format("-07:00")
		f.driver.Zone = zone
	}
	s.Note(fmt.Sprintf("times without an offset are read as %s; set 'zone' to the devices' zone, such as Europe/Rome, so that daylight saving time is right", zone), c.title())
}
