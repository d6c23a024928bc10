package keyed

import (
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
	"github.com/gemello/gemello/windows/stage"
)

var heldAggregates = []windows.Aggregate{{Kind: windows.TimeAvg}, {Kind: windows.TimeWhen}, {Kind: windows.Increase}, {Kind: windows.LastValue}}

// heldOf makes stages that compute heldAggregates after the aggregates of the rig.
func heldOf(t testing.TB, w windows.Window, valid windows.Tick, report remark.Reporter) func(Options) stage.Stage {
	return func(o Options) stage.Stage {
		o.Aggregates, o.Storage.Remarks = slices.Concat(o.Aggregates, heldAggregates), report
		h, err := NewHeld(HeldOptions{Options: o, Window: w, Valid: valid, Text: func(i int) string { return o.Aggregates[i].Kind.String() }})
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
}

// heldModel computes each window from all rows of its group.
func heldModel(t *testing.T, aggregates []windows.Aggregate, rows []stage.Row, w windows.Window, valid windows.Tick) (results []result) {
	after := windows.Tick(oneIf(w.StartInclusive))
	for key, group := range byKey(rows, wholeKey) {
		for end := w.FirstEnd(group[0].Time); end-w.Size < group[len(group)-1].Time+valid; end += w.Hop {
			start := end - w.Size
			upToEnd := slices.DeleteFunc(slices.Clone(group), func(r stage.Row) bool { return r.Time > end-after })
			if upToEnd[len(upToEnd)-1].Time+valid <= start {
				continue
			}
			inside := slices.DeleteFunc(slices.Clone(upToEnd), func(r stage.Row) bool { return r.Time <= start-after })
			res := aggregate(t, aggregates, append(inside, stage.Row{Key: []byte(key), Values: make([]windows.Value, 5)}), start, end)[0]
			if len(aggregates) > 0 && aggregates[0].Kind == windows.CountAll {
				res.values[0] = windows.BigintOf(int64(len(inside)))
			}
			// The key of a slice without records has the types of the held row.
			if before := len(upToEnd) - len(inside); before > 0 && upToEnd[before-1].Time+valid > start {
				_, firstEnd := w.Slice(start + 1 - after)
				res.floats = res.floats || upToEnd[before-1].KeyFloats.Any() && (len(inside) == 0 || inside[0].Time > firstEnd)
			}
			readings := slices.DeleteFunc(upToEnd, func(r stage.Row) bool { return r.Values[0].IsNull() })
			res.values = append(res.values, seriesModel(readings, start, end, after, valid)...)
			results = append(results, res)
		}
	}
	return results
}

// seriesModel returns the values of heldAggregates, given the readings up to a window's end.
func seriesModel(readings []stage.Row, start, end, after, valid windows.Tick) []windows.Value {
	var area, covered, on, steps float64
	var previous number
	var state *counter
	rule := &stepRule{hold: valid}

	for i, r := range readings {
		x, until := r.Values[0].Float(), min(r.Time+valid, end)
		if r.Values[0].Kind() == windows.Bigint {
			x = float64(r.Values[0].Bigint())
		}
		if i+1 < len(readings) {
			until = min(until, readings[i+1].Time)
		}
		for range until - max(r.Time, start) {
			area, covered, on = area+x, covered+1, on+float64(oneIf(x != 0))
		}

		reading, _ := new(seriesPlan).number(&r.Values[0])
		if i == 0 || r.Time-readings[i-1].Time > valid {
			state = &counter{since: r.Time}
		} else if s := rule.next(state, previous, reading, readings[i-1].Time, r.Time); r.Time > start-after {
			steps += s.size - s.takenBack
		}
		previous = reading
	}

	values := []windows.Value{{}, windows.FloatOf(on / float64(windows.Second)), {}, {}}
	if covered > 0 {
		values[0] = windows.FloatOf(area / covered)
	}
	if n := len(readings); n > 0 && readings[n-1].Time+valid > start {
		values[3] = readings[n-1].Values[0]
	}
	if n := len(readings); n > 0 && readings[n-1].Time > start-after {
		values[2] = windows.FloatOf(steps)
	}
	return values
}

func TestHeldAgreesWithModel(t *testing.T) {
	for seed := range seeds() / 2 {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 3))
			w := windows.Window{Size: windows.Tick(4 + rng.IntN(30)), Hop: windows.Tick(4 + rng.IntN(20)), StartInclusive: seed%2 == 0}
			if seed%3 == 0 {
				w.Hop = w.Size
			}
			valid := windows.Tick(1 + rng.IntN(40))
			checkStage(t, rng, heldOf(t, w, valid, nil), w.Size+valid, func(aggregates []windows.Aggregate, rows []stage.Row) []result {
				return heldModel(t, aggregates, rows, w, valid)
			})
		})
	}
}

