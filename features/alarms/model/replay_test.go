package model

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/alarms/conditions"
	"github.com/gemello/gemello/features/alarms/replay"
	"github.com/gemello/gemello/internal/dev/soak"
)

// A replay is what "gemello alarm try" runs. It has one rule, and neither users nor outages.
func TestAReplayAgreesWithTheLiveRuleAndTheModel(t *testing.T) {
	t.Parallel()
	seeds := 40
	if soak.On() {
		seeds = 3000
	}
	noData := 0
	for seed := range seeds {
		random := rand.New(rand.NewPCG(uint64(seed), 3))
		h := Generate(random, Scale{
			Start: 1_767_225_600 * Second, Unit: Second, Steps: 200, WholeHub: true,
			Gaps: []Millis{0, Second, 2 * Second, 5 * Second}, For: []Millis{0, Second, 5 * Second, 20 * Second}, Silent: []Millis{5 * Second, 20 * Second},
			Disorders: []Millis{Second, 3 * Second}, Lags: []Millis{0, 0, 10 * Second, -maxAhead - Second},
		})
		h.End += Minute
		rule := h.Steps[0].Rule
		h.Steps = slices.Concat(h.Steps[:1], slices.DeleteFunc(h.Steps[1:], func(s Step) bool {
			return s.Kind != Send && s.Kind != CreateDevice && s.Kind != DeleteDevice
		}))
		tried := replayOf(t, h, &rule)
		s := &simulation{T: t, Rand: random}
		live := s.play(h, 1+seed%4, false)
		for what, other := range map[string]Outcome{"the live rule": live, "the model": Run(&s.history)} {
			if diff := (Outcome{Events: other.Events}).Diff(tried, h); diff != "" {
				t.Errorf("seed %d: the replay (real) differs from %s: %s", seed, what, diff)
			}
		}
		if rule.NoData > 0 && len(tried.Events) > 0 {
			noData++
		}
	}
	if noData == 0 {
		t.Error("no history had a rule about missing data")
	}
}

func replayOf(t *testing.T, h *History, rule *Rule) Outcome {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	checked, err := conditions.Check(rule.Written())
	must(err)
	r, err := replay.New(replay.Options{Rule: checked})
	must(err)
	twin, err := (&device.Twin{}).AppendBinary(nil)
	must(err)
	r.Start(tick(h.Steps[0].At))
	for i := range h.Steps {
		switch s := &h.Steps[i]; s.Kind {
		case CreateDevice:
			must(r.SetTwin(device.Ref{Device: s.Device}, twin, tick(s.At)))
		case DeleteDevice:
			must(r.SetTwin(device.Ref{Device: s.Device}, nil, tick(s.At)))
		case Send:
			must(r.Apply(0, recordOf(s, int64(i))))
		default:
		}
	}
	return Describe(r.Finish(tick(h.End)).Events, nil)
}
