package agedsim

import (
	"math/rand/v2"
	"slices"
	"time"
)

const (
	day = 24 * time.Hour
	// backlogDays is over how many past days the devices spread their old readings.
	backlogDays = 3
)

// reading is the value of a device's energy counter at some time.
type reading struct {
	Time   time.Time `json:"time"`
	Energy int64     `json:"energy"`
}

// readingAt returns a reading whose energy rises with its time, so that readings fit together in any order.
func readingAt(t time.Time) reading {
	return reading{Time: t.UTC().Truncate(time.Millisecond), Energy: t.UnixMilli() / 7}
}

// oldReading returns a reading from a day that has long ended. Some readings lie exactly on a full hour.
func oldReading(random *rand.Rand) reading {
	const step = 10 * time.Minute
	steps := time.Duration(random.Int64N(int64(backlogDays * day / step)))
	return readingAt(time.Now().Truncate(day).Add(-2*day - steps*step))
}

// recentReading returns a reading that is punctual, or that belongs to a window which has just closed or is
// still open.
func recentReading(random *rand.Rand) reading {
	if random.IntN(3) > 0 {
		return readingAt(time.Now())
	}
	return readingAt(time.Now().Add(-time.Duration(random.Int64N(int64(maxDelay)))))
}

// meterChain is a chain of pipelines with repair. The first pipeline computes each device's energy in short
// windows, the second adds those up to long windows, and the third adds up the devices of each plant.
type meterChain struct {
	name              string // also the member of a message that has the reading
	timestamp         string // the expression after TIMESTAMP BY
	short, long, hold time.Duration
	readingOf         func(message) reading
}

// meterChains returns a chain of hours and days, whose readings are all late, and a chain of seconds, in
// which repairs meet live rows.
func meterChains() []meterChain {
	return []meterChain{
		{name: "old", timestamp: "$time", short: time.Hour, long: day, hold: 3 * time.Hour, readingOf: func(m message) reading { return m.Old }},
		{name: "recent", timestamp: "recent.time", short: hop, long: 4 * hop, hold: 2 * hop, readingOf: func(m message) reading { return m.Recent }},
	}
}

// punctual returns the messages as if each had been sent at the time of its reading.
func (c meterChain) punctual(messages []message) (sorted []message) {
	for _, m := range messages {
		if r := c.readingOf(m); !r.Time.IsZero() {
			m.at, m.Meter = r.Time, r.Energy
			sorted = append(sorted, m)
		}
	}
	slices.SortStableFunc(sorted, func(a, b message) int { return a.at.Compare(b.at) })
	return sorted
}

func (c meterChain) shortTotals(messages []message) table {
	return held(c.short, c.hold)(c.punctual(messages))
}

// longTotals adds up the short windows of the devices that have the same group.
func (c meterChain) longTotals(by grouping) model {
	return func(messages []message) table {
		rows := table{}
		for group, own := range by.split(messages) {
			for id, part := range c.shortTotals(own) {
				long := idOf(group, time.UnixMilli(id.at).Add(c.long-1).Truncate(c.long))
				rows[long] = values{N: rows[long].N + part.N, S: rows[long].S + part.S}
			}
		}
		return rows
	}
}

// gaps has the short windows without a reading. A late reading withdraws such a row.
func (c meterChain) gaps(messages []message) table {
	rows := table{}
	for id, total := range c.shortTotals(messages) {
		if total.N == 0 {
			rows[id] = total
		}
	}
	return rows
}
