package pastquery

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
)

// model writes random queries, and computes their rows by brute force.
type model struct {
	stored      []event // also those outside the range
	first, last int64   // the edges of the range

	*rand.Rand
	devices         int
	events, replies []event // within the range
}

// query is a text with the rows that it must return.
type query struct {
	text    string
	rows    [][]any
	ordered bool // the manual defines the order of the rows
}

func pick[T any](m *model, choices ...T) T { return choices[m.IntN(len(choices))] }

// The values of SQL's logic, in an order that makes AND the minimum and OR the maximum.
const no, unknown, yes = 0, 1, 2

func truth(b bool) int {
	if b {
		return yes
	}
	return no
}

func (m *model) condition(depth int) (string, func(event) int) {
	kind := m.IntN(5 + 3*min(depth, 1))
	id, other := fmt.Sprint("d", m.IntN(m.devices+1)), fmt.Sprint("d", m.IntN(m.devices))
	switch kind {
	case 0:
		return fmt.Sprintf("deviceId = '%s'", id), func(e event) int { return truth(e.device == id) }
	case 1:
		return fmt.Sprintf("deviceId IN ('%s', '%s')", id, other), func(e event) int { return truth(e.device == id || e.device == other) }
	case 2:
		field := pick(m, "t", "site", "gps.lat")
		return field + " IS NULL", func(e event) int { return truth(e.values[field] == nil) }
	case 3, 4:
		field, limit := pick(m, "t", "n", "gps.lat"), float64(m.IntN(12))
		return fmt.Sprintf("%s > %g", field, limit), func(e event) int {
			if v, ok := e.values[field].(float64); ok {
				return truth(v > limit)
			}
			return unknown
		}
	}
	left, a := m.condition(depth - 1)
	right, b := m.condition(depth - 1)
	switch kind {
	case 5:
		return "NOT (" + left + ")", func(e event) int { return yes - a(e) }
	case 6:
		return "(" + left + " AND " + right + ")", func(e event) int { return min(a(e), b(e)) }
	}
	return "(" + left + " OR " + right + ")", func(e event) int { return max(a(e), b(e)) }
}

// timed is an event with the time by which a query orders it.
type timed struct {
	event
	time int64
}

// inTime returns an optional TIMESTAMP BY, and the events in the order of that time.
func (m *model) inTime(events []event) (clause string, all []timed) {
	clause = pick(m, "", " TIMESTAMP BY at")
	return clause, timedBy(clause, events)
}

func timedBy(clause string, events []event) (all []timed) {
	for _, e := range events {
		if clause == "" {
			all = append(all, timed{e, e.arrival})
		} else {
			all = append(all, timed{e, e.at})
		}
	}
	slices.SortStableFunc(all, func(a, b timed) int { return cmp.Compare(a.time, b.time) })
	return all
}

// from returns the FROM and WHERE of a query, and the events that pass.
func (m *model) from() (string, []timed) {
	clause, events := m.inTime(m.events)
	if m.IntN(3) == 0 {
		return " FROM devices" + clause, events
	}
	text, test := m.condition(2)
	return " FROM devices" + clause + " WHERE " + text, slices.DeleteFunc(events, func(e timed) bool { return test(e.event) != yes })
}

// aggregates returns a select list that begins with COUNT(*) AS c0, and the function that computes it.
func (m *model) aggregates() (string, func([]timed) []any) {
	text := "COUNT(*) AS c0"
	var functions, fields []string
	for i := range 1 + m.IntN(3) {
		functions, fields = append(functions, pick(m, "COUNT(", "COUNT(DISTINCT ", "SUM(", "AVG(", "MIN(", "MAX(")), append(fields, pick(m, "t", "n", "gps.lat"))
		text += fmt.Sprintf(", %s%s) AS c%d", functions[i], fields[i], i+1)
	}
	return text, func(events []timed) []any {
		row := []any{float64(len(events))}
		for i, function := range functions {
			var values []float64
			for _, e := range events {
				if v, ok := e.values[fields[i]].(float64); ok {
					values = append(values, v)
				}
			}
			row = append(row, aggregate(function, values))
		}
		return row
	}
}

func aggregate(function string, values []float64) any {
	sum := 0.0
	for _, v := range values {
		sum += v
	}
	switch slices.Sort(values); {
	case function == "COUNT(":
		return float64(len(values))
	case function == "COUNT(DISTINCT ":
		return float64(len(slices.Compact(values)))
	case len(values) == 0:
		return nil
	}
	return map[string]any{"SUM(": sum, "AVG(": sum / float64(len(values)), "MIN(": values[0], "MAX(": values[len(values)-1]}[function]
}

// compare puts NULL first.
func compare(a, b any) int {
	if a == nil || b == nil {
		return truth(a != nil) - truth(b != nil)
	}
	if text, ok := a.(string); ok {
		return strings.Compare(text, b.(string))
	}
	return cmp.Compare(a.(float64), b.(float64))
}

