package pipelines_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
)

// story is a random query with random messages of five meters.
type story struct {
	r          *rand.Rand
	partitions int
	// grain is the usual time between two messages. Most times and all durations are multiples of the
	// grain, so that readings often fall exactly on an edge, an expiry or a tolerance.
	grain    int64
	messages []message // in the order of arrival

	policies
	byArrival     bool     // the query has no TIMESTAMP BY
	unique        []string // the values of DEDUPLICATE BY
	within        int64
	filtered      bool
	key           string // of GROUP BY; empty: the query has no window
	window        window
	includesStart bool
	hold          int64
	twoSteps      bool // a second step adds up the groups
}

// theme chooses the features that a story uses.
type theme struct {
	name                       string
	duplicates, hold, calendar bool
}

// setting is a window with a grain that suits it, and the day around which the story takes place.
type setting struct {
	window
	grain  int64
	around string
}

var fixedSettings = []setting{
	{window{text: "TumblingWindow(second, 10)", size: 10 * second, hop: 10 * second}, second, "2026-01-01"},
	{window{text: "TumblingWindow(second, 3, 1)", size: 3 * second, hop: 3 * second, offset: second}, second / 2, "2026-01-01"},
	{window{text: "HoppingWindow(second, 20, 5)", size: 20 * second, hop: 5 * second}, second, "2026-01-01"},
	{window{text: "HoppingWindow(second, 10, 7)", size: 10 * second, hop: 7 * second}, second, "2026-01-01"},
	{window{text: "HoppingWindow(second, 3, 10)", size: 3 * second, hop: 10 * second}, second, "2026-01-01"},
}

// The clocks change in each of these settings that has a zone, on Lord Howe Island by half an hour.
var calendarSettings = []setting{
	{window{"TumblingWindow(day, 1, 'Europe/Rome')", "Europe/Rome", day, day, 0, 0}, hour, "2026-10-25"},
	{window{"TumblingWindow(hour, 8, 6, 'Europe/Rome')", "Europe/Rome", 8 * hour, 8 * hour, 6 * hour, 0}, hour, "2026-03-29"},
	{window{"TumblingWindow(hour, 8, 6, 'America/New_York')", "America/New_York", 8 * hour, 8 * hour, 6 * hour, 0}, hour, "2026-11-01"},
	{window{"HoppingWindow(hour, 24, 6, 'Europe/Rome')", "Europe/Rome", day, 6 * hour, 0, 0}, hour, "2026-10-25"},
	{window{"HoppingWindow(hour, 12, 8, 'Australia/Lord_Howe')", "Australia/Lord_Howe", 12 * hour, 8 * hour, 0, 0}, hour / 2, "2026-10-04"},
	{window{"HoppingWindow(hour, 4, 12, 'Europe/Rome')", "Europe/Rome", 4 * hour, 12 * hour, 0, 0}, hour, "2026-03-29"},
	{window{"HoppingWindow(day, 3, 1, 'America/New_York')", "America/New_York", 3 * day, day, 0, 0}, 2 * hour, "2026-03-08"},
	{window{"TumblingWindow(week, 1, 'Europe/London')", "Europe/London", 7 * day, 7 * day, 0, 0}, 12 * hour, "2026-03-29"},
	{window{text: "TumblingWindow(month, 1)", months: 1}, day, "2024-02-29"},
	{window{text: "TumblingWindow(month, 1, 'Europe/London')", zone: "Europe/London", months: 1}, day, "2025-10-26"},
	{window{text: "TumblingWindow(month, 3, 'Australia/Sydney')", zone: "Australia/Sydney", months: 3}, 2 * day, "2025-01-01"},
	{window{text: "TumblingWindow(year, 1, 'Europe/Rome')", zone: "Europe/Rome", months: 12}, 2 * day, "2025-01-01"},
	// These windows have an edge in the hour that is skipped or repeated.
	{window{"TumblingWindow(hour, 2, 'Europe/Rome')", "Europe/Rome", 2 * hour, 2 * hour, 0, 0}, hour / 4, "2026-03-29"},
	{window{"TumblingWindow(hour, 2, 'Europe/Rome')", "Europe/Rome", 2 * hour, 2 * hour, 0, 0}, hour / 4, "2026-10-25"},
	{window{"TumblingWindow(day, 1, 'America/Santiago')", "America/Santiago", day, day, 0, 0}, hour, "2024-09-08"},
	// A hop of an hour has an edge at both occurrences of a repeated time, so these windows are those of UTC.
	{window{"HoppingWindow(hour, 3, 1, 'Europe/Rome')", "UTC", 3 * hour, hour, 0, 0}, hour / 4, "2026-10-25"},
}

func pick[T any](r *rand.Rand, from ...T) T { return from[r.IntN(len(from))] }

func (s *story) oneIn(n int) bool { return s.r.IntN(n) == 0 }

// grains returns a duration of fewer than n grains.
func (s *story) grains(n int64) int64 { return s.r.Int64N(n) * s.grain }

func newStory(seed uint64, th theme) *story {
	r := rand.New(rand.NewPCG(seed, uint64(len(th.name))))
	set := pick(r, fixedSettings...)
	if th.calendar {
		set = calendarSettings[seed%uint64(len(calendarSettings))]
	}
	s := &story{r: r, partitions: 1 + r.IntN(8), grain: set.grain, window: set.window, key: pick(r, "deviceId", "deviceId", "site")}
	s.byArrival, s.filtered, s.includesStart, s.twoSteps = s.oneIn(6), s.oneIn(4), s.oneIn(3), s.oneIn(4)
	s.policies = policies{late: s.grains(8), outOfOrder: s.grains(4), early: min(25*s.grain, 20*day), drop: s.oneIn(3), perDevice: s.oneIn(3) && s.key == "deviceId"}
	if th.duplicates {
		s.unique, s.within = pick(r, []string{"deviceId", "seq"}, []string{"seq", "deviceId"}, []string{"site", "seq"}, []string{"seq"}), s.grain+s.grains(15)
	}
	if th.hold {
		s.hold = s.grain + s.grains(40)
	} else if !th.calendar && s.oneIn(4) {
		s.key = ""
	}
	around, err := time.Parse(time.DateOnly, set.around)
	if err != nil {
		panic(err)
	}
	s.send(around.UnixMilli() - 80*s.grain)
	return s
}