func TestAGapIsReportedAfterItsGroupHasExpired(t *testing.T) {
	var got []string
	r := newRig(t, nil, nil, heldOf(t, windows.Window{Size: 10, Hop: 10}, 5, func(e remark.Event) {
		if e.Text == "INCREASE" {
			got = append(got, fmt.Sprint(e.Kind, " ", int64(e.Span)))
		}
	}))
	r.add(1, "d", windows.BigintOf(1))
	r.add(2, "d", windows.StringOf("unavailable"))
	if r.check(r.Advance(100)); r.Size().Entries != 0 || r.Due(windows.MaxTick) {
		t.Errorf("an expired group keeps the stage busy: %+v", r.Size())
	}
	r.save()
	r.open()
	r.add(201, "d", windows.BigintOf(2))
	if r.finish(); !slices.Equal(got, []string{"not_a_number 0", "gap 200"}) {
		t.Errorf("got %q", got)
	}
}

func TestHeldExplainsEachRowUntilTheLast(t *testing.T) {
	r := newRig(t, nil, nil, heldOf(t, windows.Window{Size: 30, Hop: 10}, 15, nil))
	r.add(4, "d", windows.BigintOf(1))
	for watermark := windows.Tick(1); watermark < 60; watermark += 10 {
		r.check(r.Advance(watermark))
		for _, key := range [][]byte{nil, tuple("d")} {
			if p, ok, err := r.Stage.(stage.Explainer).Explain(key); err != nil || ok != (watermark < 40) || ok && p.Time != watermark+9 {
				t.Errorf("at %d, key %q: %+v, %t, %v", watermark, key, p, ok, err)
			}
		}
	}
}

func TestHeldStateDoesNotGrowWithReadingsOrHeldWindows(t *testing.T) {
	var r *rig
	var most int64
	r = newRig(t, countOnly, nil, func(o Options) stage.Stage {
		o.Storage.Work = func() error {
			most = max(most, r.Size().Entries)
			return nil
		}
		return heldOf(t, windows.Window{Size: 1000, Hop: 1000}, 500_000, nil)(o)
	})
	for now := range windows.Tick(1000) {
		r.add(now+1, "d", windows.BigintOf(1))
		r.check(r.Advance(now + 2))
	}
	if rows := len(r.finish()); rows != 501 || most > 2 {
		t.Errorf("got %d rows, and up to %d entries", rows, most)
	}
}

func TestStoredBytesOfAHeldGroup(t *testing.T) {
	h := &Held{plans: make([]seriesPlan, 1)}
	g := &heldGroup{from: 1, last: 2, records: 3, series: []series{{at: 2, time: 4, fresh: true, reading: number{7, true}, sum: 2, encoded: []byte{9}}}}
	if got, want := hex.EncodeToString(h.appendGroup(nil, g)), "01"+"02040300"+"0408"+"010107"+"808080808080808040"+"00"+"0109"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func FuzzDecodeHeldGroup(f *testing.F) {
	h := &Held{plans: []seriesPlan{{}, {rule: &stepRule{largest: 1}}, {rule: &stepRule{}}}}
	f.Add(h.appendGroup(nil, &heldGroup{series: make([]series, 3)}))
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, h.opt.Storage.FormerCounters = range []bool{false, true} {
			if g := new(heldGroup); h.decodeGroup(b, g) == nil && h.decodeGroup(h.appendGroup(nil, g), new(heldGroup)) != nil {
				t.Error("the state of a group cannot be read again")
			}
		}
	})
}
