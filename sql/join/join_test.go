package join

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

var seeds = flag.Int("seeds", 200, "how many seeds the property test tries")

const (
	second = windows.Second
	minute = windows.Minute
	end    = windows.MaxTick
)

func TestExample15O(t *testing.T) {
	r := newRig(t, "a LEFT JOIN b ON a.k = b.k AND DATEDIFF(minute, a, b) BETWEEN 0 AND 15")
	for _, e := range []event{
		{right, 25 * minute, 1, 2}, {right, 19 * minute, 2, 3}, {right, 15 * minute, 1, 1},
		{left, 0, 1, 1}, {left, 10 * minute, 1, 2}, {left, 20 * minute, 2, 3},
	} {
		r.add(e)
	}
	want := []string{rowText(15*minute, 1, 1), rowText(15*minute, 2, 1), rowText(25*minute, 2, 2)}
	if r.advance(35 * minute); !slices.Equal(r.rows, want) || r.stage.Due(35*minute) || !r.stage.Due(35*minute+1) {
		t.Fatalf("at the deadline, the rows are %q", r.rows)
	}
	if r.advance(35*minute + 1); !slices.Equal(r.rows, append(want, rowText(35*minute, 3, 0))) {
		t.Fatalf("after the deadline, the rows are %q", r.rows)
	}
}

// model is a join of which the test knows the rules.
type model struct {
	left, keyed, condition bool
	// absent is WHERE b.v IS NULL, which the stage applies to pairs.
	absent bool
	lo, hi windows.Tick
}

func (m model) text() string {
	text := "a JOIN b ON "
	if m.left {
		text = "a LEFT JOIN b ON "
	}
	text += fmt.Sprintf("DATEDIFF(second, a, b) BETWEEN %d AND %d", m.lo/second, m.hi/second)
	if m.keyed {
		text += " AND a.k = b.k"
	}
	if m.condition {
		text += " AND (a.v + COALESCE(b.v, 0)) % 3 = 0"
	}
	if m.absent {
		text += " WHERE b.v IS NULL"
	}
	return text
}

func (m model) rows(events []event) (rows []string) {
	for _, a := range events {
		matched := false
		for _, b := range events {
			if d := b.time - a.time; a.side != left || b.side != right || d < m.lo || d > m.hi ||
				m.keyed && (a.k != b.k || a.k == 0) || m.condition && (a.v+b.v)%3 != 0 {
				continue
			}
			if matched = true; !m.absent || b.v == 0 {
				rows = append(rows, rowText(max(a.time, b.time), a.v, b.v))
			}
		}
		if a.side == left && m.left && !matched {
			rows = append(rows, rowText(a.time+max(m.hi, 0), a.v, 0))
		}
	}
	slices.Sort(rows)
	return rows
}

func TestAgreesWithBruteForce(t *testing.T) {
	for seed := range uint64(*seeds) {
		random := rand.New(rand.NewPCG(seed, 0))
		coin := func() bool { return random.IntN(2) == 0 }
		m := model{left: coin(), keyed: coin(), condition: coin(), lo: windows.Tick(random.IntN(13)-8) * second}
		m.hi, m.absent = m.lo+windows.Tick(random.IntN(9))*second, m.left && coin()
		r := newRig(t, m.text())
		r.budget = []int64{0, 2000}[random.IntN(2)]
		r.restart()

		var events []event
		watermark := -30 * second
		for i := range int64(120) {
			e := event{random.IntN(2), watermark + windows.Tick(random.IntN(5))*second, random.Int64N(4), i + 1}
			if e.side == right && random.IntN(4) == 0 {
				e.v = 0
			}
			events = append(events, e)
			r.add(e)
			watermark += windows.Tick(random.IntN(5)/3) * second
			if before := r.count; coin() {
				due := r.stage.Due(watermark)
				if r.advance(watermark); r.count > before && !due || r.stage.Due(watermark) {
					t.Fatalf("seed %d: Due was %t, and %d rows came", seed, due, r.count-before)
				}
				r.last = watermark
			}
			switch random.IntN(20) {
			case 0:
				r.save()
			case 1:
				r.save()
				r.restart()
			case 2:
				_, _, err := r.stage.Explain(nil)
				r.check(err)
			}
		}
		r.advance(end)
		if got, want := slices.Sorted(slices.Values(r.rows)), m.rows(events); !slices.Equal(got, want) {
			t.Fatalf("seed %d: %s\n got %q\nwant %q", seed, m.text(), got, want)
		}
		if size := r.stage.Size(); size.Entries != 0 || len(r.letters) > 0 {
			t.Fatalf("seed %d: the state is %+v, and the dead letters are %q", seed, size, r.letters)
		}
	}
}

