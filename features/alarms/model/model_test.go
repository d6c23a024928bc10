package model

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/internal/dev/soak"
)

const longestSilence = 2 * Hour

// compare plays the history of a seed, and returns how the outcome differs from the model's.
func compare(t *testing.T, seed int, f fault) (diff string, events []alarm.Event) {
	random := rand.New(rand.NewPCG(uint64(seed), 1))
	scale := Scale{
		Start: 1_767_225_600 * Second, Unit: Second, Steps: 200, WholeHub: true,
		Gaps:      []Millis{0, 0, Second, Second, 2 * Second, 5 * Second, 10 * Second},
		For:       []Millis{0, 0, Second, 5 * Second, 20 * Second},
		Silent:    []Millis{5 * Second, 20 * Second, Minute},
		Disorders: []Millis{Second, 5 * Second, 15 * Second},
		Lags:      []Millis{0, 0, 0, 10 * Second, 2 * Hour, -10 * Second, -maxAhead, -maxAhead - Second},
	}
	rest := 2 * Minute
	if seed%3 == 0 { // hours, in which clocks are forgotten and long silences end
		scale.Unit, scale.Steps, rest = timerGrace, 100, 3*Hour
		scale.Gaps = append(slices.Repeat([]Millis{0, 5 * Second, Minute, 5 * Minute}, 5), 30*Minute, Hour)
		scale.For, scale.Silent = []Millis{0, Minute, 5 * Minute, 90 * Minute}, []Millis{10 * Minute, Hour, 80 * Minute, longestSilence}
		scale.Disorders, scale.Lags = []Millis{5 * Second, Minute, 10 * Minute}, []Millis{0, 0, 0, 2 * Hour, -maxAhead, -6 * Minute}
	}
	h := Generate(random, scale)
	h.End += rest + 10*Minute
	s := &simulation{T: t, Rand: random, fault: f}
	got := s.play(h, 1+seed%8, seed%5 > 0)

	s.history.Excused = func(r *Rule, key string, heard, now Millis) bool {
		onlyTwinJudged := slices.ContainsFunc(s.history.Outages, func(o Outage) bool {
			return now > max(o.Watermark, o.Sent[key]) && now <= o.Judged[key]
		})
		mayBeLate := onlyTwinJudged || (r.Wait() > Hour && now < s.history.latestSilence(r, heard, now))
		return mayBeLate && !Raised(s.events, r.Name, key, now)
	}
	return Run(&s.history).Diff(got, &s.history), s.events
}

// latestSilence returns when a rule of more than an hour must raise an alarm. After a restart, it may be
// an eighth of its time late. If the rule got its time or key only afterwards, it may count from the restart.
func (h *History) latestSilence(r *Rule, heard, now Millis) (latest Millis) {
	for _, o := range h.Outages[1:] {
		if o.To < heard || o.Watermark >= now {
			continue
		}
		var then Rule
		for _, s := range h.Steps {
			if s.At <= o.Watermark && s.Rule.Name == r.Name && (s.Kind == Apply || s.Kind == DeleteRule) {
				then = s.Rule
			}
		}
		if then.Wait() != r.Wait() || then.BySite != r.BySite {
			heard = o.To
		}
		latest = heard + r.Wait() + longestSilence/8
	}
	return latest
}

func TestTheTrackerAgreesWithTheModel(t *testing.T) {
	seeds := 30
	if soak.On() {
		seeds = 3000
	}
	seen := map[string]bool{}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			diff, events := compare(t, seed, "")
			if diff != "" {
				t.Error(diff)
			}
			for _, e := range events {
				seen[string(e.State)+string(e.Reason)] = true
				seen[fmt.Sprint("muted ", e.Muted)], seen[fmt.Sprint("flapping ", e.Flapping)] = true, true
			}
		})
	}
	// There are three states, five reasons for clearing, two states of missing data, and two values for each of two marks.
	if len(seen) != 14 {
		t.Errorf("the histories have led to only these kinds of events: %v", seen)
	}
}

func TestTheModelNoticesPlantedFaults(t *testing.T) {
	for _, f := range []fault{losesRecords, keepsEvents, ignoresOrder, hastyTimers, hidesUnfit, hidesOutages} {
		noticed := false
		for seed := 0; seed < 60 && !noticed; seed++ {
			diff, _ := compare(t, seed, f)
			noticed = diff != ""
		}
		if !noticed {
			t.Errorf("the model does not notice that %s", f)
		}
	}
}
