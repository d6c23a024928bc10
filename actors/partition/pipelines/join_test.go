package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

// modelJoin is one JOIN of a random query, whose sources have the aliases x0, x1 and so on.
type modelJoin struct {
	source string
	left   bool
	key    string // deviceId, site, v or none
	anchor int    // the earlier source that the key and the bound refer to
	lo, hi windows.Tick
	// The further conditions: between the two sources, and about each of them alone.
	smaller, leftOnly, rightOnly bool
}

// modelRow is a joined row. A nil part is a source without a match.
type modelRow struct {
	parts []*reading
	t     windows.Tick
}

func (j modelJoin) text(at int) string {
	a, b := fmt.Sprint("x", j.anchor), fmt.Sprint("x", at)
	text := fmt.Sprintf(" JOIN %s %s TIMESTAMP BY t ON DATEDIFF(second, %s, %[2]s) BETWEEN %[4]d AND %d", j.source, b, a, j.lo/windows.Second, j.hi/windows.Second)
	for _, c := range []struct {
		applies bool
		text    string
	}{
		{j.key != "none", a + "." + j.key + " = " + b + "." + j.key}, {j.smaller, a + ".v < " + b + ".v"},
		{j.leftOnly, a + ".id % 3 > 0"}, {j.rightOnly, b + ".id % 4 > 0"},
	} {
		if c.applies {
			text += " AND " + c.text
		}
	}
	if j.left {
		return " LEFT" + text
	}
	return text
}

func (j modelJoin) matches(a, b *reading) bool {
	if a == nil || b.source != j.source || b.t < a.t+j.lo || b.t > a.t+j.hi {
		return false
	}
	equal := map[string]bool{"none": true, "deviceId": a.device == b.device, "site": a.site == b.site, "v": a.v == b.v && a.v != 0}
	return equal[j.key] && (!j.smaller || a.v != 0 && a.v < b.v) && (!j.leftOnly || a.id%3 > 0) && (!j.rightOnly || b.id%4 > 0)
}

func (j modelJoin) apply(rows []modelRow, readings []reading) (joined []modelRow) {
	for _, row := range rows {
		before, a := len(joined), row.parts[j.anchor]
		for i := range readings {
			if b := &readings[i]; j.matches(a, b) {
				joined = append(joined, modelRow{append(slices.Clone(row.parts), b), max(row.t, b.t)})
			}
		}
		if j.left && len(joined) == before {
			if a != nil {
				row.t = max(row.t, a.t+j.hi)
			}
			joined = append(joined, modelRow{append(slices.Clone(row.parts), nil), row.t})
		}
	}
	return joined
}

// modelRows returns the rows of the first source.
func (s *scene) modelRows() (rows []modelRow) {
	for i := range s.readings {
		if e := &s.readings[i]; e.source == s.sources[0] {
			rows = append(rows, modelRow{[]*reading{e}, e.t})
		}
	}
	return rows
}

// randomJoin returns a query with one or two joins, and its rows. The joins run in place if the scene
// has one source and the key is deviceId.
func (s *scene) randomJoin(keys ...string) (query string, want []string) {
	rows := s.modelRows()
	rarely := func() bool { return s.r.IntN(3) == 0 }
	items, from := "x0.id AS id0", s.sources[0]+" x0 TIMESTAMP BY t"
	var j modelJoin
	count := 1 + s.r.IntN(2)
	for at := 1; at <= count; at++ {
		j = modelJoin{
			source: s.sources[at%len(s.sources)], left: !rarely(), key: keys[s.r.IntN(len(keys))], anchor: s.r.IntN(at),
			lo: windows.Tick(s.r.IntN(12)-8) * windows.Second, smaller: rarely(), leftOnly: rarely(), rightOnly: rarely(),
		}
		j.hi = j.lo + windows.Tick(s.r.IntN(9))*windows.Second
		items, from = items+fmt.Sprintf(", x%d.id AS id%[1]d", at), from+j.text(at)
		rows = j.apply(rows, s.readings)
	}
	switch choice := s.r.IntN(4); {
	case choice == 0:
		from += " WHERE x0.v > 2"
		rows = slices.DeleteFunc(rows, func(r modelRow) bool { return r.parts[0].v <= 2 })
	case choice == 1 && j.left:
		from += fmt.Sprintf(" WHERE x%d.v IS NULL", count)
		rows = slices.DeleteFunc(rows, func(r modelRow) bool { return r.parts[count] != nil && r.parts[count].v != 0 })
	}
	for _, row := range rows {
		var b strings.Builder
		for i, e := range row.parts {
			if e == nil {
				fmt.Fprintf(&b, `"id%d":null,`, i)
			} else {
				fmt.Fprintf(&b, `"id%d":%d,`, i, e.id)
			}
		}
		want = append(want, fmt.Sprintf(`{%s"at":%q}`, b.String(), row.t))
	}
	if len(want) == 0 {
		return s.randomJoin(keys...)
	}
	return "SELECT " + items + ", System.Timestamp() AS at INTO o FROM " + from, want
}

func TestJoinsInPlaceAgreeWithAModel(t *testing.T) {
	trySeeds(t, 8, func(t *testing.T, seed uint64) {
		s := newScene(seed+2, "a")
		query, want := s.randomJoin("deviceId")
		s.expect(t, query, want)
	})
}

func TestShuffledJoinsAgreeWithAModel(t *testing.T) {
	trySeeds(t, 8, func(t *testing.T, seed uint64) {
		s := newScene(seed+1, []string{"a", "b"}[:2-seed%3/2]...)
		query, want := s.randomJoin("deviceId", "site", "v", "none")
		s.expect(t, query, want)
	})
}

// The second join hears from the two partitions of its right side before it learns that its left
// side has three.
func TestAJoinDoesNotWaitForPartitionsThatASilentSourceLacks(t *testing.T) {
	s := newScene(1, "a", "b")
	first, second := modelJoin{source: "b", key: "site", hi: 2 * windows.Second}, modelJoin{source: "a", key: "v", left: true}
	want := len(second.apply(first.apply(s.modelRows(), s.readings), s.readings))
	if got := s.run(t, "SELECT x0.id INTO o FROM a x0 TIMESTAMP BY t"+first.text(1)+second.text(2), sceneFaults[0]); len(got) != want || want == 0 {
		t.Errorf("%d rows, want %d", len(got), want)
	}
}

func TestAJoinWithWindowsAgreesWithAModel(t *testing.T) {
	const query = `WITH peaks AS (SELECT %s, MAX(v) AS peak FROM a TIMESTAMP BY t GROUP BY %[1]s, Tumbling(second, 10))
		SELECT r.id, System.Timestamp() AS at INTO o FROM a r TIMESTAMP BY t JOIN peaks
		ON r.%[1]s = peaks.%[1]s AND r.v = peak AND DATEDIFF(second, r, peaks) >= 0 AND DATEDIFF(second, r, peaks) < 10`
	trySeeds(t, 2, func(t *testing.T, seed uint64) {
		s := newScene(3*seed+1, "a")
		column := []string{"deviceId", "site"}[seed%2]
		var want []string
		for _, e := range s.readings {
			higher := func(o reading) bool {
				return o.v > e.v && endOf(o.t, 10) == endOf(e.t, 10) && (column == "site" && o.site == e.site || column != "site" && o.device == e.device)
			}
			if e.v != 0 && !slices.ContainsFunc(s.readings, higher) {
				want = append(want, fmt.Sprintf(`{"id":%d,"at":%q}`, e.id, endOf(e.t, 10)))
			}
		}
		s.expect(t, fmt.Sprintf(query, column), want)
	})
}
