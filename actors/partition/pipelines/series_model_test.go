package pipelines_test

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// This file is a brute-force model of DEDUPLICATE BY, the time policies, calendar windows and HOLD. The
// model follows the manual and imports nothing from the engine. It keeps every message, and computes each
// window from all of them. All times and durations are in milliseconds.

const (
	second int64 = 1000
	minute       = 60 * second
	hour         = 60 * minute
	day          = 24 * hour
)

// object is a payload or a row, as encoding/json decodes it.
type object = map[string]any

type message struct {
	partition      int
	arrival, event int64
	fields         object
}

func timeText(ms int64) string {
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.0000000Z")
}

// deduplicated returns the messages that DEDUPLICATE BY keeps.
func deduplicated(messages []message, by []string, within int64) (kept []message) {
	for i, m := range messages {
		repeats := func(earlier message) bool {
			differs := func(name string) bool { return m.fields[name] == nil || m.fields[name] != earlier.fields[name] }
			return m.arrival-earlier.arrival <= within && !slices.ContainsFunc(by, differs)
		}
		if by == nil || !slices.ContainsFunc(messages[:i], repeats) {
			kept = append(kept, m)
		}
	}
	return kept
}

type policies struct {
	late, outOfOrder, early int64
	drop                    bool // instead of adjust and clamp
	perDevice               bool // TIMESTAMP BY … OVER deviceId
}

// admitted returns the messages that the policies let through, with their final event times.
func (p policies) admitted(messages []message) (kept []message) {
	for _, m := range messages {
		watermark := m.arrival - p.late
		for _, earlier := range kept {
			switch {
			case p.perDevice && earlier.fields["deviceId"] == m.fields["deviceId"]:
				watermark = max(watermark, earlier.event-p.outOfOrder)
			case !p.perDevice && earlier.partition == m.partition && earlier.event <= earlier.arrival+second:
				watermark = max(watermark, min(earlier.event, earlier.arrival)-p.outOfOrder)
			}
		}
		if allowed := max(min(m.event, m.arrival+p.early), watermark); allowed == m.event || !p.drop {
			m.event = allowed
			kept = append(kept, m)
		}
	}
	return kept
}

// window is a tumbling or hopping window of a query.
type window struct {
	text              string
	zone              string
	size, hop, offset int64 // on the zone's clocks
	months            int   // replaces size and hop
}

// span is a single window.
type span struct {
	start, end    int64
	includesStart bool
}

func (s span) contains(t int64) bool {
	if s.includesStart {
		return s.start <= t && t < s.end
	}
	return s.start < t && t <= s.end
}

// spans returns all windows between two times, and a few more.
func (w window) spans(from, to int64, includesStart bool) (all []span) {
	zone, err := time.LoadLocation(w.zone)
	if err != nil {
		panic(err)
	}
	ahead := func(t int64) int64 {
		_, seconds := time.UnixMilli(t).In(zone).Zone()
		return int64(seconds) * second
	}
	// instant finds when the clocks first show a time. A time that they skip moves forward with them.
	instant := func(clock int64) int64 {
		clock += w.offset
		for t := clock - 12*hour; t <= clock+12*hour; t += 30 * minute {
			if t+ahead(t) == clock {
				return t
			}
		}
		return clock - ahead(clock-day)
	}
	if w.months > 0 {
		for first := time.Date(time.UnixMilli(from).Year()-1, 1, 1, 0, 0, 0, 0, time.UTC); first.UnixMilli() < to+day; first = first.AddDate(0, w.months, 0) {
			all = append(all, span{instant(first.UnixMilli()), instant(first.AddDate(0, w.months, 0).UnixMilli()), includesStart})
		}
		return all
	}
	end := from - (from-time.Time{}.UnixMilli())%w.hop // the year 1 begins on a Monday
	if includesStart {                                 // the starts are multiples of the hop, instead of the ends
		end += w.size
	}
	for instant(end) >= from {
		end -= w.hop
	}
	for ; instant(end-w.size) <= to; end += w.hop {
		all = append(all, span{instant(end - w.size), instant(end), includesStart})
	}
	return all
}