// eachGroup visits the groups in the order of their keys.
func eachGroup(events []timed, field string, visit func(key any, members []timed)) {
	groups := map[any][]timed{}
	for _, e := range events {
		groups[e.values[field]] = append(groups[e.values[field]], e)
	}
	for _, key := range slices.SortedFunc(maps.Keys(groups), compare) {
		visit(key, groups[key])
	}
}

func (m *model) groupField() string { return pick(m, "deviceId", "site", "n", "$twin.tags.zone") }

// finish adds an optional ORDER BY and TOP to a query whose rows are in their default order.
func (m *model) finish(list, rest string, rows [][]any, columns int) query {
	if m.IntN(2) == 0 {
		column, descending := m.IntN(columns), m.IntN(2) == 0
		rest += fmt.Sprintf(" ORDER BY %d%s", column+1, map[bool]string{true: " DESC"}[descending])
		slices.SortStableFunc(rows, func(a, b []any) int {
			if descending || a[column] == nil || b[column] == nil { // NULL is last in both directions
				return compare(b[column], a[column])
			}
			return compare(a[column], b[column])
		})
	}
	if m.IntN(3) == 0 {
		n := 1 + m.IntN(12)
		list, rows = fmt.Sprintf("TOP %d %s", n, list), rows[:min(n, len(rows))]
	}
	return query{"SELECT " + list + rest, rows, true}
}

func (m *model) projection() query {
	from, events := m.from()
	if strings.Contains(from, "TIMESTAMP") { // equal times are ordered by partition and offset, not by arrival
		slices.SortStableFunc(events, func(a, b timed) int {
			return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(partitionOf(a), partitionOf(b)))
		})
	}
	var rows [][]any
	for _, e := range events {
		var sum any
		if t, n := e.values["t"], e.values["n"]; t != nil && n != nil {
			sum = t.(float64)*2 + n.(float64)
		}
		rows = append(rows, []any{e.values["id"], e.device, sum, e.values["site"], float64(e.time)})
	}
	return m.finish("id, deviceId, t * 2 + n AS x, site, System.Timestamp() AS ts", from, rows, 5)
}

func partitionOf(e timed) int {
	var d int
	_, _ = fmt.Sscanf(e.device, "d%d", &d)
	return d % 3
}

func (m *model) total() query {
	from, events := m.from()
	list, compute := m.aggregates()
	return query{"SELECT " + list + from, [][]any{compute(events)}, true}
}

func (m *model) groups() query {
	from, events := m.from()
	list, compute := m.aggregates()
	field, least := m.groupField(), m.IntN(4)
	var rows [][]any
	eachGroup(events, field, func(key any, members []timed) {
		if len(members) > least {
			rows = append(rows, append([]any{key}, compute(members)...))
		}
	})
	return m.finish(field+" AS k, "+list, fmt.Sprintf("%s GROUP BY %s HAVING COUNT(*) > %d", from, field, least), rows, 3)
}

// hoppingRows returns a row for each window and group. A window excludes its start and includes its end.
func hoppingRows(events []timed, field string, size, hop int64, compute func([]timed) []any) (rows [][]any) {
	windows := map[int64][]timed{}
	for _, e := range events {
		for end := (e.time + hop - 1) / hop * hop; end-size < e.time; end += hop {
			windows[end] = append(windows[end], e)
		}
	}
	for _, end := range slices.Sorted(maps.Keys(windows)) {
		eachGroup(windows[end], field, func(key any, members []timed) {
			rows = append(rows, append([]any{key, float64(end)}, compute(members)...))
		})
	}
	return rows
}

// fromForWindows is from for windows that end at the multiples of a hop. An event on an edge of the range goes with
// its window.
func (m *model) fromForWindows(hop int64) (string, []timed) {
	defer func(events []event) { m.events = events }(m.events)

	m.events = slices.DeleteFunc(slices.Clone(m.stored), func(e event) bool {
		if e.arrival%hop == 0 {
			return e.arrival <= m.first || e.arrival > m.last
		}
		return e.arrival < m.first || e.arrival >= m.last
	})
	return m.from()
}

func (m *model) hopping() query {
	list, compute := m.aggregates()
	field, size := m.groupField(), pick[int64](m, 1, 5, 12, 60)
	hop, window := size, fmt.Sprintf("TumblingWindow(second, %d)", size)
	if m.IntN(2) == 0 {
		hop = min(size, pick[int64](m, 2, 5, 10))
		window = fmt.Sprintf("HoppingWindow(second, %d, %d)", size, hop)
	}
	from, events := m.fromForWindows(hop * 1000)
	rows := hoppingRows(events, field, size*1000, hop*1000, compute)
	return m.finish(field+" AS k, System.Timestamp() AS ts, "+list, from+" GROUP BY "+field+", "+window, rows, 4)
}

