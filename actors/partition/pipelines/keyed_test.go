package pipelines

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// grouping is a GROUP BY for the models of windows.
type grouping struct {
	column string // also in SELECT
	of     func(reading) string
}

// The first grouping runs in place, and the others are shuffled.
var groupings = []grouping{
	{"deviceId", func(e reading) string { return e.device }},
	{"site", func(e reading) string { return e.site }},
	{"'all'", func(reading) string { return "all" }},
}

// query selects what windowRow gives.
func (g grouping) query(window string) string {
	return "SELECT " + g.column + ` AS k, System.Window().Id AS w, System.WindowStart() AS starts, System.WindowEnd() AS ends,
		COUNT(*) AS n, SUM(v) AS total, COUNT(DISTINCT v) AS kinds, FIRST(id) AS head, COLLECT(id) AS ids
		INTO o FROM a TIMESTAMP BY t GROUP BY ` + strings.TrimPrefix(g.column+", ", "'all', ") + window
}

func (g grouping) split(readings []reading) map[string][]reading {
	groups := map[string][]reading{}
	for _, e := range readings {
		groups[g.of(e)] = append(groups[g.of(e)], e)
	}
	return groups
}

// windowRows returns a row for each group of the readings. The id is JSON.
func (g grouping) windowRows(id string, start, end windows.Tick, readings []reading) (rows []string) {
	for key, group := range g.split(readings) {
		sum, kinds, ids := 0, map[int]bool{0: true}, []string{}
		for _, e := range group {
			sum, kinds[e.v], ids = sum+e.v, true, append(ids, fmt.Sprint(e.id))
		}
		total := fmt.Sprint(sum)
		if sum == 0 {
			total = "null"
		}
		rows = append(rows, fmt.Sprintf(`{"k":%q,"w":%s,"starts":%q,"ends":%q,"n":%d,"total":%s,"kinds":%d,"head":%s,"ids":[%s]}`,
			key, id, start, end, len(group), total, len(kinds)-1, ids[0], strings.Join(ids, ",")))
	}
	return rows
}

func within(readings []reading, start, end windows.Tick) []reading {
	return slices.DeleteFunc(slices.Clone(readings), func(e reading) bool { return e.t <= start || e.t > end })
}

func (g grouping) slidingRows(id string, readings []reading, size windows.Tick) (rows []string) {
	for _, group := range g.split(readings) {
		instants := map[windows.Tick]bool{}
		for _, e := range group {
			instants[e.t], instants[e.t+size] = true, true
		}
		for end := range instants {
			rows = append(rows, g.windowRows(id, end-size, end, within(group, end-size, end))...)
		}
	}
	return rows
}

// sessionRows goes through time second by second. The sessions are those of the grouping by.
func (g grouping) sessionRows(id string, readings []reading, by grouping, timeout, longest windows.Tick) (rows []string) {
	for _, left := range by.split(readings) {
		var part []reading
		var open bool
		var start, last windows.Tick
		for now := left[0].t; open || len(left) > 0; now += windows.Second {
			for ; len(left) > 0 && left[0].t == now; left = left[1:] {
				if !open {
					open, start = true, now
				}
				part, last = append(part, left[0]), now
			}
			if over := now == last+timeout; open && (over || (now-windows.Origin)%longest == 0 && now-start >= longest) {
				rows = append(rows, g.windowRows(id, start, now, part)...)
				open, start, part = !over, now, nil
			}
		}
	}
	return rows
}

func TestSlidingWindowsAgreeWithAModel(t *testing.T) {
	trySeeds(t, 8, func(t *testing.T, seed uint64) {
		s, g := newScene(seed+1, "a"), groupings[seed%3]
		size := 1 + s.r.IntN(30)
		s.expect(t, g.query(fmt.Sprintf("SlidingWindow(second, %d)", size)), g.slidingRows("null", s.readings, windows.Tick(size)*windows.Second))
	})
}

func TestSessionWindowsAgreeWithAModel(t *testing.T) {
	trySeeds(t, 16, func(t *testing.T, seed uint64) {
		s, g := newScene(seed+2, "a"), groupings[(seed+1)%3]
		timeout, longest := 1+s.r.IntN(12), 2+s.r.IntN(20)
		window, by := fmt.Sprintf("SessionWindow(second, %d, %d)", timeout, longest), g
		if seed%2 == 1 {
			by = groupings[s.r.IntN(2)]
			window += " OVER (PARTITION BY " + by.column + ")"
		}
		s.expect(t, g.query(window), g.sessionRows("null", s.readings, by, windows.Tick(timeout)*windows.Second, windows.Tick(longest)*windows.Second))
	})
}

