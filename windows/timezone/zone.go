package timezone

import (
	"time"

	"github.com/gemello/gemello/windows"
)

// Zone is a time zone. A local time is represented as the UTC time with the same date and clock
// reading.
type Zone struct{ location *time.Location }

// Parse returns the zone of a compiled zone file.
func Parse(name string, file []byte) (Zone, error) {
	location, err := time.LoadLocationFromTZData(name, file)
	return Zone{location}, err
}

// offset returns how far the zone's clocks are ahead of UTC at a point in time.
func (z Zone) offset(utc windows.Tick) windows.Tick {
	_, seconds := utc.Time().In(z.location).Zone()
	return windows.Tick(seconds) * windows.Second
}

// Local returns what the zone's clocks show at a point in time.
func (z Zone) Local(utc windows.Tick) windows.Tick { return utc + z.offset(utc) }

// UTC returns the point in time at which the zone's clocks show a local time.
//
// When the clocks change, some local times occur twice and others are skipped. As in SQL Server,
// both kinds use the offset from before the change: a repeated time means its first occurrence,
// and a skipped time is moved forward by the length of the gap. [time.Date] promises neither.
func (z Zone) UTC(local windows.Tick) windows.Tick {
	before, after := z.offset(local-windows.Day), z.offset(local+windows.Day)
	if z.offset(local-before) != before && z.offset(local-after) == after {
		return local - after
	}
	return local - before
}