func (m *model) totalOverWindows() query {
	from, events := m.fromForWindows(10_000)
	field := m.groupField()
	var counts []float64
	for _, row := range hoppingRows(events, field, 10_000, 10_000, func(members []timed) []any { return []any{float64(len(members))} }) {
		counts = append(counts, row[2].(float64))
	}
	text := "WITH w AS (SELECT COUNT(*) AS c" + from + " GROUP BY " + field + ", TumblingWindow(second, 10)) SELECT COUNT(*) AS a, MAX(c) AS b, AVG(c) AS c FROM w"
	return query{text, [][]any{{aggregate("COUNT(", counts), aggregate("MAX(", counts), aggregate("AVG(", counts)}}, true}
}

// sessions has a maximum duration that no session reaches.
func (m *model) sessions() query {
	from, events := m.from()
	list, compute := m.aggregates()
	field, timeout := m.groupField(), pick[int64](m, 1, 2, 7)
	var rows [][]any
	eachGroup(events, field, func(key any, members []timed) {
		for len(members) > 0 {
			n := 1
			for n < len(members) && members[n].time-members[n-1].time <= timeout*1000 {
				n++
			}
			rows = append(rows, append([]any{key, float64(members[0].time), float64(members[n-1].time + timeout*1000)}, compute(members[:n])...))
			members = members[n:]
		}
	})
	return query{text: fmt.Sprintf("SELECT %s AS k, System.WindowStart() AS a, System.WindowEnd() AS b, %s%s GROUP BY %s, SessionWindow(second, %d, 86400)", field, list, from, field, timeout), rows: rows}
}

func (m *model) sliding() query {
	from, events := m.from()
	list, compute := m.aggregates()
	size := pick[int64](m, 1, 3, 10)
	var rows [][]any
	eachGroup(events, "deviceId", func(key any, members []timed) {
		ends := map[int64]bool{}
		for _, e := range members {
			ends[e.time], ends[e.time+size*1000] = true, true
		}
		for end := range ends {
			inside := slices.DeleteFunc(slices.Clone(members), func(e timed) bool { return e.time > end || e.time <= end-size*1000 })
			if len(inside) > 0 {
				rows = append(rows, append([]any{key, float64(end)}, compute(inside)...))
			}
		}
	})
	return query{text: fmt.Sprintf("SELECT deviceId, System.Timestamp() AS ts, %s%s GROUP BY deviceId, SlidingWindow(second, %d)", list, from, size), rows: rows}
}

func (m *model) lag() query {
	clause, events := m.inTime(m.events)
	limit := pick[int64](m, 1, 4, 3600)
	var rows [][]any
	eachGroup(events, "deviceId", func(_ any, members []timed) {
		for i, e := range members {
			var previous any
			if i > 0 && e.time-members[i-1].time < limit*1000 {
				previous = members[i-1].values["id"]
			}
			rows = append(rows, []any{e.values["id"], previous})
		}
	})
	return query{text: fmt.Sprintf("SELECT id, LAG(id) OVER (PARTITION BY deviceId LIMIT DURATION(second, %d)) AS p FROM devices%s", limit, clause), rows: rows}
}

func (m *model) join() query {
	clause, left := m.inTime(m.events)
	name, others := "devices", m.events
	if m.IntN(2) == 0 {
		name, others = "replies", m.replies
	}
	right, kind, low, high := timedBy(clause, others), pick(m, "", "LEFT "), m.Int64N(4)-2, 1+m.Int64N(4)
	var rows [][]any
	for _, a := range left {
		before := len(rows)
		for _, b := range right {
			if d := b.time - a.time; d >= low*1000 && d <= high*1000 && a.values["n"] != nil && a.values["n"] == b.values["n"] {
				rows = append(rows, []any{a.values["id"], b.values["id"]})
			}
		}
		if kind != "" && len(rows) == before {
			rows = append(rows, []any{a.values["id"], nil})
		}
	}
	return query{text: fmt.Sprintf("SELECT a.id AS x, b.id AS y FROM devices a%s %sJOIN %s b%s ON a.n = b.n AND DATEDIFF(second, a, b) BETWEEN %d AND %d", clause, kind, name, clause, low, high), rows: rows}
}

func (m *model) union() query {
	first, a := m.condition(1)
	second, b := m.condition(1)
	var both []timed
	for _, test := range []func(event) int{a, b} {
		both = append(both, slices.DeleteFunc(timedBy("", m.events), func(e timed) bool { return test(e.event) != yes })...)
	}
	var rows [][]any
	eachGroup(both, "deviceId", func(key any, members []timed) { rows = append(rows, []any{key, float64(len(members))}) })
	text := fmt.Sprintf("WITH u AS (SELECT deviceId FROM devices WHERE %s UNION SELECT deviceId FROM devices WHERE %s) SELECT deviceId, COUNT(*) AS c FROM u GROUP BY deviceId", first, second)
	return query{text, rows, true}
}