func (s *story) repeatsAcrossPartitions() bool {
	return s.partitions > 1 && s.unique != nil && !slices.Contains(s.unique, "deviceId")
}

// send creates the messages. The clock of the meter d0 is far ahead, and that of d1 about a second.
func (s *story) send(now int64) {
	var meters [5]struct{ seq, energy float64 }
	for id := range 150 {
		// Messages that reach different partitions at the same time have no order, so either could be the repeat.
		if now += s.grains(3); s.repeatsAcrossPartitions() {
			now += s.grain
		}
		if s.oneIn(50) {
			now += s.grains(50)
		}
		var m message
		if id > 0 && s.oneIn(5) {
			m = pick(s.r, s.messages[max(id-8, 0):]...)
			m.fields = maps.Clone(m.fields)
		} else {
			n := s.r.IntN(len(meters))
			device, meter := fmt.Sprint("d", n), &meters[n]
			meter.seq, meter.energy = meter.seq+1, s.nextEnergy(meter.energy)
			leads := []int64{s.grains(30), pick(s.r, 1, second/2, second, second+1), 0, -s.grains(3), -s.grains(10)}
			m = message{partition: int(eventlog.Partition([]byte(device), int32(s.partitions))), event: now + leads[n], fields: object{
				"deviceId": device, "site": fmt.Sprint("s", n%2), "seq": pick[any](s.r, meter.seq, meter.seq, meter.seq, nil),
				"energy": s.spoiled(meter.energy), "power": s.spoiled(float64(s.r.IntN(28)-4) / 2), "level": pick[any](s.r, float64(id), nil),
			}}
		}
		if m.arrival = now; s.byArrival {
			m.event = now
		}
		m.fields["id"], m.fields["t"], m.fields["received"] = float64(id), timeText(m.event), timeText(now)
		s.messages = append(s.messages, m)
	}
}

// nextEnergy mostly raises a counter, and sometimes restarts it or lowers it by about a tenth.
func (s *story) nextEnergy(energy float64) float64 {
	if s.oneIn(5) {
		return max(pick(s.r, 0, 10, energy-0.25, energy-math.Floor(energy/10), energy-math.Floor(energy/10)-1), 0)
	}
	return energy + float64(10*s.r.IntN(5))
}

// spoiled returns a value in one of the forms in which devices send it.
func (s *story) spoiled(v float64) any {
	return pick[any](s.r, v, v, v, v, v, fmt.Sprint(v), nil, "unavailable")
}

func encoded(v object) []byte {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return text
}

// period returns times before the first reading and after the last expiry.
func (s *story) period() (from, to int64) {
	return s.messages[0].arrival - 20*s.grain, s.messages[len(s.messages)-1].arrival + 100*s.grain
}

// totalled returns the column that the second step adds up.
func (s *story) totalled() string {
	if s.hold > 0 {
		return "rise"
	}
	return "ids"
}

func clause(present bool, format string, args ...any) string {
	if !present {
		return ""
	}
	return fmt.Sprintf(format, args...)
}

func (s *story) query() string {
	from := " FROM s" + clause(!s.byArrival, " TIMESTAMP BY t") + clause(!s.byArrival && s.perDevice, " OVER deviceId") +
		clause(s.unique != nil, " DEDUPLICATE BY %s WITHIN Duration(millisecond, %d)", strings.Join(s.unique, ", "), s.within) +
		clause(s.filtered, " WHERE id %% 5 > 0")
	if s.key == "" {
		return "SELECT id AS k, System.Timestamp() AS at INTO o" + from
	}
	query := "SELECT " + s.key + " AS k, " + plainColumns + clause(s.hold > 0, ", "+heldColumns) + clause(!s.twoSteps, " INTO o") + from +
		" GROUP BY " + s.key + ", " + s.window.text + clause(s.hold > 0, " HOLD Duration(millisecond, %d)", s.hold) + clause(s.includesStart, " WINDOW BOUNDS START")
	if s.twoSteps {
		return "WITH w AS (" + query + ") SELECT System.Timestamp() AS at, COUNT(*) AS n, SUM(" + s.totalled() + ") AS total INTO o FROM w GROUP BY System.Timestamp()"
	}
	return query
}

// rows returns what the model makes of the query. SQL over the past applies no policies.
func (s *story) rows(withPolicies bool) (rows []object) {
	messages := deduplicated(s.messages, s.unique, s.within)
	if withPolicies {
		p := s.policies
		if s.repeatsAcrossPartitions() {
			p.outOfOrder = p.late + p.early // only the arrival time advances the watermark
		}
		messages = p.admitted(messages)
	}
	messages = slices.DeleteFunc(messages, func(m message) bool { return s.filtered && int(m.fields["id"].(float64))%5 == 0 })
	if s.key == "" {
		for _, m := range messages {
			rows = append(rows, object{"k": m.fields["id"], "at": timeText(m.event)})
		}
		return rows
	}
	from, to := s.period()
	if rows = windowRows(messages, s.key, s.window.spans(from, to, s.includesStart), s.hold); s.twoSteps {
		return totals(rows, s.totalled())
	}
	return rows
}
