package agedsim

import (
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// model returns the rows that messages must cause if no further message comes. The messages of each
// device are in the order of the log.
type model func(messages []message) table

// grouping is the SQL expression by which a query groups the messages.
type grouping string

const (
	byDevice grouping = "deviceId"
	bySite   grouping = "site" // each site has messages in every partition, so it needs a shuffle
	byPlant  grouping = "plant"
	byZone   grouping = "$twin.properties.desired.zone"
)

func (g grouping) of(m message) string {
	switch g {
	case bySite:
		return m.Site
	case byPlant:
		return m.Plant
	case byZone:
		return m.zone
	}
	return m.device
}

func (g grouping) split(messages []message) map[string][]message {
	groups := map[string][]message{}
	for _, m := range messages {
		groups[g.of(m)] = append(groups[g.of(m)], m)
	}
	return groups
}

// sumOf counts and adds up the messages whose time is in (from, to].
func sumOf(messages []message, from, to time.Time) (total values) {
	for _, m := range messages {
		if m.at.After(from) && !m.at.After(to) {
			total.N++
			total.S += m.V
		}
	}
	return total
}

// previousWithTag returns the index of the last message before messages[i] that has the same tag, and
// the time between the two. Without such a message, the time is longer than lookBack.
func previousWithTag(messages []message, i int) (int, time.Duration) {
	for j, m := range slices.Backward(messages[:i]) {
		if m.Tag == messages[i].Tag {
			return j, messages[i].at.Sub(m.at)
		}
	}
	return -1, 2 * lookBack
}

func everyMessage(messages []message) table {
	rows := table{}
	for _, m := range messages {
		rows[idOf(m.ID, m.at)] = values{S: m.V}
	}
	return rows
}

func totals(by grouping, w verify.Window) model {
	return func(messages []message) table {
		readings := make([]verify.Reading, len(messages))
		for i, m := range messages {
			readings[i] = verify.Reading{Group: by.of(m), Time: m.at, Value: m.V}
		}
		rows := table{}
		w.Totals(readings, func(group string, end time.Time, count, sum int64) {
			rows[idOf(group, end)] = values{count, sum}
		})
		return rows
	}
}

// delayed gives a model the messages at the times at which they claim to have been measured.
func delayed(next model) model {
	return func(messages []message) table {
		messages = slices.Clone(messages)
		for i, m := range messages {
			messages[i].at = m.at.Add(-time.Duration(m.Delay) * time.Second)
		}
		return next(messages)
	}
}

// weightOf is the content of the reference table: each site has another weight.
func weightOf(site string) int64 { return int64(site[len(site)-1]) }

// weighted gives a model the messages with their values multiplied by the weights of their sites.
func weighted(next model) model {
	return func(messages []message) table {
		messages = slices.Clone(messages)
		for i, m := range messages {
			messages[i].V *= weightOf(m.Site)
		}
		return next(messages)
	}
}

func sliding(messages []message) table {
	rows := table{}
	for device, own := range byDevice.split(messages) {
		for _, m := range own {
			for _, at := range []time.Time{m.at, m.at.Add(lookBack)} {
				if total := sumOf(own, at.Add(-lookBack), at); total.N > 0 {
					rows[idOf(device, at)] = total
				}
			}
		}
	}
	return rows
}

// held has a row for each window in which a device's meter has a valid reading.
func held(size, hold time.Duration) model {
	return func(messages []message) table {
		rows := table{}
		for device, own := range byDevice.split(messages) {
			for i, m := range own {
				end := m.at.Add(size - 1).Truncate(size)
				total := rows[idOf(device, end)]
				total.N++
				if i > 0 && m.at.Sub(own[i-1].at) <= hold {
					total.S += m.Meter - own[i-1].Meter
				}
				rows[idOf(device, end)] = total
				for start := end; start.Before(m.at.Add(hold)); start = start.Add(size) {
					rows[idOf(device, start.Add(size))] = values{}
				}
			}
		}
		return rows
	}
}

func joined(messages []message) table {
	byTag := map[int][]message{}
	for _, m := range messages {
		byTag[m.Tag] = append(byTag[m.Tag], m)
	}
	rows := table{}
	for _, a := range messages {
		for _, b := range byTag[a.Tag] {
			if gap := b.at.Sub(a.at); gap >= time.Second && gap <= lookBack {
				rows[idOf(a.ID+" and "+b.ID, b.at)] = values{S: a.V + b.V}
			}
		}
	}
	return rows
}

func analytic(messages []message) table {
	rows := table{}
	for _, own := range byDevice.split(messages) {
		for i, m := range own {
			result := values{S: sumOf(own[:i+1], m.at.Add(-lookBack), m.at).S}
			if j, gap := previousWithTag(own, i); gap < lookBack {
				result.N = own[j].V
			}
			rows[idOf(m.ID, m.at)] = result
		}
	}
	return rows
}

func deduplicated(messages []message) table {
	rows := table{}
	for _, own := range byDevice.split(messages) {
		for i, m := range own {
			if _, gap := previousWithTag(own, i); gap > lookBack {
				rows[idOf(m.ID, m.at)] = values{S: m.V}
			}
		}
	}
	return rows
}

// matched has a row for the messages of a device from one use of a tag to the next.
func matched(messages []message) table {
	rows := table{}
	for _, own := range byDevice.split(messages) {
		for i, m := range own {
			if j, gap := previousWithTag(own, i); gap < lookBack {
				rows[idOf(own[j].ID, m.at)] = sumOf(own[j:i+1], time.Time{}, m.at)
			}
		}
	}
	return rows
}

// timers is the model of actorCode.
func timers(by grouping) model {
	return func(messages []message) table {
		rows := table{}
		for _, own := range by.split(messages) {
			for _, m := range own {
				due := m.at.Add(timerDelay)
				rows[idOf(m.ID, due)] = sumOf(own, time.Time{}, due)
			}
		}
		return rows
	}
}

func alarms(messages []message) table {
	rows := table{}
	active := map[string]bool{}
	for _, m := range messages {
		switch {
		case !active[m.device] && m.V > raiseAbove:
			active[m.device] = true
			rows[idOf(m.device+" raised", m.at)] = values{}
		case active[m.device] && m.V < clearBelow:
			active[m.device] = false
			rows[idOf(m.device+" cleared", m.at)] = values{}
		}
	}
	return rows
}