// point is a reading of one field.
type point struct {
	at    int64
	value float64
}

// seriesOf returns the values of a field that are numbers, or numbers in strings.
func seriesOf(group []message, field string) (series []point) {
	for _, m := range group {
		if v, err := strconv.ParseFloat(fmt.Sprint(m.fields[field]), 64); err == nil {
			series = append(series, point{m.event, v})
		}
	}
	return series
}

// validFor returns how long the i-th reading is valid within a window.
func validFor(series []point, i int, s span, hold int64) int64 {
	until := series[i].at + hold
	if i+1 < len(series) {
		until = min(until, series[i+1].at)
	}
	return max(min(until, s.end)-max(series[i].at, s.start), 0)
}

// lastValue returns the newest reading that is in a window or is valid in it, or nil.
func lastValue(series []point, s span, hold int64) (last any) {
	for i, p := range series {
		if s.contains(p.at) || validFor(series, i, s, hold) > 0 {
			last = p.value
		}
	}
	return last
}

// overTime returns TIME_AVG(x) and TIME_WHEN(x > 5).
func overTime(series []point, s span, hold int64) (mean any, seconds float64) {
	var area, covered float64
	for i, p := range series {
		valid := float64(validFor(series, i, s, hold)) / float64(second)
		if area, covered = area+p.value*valid, covered+valid; p.value > 5 {
			seconds += valid
		}
	}
	if covered == 0 {
		return nil, 0
	}
	return area / covered, seconds
}

// sum adds two numbers, and ignores nil as SUM does.
func sum(a, b any) any {
	if a == nil || b == nil {
		return cmp.Or(a, b)
	}
	return a.(float64) + b.(float64)
}

// The columns that windowRows computes.
const (
	plainColumns = "System.WindowStart() AS starts, System.Timestamp() AS at, COUNT(*) AS n, SUM(id) AS ids, LASTVALUE(level) AS level"
	heldColumns  = "INCREASE(energy) AS rise, TIME_AVG(power) AS mean, TIME_WHEN(power > 5) AS secondsOn"
)

// windowRows groups the messages by a field, which becomes the column k. A hold of 0 means no HOLD.
func windowRows(messages []message, key string, spans []span, hold int64) (rows []object) {
	groups := map[any][]message{}
	for _, m := range messages {
		groups[m.fields[key]] = append(groups[m.fields[key]], m)
	}
	for k, group := range groups {
		slices.SortStableFunc(group, func(a, b message) int { return cmp.Or(cmp.Compare(a.event, b.event), a.partition-b.partition) })
		ids, level, energy, power := seriesOf(group, "id"), seriesOf(group, "level"), seriesOf(group, "energy"), seriesOf(group, "power")
		for _, s := range spans {
			if lastValue(ids, s, hold) == nil {
				continue
			}
			row := object{"k": k, "starts": timeText(s.start), "at": timeText(s.end), "n": 0.0, "ids": nil, "level": lastValue(level, s, hold)}
			for _, id := range ids {
				if s.contains(id.at) {
					row["n"], row["ids"] = sum(row["n"], 1.0), sum(row["ids"], id.value)
				}
			}
			if hold > 0 {
				row["rise"] = increase(energy, s, hold)
				row["mean"], row["secondsOn"] = overTime(power, s, hold)
			}
			rows = append(rows, row)
		}
	}
	return rows
}

// totals adds up a column over the rows of each window.
func totals(rows []object, column string) (all []object) {
	byEnd := map[any]object{}
	for _, row := range rows {
		total := byEnd[row["at"]]
		if total == nil {
			total = object{"at": row["at"]}
			byEnd[row["at"]], all = total, append(all, total)
		}
		total["n"], total["total"] = sum(total["n"], 1.0), sum(total["total"], row[column])
	}
	return all
}
