package join

import (
	"encoding/hex"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
)

const withinAnHour = " JOIN b ON a.k = b.k AND DATEDIFF(hour, a, b) BETWEEN 0 AND 1"

func TestAHotKeyIsBoundedAndReportedOnce(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	const n = 100_000
	for name, c := range map[string]struct {
		from       string
		rightStart windows.Tick
	}{
		"one side after the other": {"a" + withinAnHour, 10 * minute},
		"interleaved":              {"a LEFT" + withinAnHour, 0},
	} {
		r := newRig(t, c.from)
		r.feed(slices.Concat(burst(left, n, 1, 0, windows.Millisecond), burst(right, n, 1, c.rightStart, windows.Millisecond)))
		if r.count < MaxRows || r.count > MaxRows+2*n || len(r.letters) != 1 || !strings.Contains(r.letters[0], "a hot key of the JOIN (a.k)") {
			t.Fatalf("%s: %d rows, dead letters %q", name, r.count, r.letters)
		}
		// Another key is joined as ever, and the hot key recovers. No left row was unmatched.
		r.save()
		r.restart()
		r.count = 0
		r.feed(slices.Concat(burst(left, 1, 2, 20*minute, 0), burst(right, 3, 2, 20*minute, 1), burst(right, 1, 1, 21*minute, 0),
			burst(left, 1, 1, 3*windows.Hour, 0), burst(right, 1, 1, 3*windows.Hour, 0)))
		if r.advance(end); r.count != 4 || len(r.letters) != 1 || r.stage.Size().Entries != 0 {
			t.Errorf("%s: afterwards, %d rows, dead letters %q, state %+v", name, r.count, r.letters, r.stage.Size())
		}
	}
}

func TestComparisonsWithoutMatchesAreBoundedToo(t *testing.T) {
	r := newRig(t, "a"+withinAnHour+" AND a.v + b.v < 0")
	r.stage.limit.comparisons = 1000
	r.feed(slices.Concat(burst(left, 1000, 1, 0, 1), burst(right, 1000, 1, second, 1)))
	if u := r.stage.usage.Peek(windows.AppendTuple(nil, keyOf(1))).Value; !u.hot || u.comparisons > 2001 || len(r.letters) != 1 {
		t.Errorf("usage %+v, dead letters %q", u, r.letters)
	}
}

func TestASearchThatIsCutEmitsNoUnmatchedRow(t *testing.T) {
	r := newRig(t, "a LEFT JOIN b ON a.k = b.k AND DATEDIFF(hour, a, b) BETWEEN -1 AND 0 AND a.v >= b.v WHERE b.k IS NULL")
	r.stage.limit = cost{}
	r.feed(slices.Concat(burst(right, 1000, 1, 0, 1), burst(left, 50, 1, second, 1))) // the matches are the oldest rows
	if r.advance(end); r.count != 0 || len(r.letters) != 1 {
		t.Errorf("%d rows, dead letters %q", r.count, r.letters)
	}
}

func TestOrdinaryJoinsAreNotCut(t *testing.T) {
	for name, c := range map[string]struct {
		from   string
		events []event
		want   int
	}{
		"one row, then many": {"a" + withinAnHour, slices.Concat(burst(left, 1, 1, 0, 0), burst(right, 5000, 1, 1, 1)), 5000},
		"many rows, then one": {"a JOIN b ON DATEDIFF(hour, a, b) BETWEEN 0 AND 1 AND a.v >= b.v",
			slices.Concat(burst(left, 5000, 1, 0, 1), burst(right, 1, 1, second, 0)), 5000},
		"a silent device": {"a LEFT JOIN b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 1 AND 3601 WHERE b.k IS NULL",
			slices.Concat(burst(left, 3000, 1, 0, second), burst(right, 3000, 1, 0, second)), 1},
		"a silent device, with a condition": {"a LEFT" + withinAnHour + " AND b.v > a.v WHERE b.v IS NULL",
			slices.Concat(burst(left, 3000, 1, 0, second), burst(right, 3000, 1, 0, second)), 1},
	} {
		r := newRig(t, c.from)
		r.stage.limit = cost{} // so that these joins must be free
		r.feed(c.events)
		if r.advance(end); r.count != c.want || len(r.letters) > 0 {
			t.Errorf("%s: %d rows, dead letters %q", name, r.count, r.letters)
		}
	}
}

func TestARebuildFromTheReachCutsTheSameRows(t *testing.T) {
	// The key is hot in the last part of each period.
	events := slices.Concat(burst(left, 330, 1, 0, second/120), burst(right, 330, 1, 0, second/120))
	const lost = 2*second + second/2
	run := func(rebuild bool) (rows, letters int) {
		r := newRig(t, "a JOIN b ON a.k = b.k AND DATEDIFF(second, a, b) BETWEEN 0 AND 1 AND (a.v + b.v) % 50 > 0")
		r.stage.limit.rows = 9000
		part := func(from, to windows.Tick) []event {
			return slices.DeleteFunc(slices.Clone(events), func(e event) bool { return e.time < from || e.time >= to })
		}
		from := windows.Tick(0)
		if rebuild {
			from = lost - r.plan().Reach()
		}
		r.feed(part(from, lost))
		r.advance(lost)
		r.count, r.letters = 0, nil
		r.feed(slices.Concat(part(lost, end), burst(right, 100, 1, 2*second+3*second/4, 1)))
		r.advance(end)
		return r.count, len(r.letters)
	}
	rows, letters := run(false)
	if again, lettersAgain := run(true); again != rows || lettersAgain != letters || letters != 1 {
		t.Errorf("%d rows and %d dead letters, but after a rebuild %d and %d", rows, letters, again, lettersAgain)
	}
}

// The example of docs/internals/formats/join.md.
func TestBytesOfUsage(t *testing.T) {
	const want = "00000000000f4240" + "00000000000003e8" + "0000000000000064" + "01"
	u := usage{cost{1_000_000, 1000}, 100, true}
	b := appendUsage(nil, &u)
	var back usage
	if err := decodeUsage(b, &back); hex.EncodeToString(b) != want || err != nil || back != u || decodeUsage(b[1:], &back) == nil {
		t.Errorf("%x decodes to %+v, %v", b, back, err)
	}
}