func TestListOfWindowsAgreesWithAModel(t *testing.T) {
	zone, _ := timezone.Find("Asia/Kolkata")
	// The local day ends 100 seconds into the scene.
	shift := (zone.Local(partitiontest.Base+100*windows.Second) - windows.Origin) % windows.Day
	list := fmt.Sprintf(`Windows(Window('hop', Hopping(second, 20, 10)), Window('slide', Sliding(second, 4)), Window('visit', Session(second, 3, 15)),
		Window('day', Tumbling(Duration(day, 1), Offset(second, %d), 'Asia/Kolkata')))`, shift/windows.Second)
	trySeeds(t, 3, func(t *testing.T, seed uint64) {
		s, g := newScene(seed+4, "a"), groupings[(seed+1)%3]
		want := g.slidingRows(`"slide"`, s.readings, 4*windows.Second)
		want = append(want, g.sessionRows(`"visit"`, s.readings, g, 3*windows.Second, 15*windows.Second)...)
		for end := endOf(s.readings[0].t, 10); end < s.readings[len(s.readings)-1].t+20*windows.Second; end += 10 * windows.Second {
			want = append(want, g.windowRows(`"hop"`, end-20*windows.Second, end, within(s.readings, end-20*windows.Second, end))...)
		}
		for _, end := range []windows.Tick{partitiontest.Base + 100*windows.Second, partitiontest.Base + 100*windows.Second + windows.Day} {
			want = append(want, g.windowRows(`"day"`, end-windows.Day, end, within(s.readings, end-windows.Day, end))...)
		}
		s.expect(t, g.query(list), want)
	})
}

func TestWhyExplainsWhatAKeyWaitsFor(t *testing.T) {
	at := func(seconds windows.Tick) windows.Tick { return partitiontest.Base + seconds*windows.Second }
	const from = "SELECT COUNT(*) AS n FROM s TIMESTAMP BY t GROUP BY "
	const lag = "SELECT LAG(v) OVER (PARTITION BY deviceId LIMIT DURATION(hour, 1)) AS p FROM s TIMESTAMP BY t"
	const match = "SELECT * FROM s TIMESTAMP BY t MATCH_RECOGNIZE (LIMIT DURATION(hour, 1) PARTITION BY deviceId MEASURES v AS v PATTERN (A B))"
	const session, join = from + "deviceId, SessionWindow(second, 30, 3600)", `SELECT a.deviceId FROM s a TIMESTAMP BY t
		LEFT JOIN s b TIMESTAMP BY t ON a.deviceId = b.deviceId AND DATEDIFF(second, a, b) BETWEEN 1 AND 30`
	for _, c := range []struct {
		query, key string
		end        windows.Tick
		want       string
	}{
		{session, "d", 0, "started at " + at(1).String() + " and has 2 records"},
		{session, "d", 0, "The row is due when the watermark passes " + at(35).String()},
		{session, "d", at(2), "so any row for that time has been produced"},
		{session, "other", 0, `No session is open for the key "other"`},
		{session, "", 0, "none of them ends before"},
		{from + "SessionWindow(second, 30, 3600)", "", 0, "has 2 records"},
		{from + "v, SessionWindow(second, 30, 3600)", "5", 0, "has 1 record,"},
		{from + "deviceId, v, SessionWindow(second, 30, 3600)", `["d", 5]`, 0, "has 1 record,"},
		{from + "deviceId, v, SessionWindow(second, 30, 3600)", "d", 0, "give the key as a JSON array of 2 values"},
		{from + "v, deviceId, SessionWindow(second, 30, 3600) OVER (PARTITION BY deviceId)", "d", 0, "has 2 records"},
		{from + "deviceId, SlidingWindow(second, 30)", "d", 0, "changes next at " + at(5).String()},
		{from + "deviceId, TumblingWindow(day, 1, 'Asia/Kolkata')", "d", at(7), "No window ends at " + at(7).String()},
		{join, "d", 0, "A left row from"},
		{join, "other", 0, "No left row is waiting"},
		{match, "d", 0, "Its next row must match B"},
		{match, "other", 0, "No match has begun"},
		{lag, "d", 0, "1 row is waiting for the watermark, because LAG(v) needs"},
		{lag, "other", 0, "No row is being held back"},
	} {
		d := Definition{Name: "p", Query: c.query, Late: windows.Hour, Early: windows.Hour}
		core := New(Options{Source: "s", SinglePartition: true, State: partitiontest.Memory{}}, 0)
		if _, err := core.Switch([]Definition{d}, 1, nil); err != nil {
			t.Fatal(err)
		}
		for i, second := range []windows.Tick{1, 5} {
			value := fmt.Appendf(nil, `{"deviceId":"d","v":%d,"t":%q}`, second, at(second))
			if err := core.Apply(&partition.Record{Offset: int64(i), Arrival: at(second), Key: []byte("d"), Value: value}); err != nil {
				t.Fatal(err)
			}
		}
		subject, _, _ := SubjectOf([]*sql.Query{core.pipes[0].segment.nodes[len(core.pipes[0].nodes)-1]}, 0)
		if w, ok := core.WhyOf("p", subject, c.key, c.end, 0); !ok || !strings.Contains(w.Text, c.want) {
			t.Errorf("%s\nkey %q: got\n%swant %q", c.query, c.key, w.Text, c.want)
		}
	}
}
