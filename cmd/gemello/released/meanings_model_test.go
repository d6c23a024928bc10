package released_test

import (
	"fmt"
	"slices"
	"time"
)

// resultRow has the columns of all pipelines of the hub "meanings".
type resultRow struct {
	T        time.Time // the end of the window, or the time of the sample
	DeviceID string
	Tenant   string
	N        int // how many samples the row counts
	V        any
	State    string // $state, which the model leaves empty
}

// String leaves out the state.
func (r resultRow) String() string {
	return fmt.Sprintf("%s %s%s n=%d v=%v", r.T.UTC().Format("2006-01-02T15:04"), r.DeviceID, r.Tenant, r.N, r.V)
}

func (r resultRow) isMarked() bool { return r.State == "outdated" || r.State == "incomplete" }

// A model computes a pipeline's rows from its samples. It uses none of the hub's code.
type model func([]sample) []resultRow

// A grouping returns a row that has only the keys of a sample's group and the end of its window.
type grouping func(sample) resultRow

// An aggregate computes the value of a group. It also gets all samples of the topic.
type aggregate func(group, all []sample) any

// These zones have one offset at all ends of months from November 2026 to January 2027.
var (
	vancouver = time.FixedZone("", -7*60*60)
	rome      = time.FixedZone("", 1*60*60)
)

func months(zone *time.Location) grouping {
	return func(s sample) resultRow {
		local := s.at.In(zone)
		return resultRow{T: time.Date(local.Year(), local.Month()+1, 1, 0, 0, 0, 0, zone).UTC()}
	}
}

func every(size time.Duration) grouping {
	return func(s sample) resultRow { return resultRow{T: s.at.Truncate(size).Add(size)} }
}

func (g grouping) byDevice() grouping {
	return func(s sample) resultRow {
		row := g(s)
		row.DeviceID = s.deviceID()
		return row
	}
}

// tenantsFile changes the tenant once before the upgrade, and once after it.
const tenantsFile = `meter,tenant,since,until
d0,ann,2026-01-01T00:00:00Z,2026-10-05T00:00:00Z
d0,bob,2026-10-05T00:00:00Z,2026-11-20T00:00:00Z
d0,cyd,2026-11-20T00:00:00Z,2028-01-01T00:00:00Z
`

func (g grouping) byTenant() grouping {
	return func(s sample) resultRow {
		row := g(s)
		switch {
		case s.at.Before(in2026("10-05 00:00")):
			row.Tenant = "ann"
		case s.at.Before(in2026("11-20 00:00")):
			row.Tenant = "bob"
		default:
			row.Tenant = "cyd"
		}
		return row
	}
}

// windowed is the model of a query with GROUP BY.
func windowed(keyOf grouping, value aggregate) model {
	return func(samples []sample) (rows []resultRow) {
		groups := map[resultRow][]sample{}
		for _, s := range samples {
			groups[keyOf(s)] = append(groups[keyOf(s)], s)
		}

		for row, group := range groups {
			row.N, row.V = len(group), value(group, samples)
			rows = append(rows, row)
		}
		return rows
	}
}

// filtered is the model of a query without windows. A sample whose value is nil has no row.
func filtered(value func(sample) any) model {
	return func(samples []sample) (rows []resultRow) {
		for _, s := range samples {
			if v := value(s); v != nil {
				rows = append(rows, resultRow{T: s.at, DeviceID: s.deviceID(), N: 1, V: v})
			}
		}
		return rows
	}
}

// movedForward gives a sample that is out of order the newest time before it, as the policy "adjust" does.
func (m model) movedForward() model {
	return func(samples []sample) []resultRow {
		moved := slices.Clone(samples)
		for i := 1; i < len(moved); i++ {
			if moved[i].at.Before(moved[i-1].at) {
				moved[i].at = moved[i-1].at
			}
		}
		return m(moved)
	}
}

func sum(group, _ []sample) any {
	total := 0
	for _, s := range group {
		total += s.v
	}
	return total
}

func tenfoldSumAfterOctober(group, all []sample) any {
	if group[0].at.Before(in2026("11-01 00:00")) {
		return sum(group, all)
	}
	return 10 * sum(group, all).(int)
}

// increase counts each step in the group of its later reading. All zeros among the samples are glitches,
// and no other reading is below its predecessor.
func increase(group, all []sample) any {
	total, previous := 0, map[int]int{}
	for _, s := range all {
		if s.v == 0 {
			continue
		}

		before, known := previous[s.device]
		if known && slices.Contains(group, s) {
			total += s.v - before
		}
		previous[s.device] = s.v
	}
	return total
}

func descending(group []sample) []sample {
	return slices.SortedFunc(slices.Values(group), func(a, b sample) int { return b.v - a.v })
}

func topOne(group, _ []sample) any { return descending(group)[0].s }

func topThree(group, _ []sample) any {
	var list []map[string]any
	for i, s := range descending(group)[:min(3, len(group))] {
		list = append(list, map[string]any{"rank": i + 1, "value": s.s})
	}
	return list
}