func TestAFailingConditionMakesOneDeadLetterForEachRow(t *testing.T) {
	r := newRig(t, "a LEFT JOIN b ON DATEDIFF(second, a, b) = 0 AND CAST(CONCAT('x', a.v, b.v) AS bigint) > 0")
	for _, e := range []event{{left, 0, 1, 1}, {left, 0, 1, 2}, {right, 0, 1, 3}} {
		r.add(e)
	}
	r.advance(end)
	if !slices.Equal(r.rows, []string{rowText(0, 1, 0), rowText(0, 2, 0)}) || len(r.letters) != 1 || !strings.Contains(r.letters[0], "CAST(") {
		t.Errorf("rows %q, dead letters %q", r.rows, r.letters)
	}
}

func TestExplainsTheLeftRowsThatWait(t *testing.T) {
	r := newRig(t, "a LEFT JOIN b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 1 AND 60 WHERE b.k IS NULL")
	for _, e := range []event{{left, 0, 1, 1}, {left, 5 * second, 2, 1}, {right, 10 * second, 1, 1}, {left, 10 * second, 1, 1}, {left, 10 * second, 2, 1}} {
		r.add(e)
	}
	r.advance(10 * second) // the last three rows are still being reordered
	for _, c := range []struct {
		k    int64
		at   windows.Tick
		text string
	}{
		{1, 70 * second, "A left row from 1970-01-01T00:00:10.0000000Z has no match so far. Unless a matching right row with a time from " +
			"1970-01-01T00:00:11.0000000Z to 1970-01-01T00:01:10.0000000Z arrives, the left row is written with NULL for the right side."},
		{2, 65 * second, "One more left row is waiting."},
		{0, 65 * second, "2 more left rows are waiting."},
		{3, 0, ""},
	} {
		var key []byte
		if c.k > 0 {
			key = windows.AppendTuple(nil, keyOf(c.k))
		}
		got, ok, err := r.stage.Explain(key)
		if err != nil || ok != (c.text != "") || got.Time != c.at || !strings.HasSuffix(got.Text, c.text) {
			t.Errorf("key %d: %+v, %t, %v", c.k, got, ok, err)
		}
	}
}

// feed adds events in the order of time, and advances the watermark after each event.
func (r *rig) feed(events []event) {
	r.quiet = true
	slices.SortStableFunc(events, func(a, b event) int { return cmp.Compare(a.time, b.time) })
	for _, e := range events {
		r.add(e)
		r.advance(e.time)
	}
}

// burst returns n events of one side and key at equal distances.
func burst(side, n int, k int64, from, step windows.Tick) (events []event) {
	for i := range n {
		events = append(events, event{side, from + windows.Tick(i)*step, k, int64(i + 1)})
	}
	return events
}

func BenchmarkSilentDevices(b *testing.B) {
	r := newRig(b, "a LEFT JOIN b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 1 AND 300 WHERE b.k IS NULL")
	for i := 0; b.Loop(); i++ {
		e := event{left, windows.Tick(i) * windows.Millisecond, int64(i%1000 + 1), 1}
		r.add(e)
		e.side = right
		r.add(e)
		r.advance(e.time)
	}
}
