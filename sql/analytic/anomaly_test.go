package analytic

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func detector(kind sql.AnalyticKind, confidence float64, history int64) sql.AnalyticCall {
	c := call(kind, windows.Tick(history+1)*windows.Second, history)
	c.Confidence, c.Spikes, c.Dips, c.SkipNulls = confidence, true, true, true
	return c
}

// anomalies feeds one value a second, and returns the places of the anomalies.
func anomalies(t *testing.T, c sql.AnalyticCall, n int, value func(i int) float64) (found []int) {
	t.Helper()
	r := newRig(t, 1<<30, c)
	r.quiet = true
	for i := range n {
		r.feed(windows.Tick(i)*windows.Second, "", windows.FloatOf(value(i)))
		fields := r.newest[0].Record().Fields
		score := fields[1].Value
		if score.IsNull() != (i < learningValues) || score.Float()-score.Float() != 0 {
			t.Fatalf("value %d has the score %s", i, show(score))
		}
		if fields[0].Value.Bigint() == 1 {
			found = append(found, i)
		}
	}
	return found
}

func TestSpikesAndDipsFollowTheMode(t *testing.T) {
	value := func(i int) float64 { return 20 + float64(i%5)/10 + map[int]float64{50: 1000, 70: -40, 90: 40}[i] }
	for _, c := range []struct {
		spikes, dips bool
		want         []int
	}{{true, false, []int{50, 90}}, {false, true, []int{70}}, {true, true, []int{50, 70, 90}}} {
		d := detector(sql.AnalyticSpikeAndDip, 95, 120)
		d.Spikes, d.Dips = c.spikes, c.dips
		if got := anomalies(t, d, 200, value); !slices.Equal(got, c.want) {
			t.Errorf("spikes %t, dips %t: got %v, want %v", c.spikes, c.dips, got, c.want)
		}
	}
}

func TestGlitchesDoNotHideALaterSpike(t *testing.T) {
	for _, glitches := range []map[int]float64{{40: 32767}, {40: 1e300}, {40: 32767, 41: -32768, 42: -32768, 43: -32768, 44: -32768}} {
		value := func(i int) float64 { return 20 + float64(i%5)/10 + glitches[i] + map[int]float64{90: 40}[i] }
		d := detector(sql.AnalyticSpikeAndDip, 95, 120)
		d.Dips = false
		if got, want := anomalies(t, d, 100, value), []int{40, 90}; !slices.Equal(got, want) {
			t.Errorf("glitches %v: got %v, want %v", glitches, got, want)
		}
	}
}

func TestTailProbabilityOfTwoValues(t *testing.T) {
	// The mean absolute deviation is 1, so the bandwidth is 1.06 * sqrt(pi/2) * 2^-0.2 = 1.15654.
	// The distances are 2.59395 and 0.86465 bandwidths, with the tails 0.004744 and 0.193616.
	if p, above := tailProbability([]float64{-1, 1}, 2); !above || math.Abs(p-0.19836) > 1e-4 {
		t.Errorf("got %v and %t", p, above)
	}
}

func TestChangePointFindsSteps(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, history := range []int64{20, 120, 600} {
		for _, step := range []float64{-10, 10} {
			for _, noise := range []float64{0, 1} {
				at := int(history) + 50
				found := anomalies(t, detector(sql.AnalyticChangePoint, 95, history), at+50, func(i int) float64 {
					return noise*random.NormFloat64() + step*float64(min(i/at, 1))
				})
				if !slices.ContainsFunc(found, func(i int) bool { return i >= at && i < at+10 }) || noise == 0 && found[0] < at {
					t.Errorf("history %d, step %v at %d, noise %v: found %v", history, step, at, noise, found)
				}
			}
		}
	}
}

func TestDetectorsRarelyRaiseFalseAlarms(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	noise := func(int) float64 { return random.NormFloat64() }
	if found := anomalies(t, detector(sql.AnalyticSpikeAndDip, 95, 120), 3000, noise); len(found) > 150 {
		t.Errorf("%d of 3000 values are spikes or dips at a confidence of 95", len(found))
	}
	if found := anomalies(t, detector(sql.AnalyticChangePoint, 95, 120), 3000, noise); len(found) > 2 {
		t.Errorf("noise has the change points %v", found)
	}
	spike := func(i int) float64 { return 0.1 + map[int]float64{150: 100}[i] }
	if found := anomalies(t, detector(sql.AnalyticChangePoint, 80, 120), 300, spike); len(found) > 0 {
		t.Errorf("a single spike gives the change points %v", found)
	}
	if found := anomalies(t, detector(sql.AnalyticSpikeAndDip, 80, 120), 300, spike); !slices.Equal(found, []int{150}) {
		t.Errorf("a constant series with one spike has the anomalies %v", found)
	}
}

func TestScoresStayFinite(t *testing.T) {
	extremes := func(i int) float64 { return []float64{math.MaxFloat64, -math.MaxFloat64, math.MaxFloat64, 5e-324}[i%4] }
	anomalies(t, detector(sql.AnalyticSpikeAndDip, 95, 20), 50, extremes)
	if found := anomalies(t, detector(sql.AnalyticChangePoint, 100, 400), 1500, func(i int) float64 { return float64(i) }); len(found) > 0 {
		t.Errorf("at a confidence of 100, there are the anomalies %v", found)
	}
}
