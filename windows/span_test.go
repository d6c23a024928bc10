package windows

import (
	"encoding/json"
	"math"
	"math/bits"
	"math/rand/v2"
	"slices"
	"testing"
)

// tickBits is the model of a set of times. It has a bit for each of the 64 ticks from an origin on.
type tickBits uint64

// filled returns the times from the first to the last of the set.
func (m tickBits) filled() (all tickBits) {
	for i := bits.TrailingZeros64(uint64(m)); i < bits.Len64(uint64(m)); i++ {
		all |= 1 << i
	}
	return all
}

// spanTrial draws spans together with their models, and compares the two.
type spanTrial struct {
	*testing.T
	random *rand.Rand
	origin Tick
}

func eachSpanTrial(t *testing.T, try func(spanTrial)) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, origin := range []Tick{Unset + 1, MinTick - 32, -32, MaxTick - 32, Never - 64} {
		for range 1000 {
			try(spanTrial{T: t, random: random, origin: origin})
		}
	}
}

// draw returns a span that is often empty, and that leaves room for widening it by three ticks.
func (c spanTrial) draw() (_ Span, model tickBits) {
	first := 4 + c.random.IntN(42)
	last := first - 3 + c.random.IntN(16)
	for i := first; i <= last; i++ {
		model |= 1 << i
	}

	if c.random.IntN(2) == 0 {
		return SpanFrom(c.origin+Tick(first), c.origin+Tick(last+1)), model
	}
	return Between(c.origin+Tick(first), c.origin+Tick(last)), model
}

func (c spanTrial) drawList() (list []Span, model tickBits) {
	for range c.random.IntN(7) {
		s, times := c.draw()
		list = append(list, s)
		model |= times
	}
	return list, model
}

func (c spanTrial) wantTimes(name string, got interface{ Has(Tick) bool }, want tickBits) {
	for i := range 64 {
		if got.Has(c.origin+Tick(i)) != (want&(1<<i) != 0) {
			c.Fatalf("%s is %#v, want the ticks %b from %d on", name, got, want, c.origin)
		}
	}
}

func (c spanTrial) wantSet(name string, got Spans, want tickBits) {
	c.wantTimes(name, got, want)
	for i, s := range got {
		if s.IsEmpty() || (i > 0 && s.After <= got[i-1].Until) {
			c.Fatalf("%s is %d, whose spans are empty, touch or are out of order", name, got)
		}
	}
}

func (c spanTrial) wantEqual(name string, got, want any) {
	if got != want {
		c.Fatalf("%s is %#v near %d, want %#v", name, got, c.origin, want)
	}
}

func TestSpanAgreesWithModel(t *testing.T) {
	eachSpanTrial(t, func(c spanTrial) {
		a, inA := c.draw()
		b, inB := c.draw()
		earlier, later := c.random.IntN(4), c.random.IntN(4)

		c.wantTimes("the span", a, inA)
		c.wantTimes("Common", a.Common(b), inA&inB)
		c.wantTimes("Join", a.Join(b), (inA | inB).filled())
		c.wantTimes("Widen", a.Widen(Tick(earlier), Tick(later)), (inA>>earlier | inA<<later).filled())

		c.wantEqual("IsEmpty", a.IsEmpty(), inA == 0)
		c.wantEqual("Overlaps", a.Overlaps(b), inA&inB != 0)
		c.wantEqual("Covers", a.Covers(b), inB&^inA == 0)

		c.wantEqual("First and Last", Between(a.First(), a.Last()), a)
		c.wantEqual("First and End", SpanFrom(a.First(), a.End()), a)
		c.wantEqual("Since and UpTo", Since(a.First()).Common(UpTo(a.Last())), a)
	})
}

func TestSpansAgreeWithModel(t *testing.T) {
	eachSpanTrial(t, func(c spanTrial) {
		list, inSet := c.drawList()
		others, inOthers := c.drawList()
		one, inOne := c.draw()
		set := SpansOf(list...)
		othersBefore := slices.Clone(others)

		c.wantSet("With", set.With(others...), inSet|inOthers)
		c.wantSet("Without", set.Without(others...), inSet&^inOthers)
		c.wantSet("Within", set.Within(one), inSet&inOne)
		c.wantEqual("Overlaps", set.Overlaps(one), inSet&inOne != 0)

		c.wantSet("the set afterwards", set, inSet)
		c.wantEqual("whether the arguments are unchanged", slices.Equal(others, othersBefore), true)
	})
}

func TestSpanOfMillisKeepsItsBounds(t *testing.T) {
	times := []int64{MinTick.Millis(), -2, -1, 0, 1, 2, MaxTick.Millis(), MaxTick.Millis() + 1}
	bounds := append([]int64{math.MinInt64, math.MaxInt64}, times...)
	times = append(times, math.MinInt64, -1<<62, 1<<62)

	for _, from := range bounds {
		for _, to := range bounds {
			s := SpanOfMillis(from, to)
			if s.FromMillis() != from || s.ToMillis() != to || s.IsEmpty() != (from >= to) {
				t.Errorf("[%d, %d) became %d, which is [%d, %d)", from, to, s, s.FromMillis(), s.ToMillis())
			}
			if (Span{}).WithFromMillis(from).WithToMillis(to) != s {
				t.Errorf("[%d, %d) differs if its bounds are set one by one", from, to)
			}
			if from < to && BetweenMillis(from, s.LastMillis()) != s {
				t.Errorf("[%d, %d) has the last millisecond %d", from, to, s.LastMillis())
			}

			for _, ms := range times {
				if want := from <= ms && ms < to; s.HasMillis(ms) != want {
					t.Errorf("[%d, %d) has %d: want %t", from, to, ms, want)
				}
			}
		}
	}
}

func TestExtremeMillisDoNotWrapAround(t *testing.T) {
	for _, ms := range []int64{math.MinInt64, -1 << 62, leastMillis, greatestMillis, 1 << 62, math.MaxInt64} {
		if s := WholeMillisecond(ms); !s.HasMillis(ms) || s.Overlaps(AllTime()) {
			t.Errorf("the millisecond %d became %d", ms, s)
		}
	}
}

func TestSpanEdges(t *testing.T) {
	for _, c := range []struct {
		name      string
		got, want Span
	}{
		{name: "no milliseconds", got: SpanOfMillis(0, 0), want: Span{}},
		{name: "rounding outwards", got: SpanOfMillis(Between(-1, 0).Millis()), want: BetweenMillis(-1, 0)},
		{name: "open bounds", got: SpanFrom(Unset, Never), want: UpTo(Never)},
		{name: "bounds of an empty span", got: Between(5, 6).OuterBounds(Between(9, 8)), want: Between(5, 8)},
		{name: "widening an open side", got: UpTo(0).Widen(Day, Day), want: UpTo(Day)},
		{name: "widening too far", got: AllTime().Widen(Never, Never), want: UpTo(Never)},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %d, want %d", c.name, c.got, c.want)
		}
	}
}

func TestSpanJSON(t *testing.T) {
	const want = `{"after":-9223372036854775808,"until":7}`
	if got, err := json.Marshal(UpTo(7)); err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}
