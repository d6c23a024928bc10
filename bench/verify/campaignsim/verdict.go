package campaignsim

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gemello/gemello/bench/verify"
)

// clockSlack covers the rounding of times, and small steps of the machine's clock.
const clockSlack = 50 * time.Millisecond

// Verdict is the result of Run.
type Verdict struct {
	Nodes, Rounds, Devices, Stages int

	Lost    int // missing offers and outcomes
	Doubled int // devices with more than one offer
	Early   int // stages that began early
	Wrong   int // wrong statuses and counts
	verify.Findings
}

// Passed reports whether each device had one offer and one outcome, and no stage began early.
func (v *Verdict) Passed() bool { return v.Lost+v.Doubled+v.Early+v.Wrong == 0 }

func (v *Verdict) String() string {
	return fmt.Sprintf("%s: %d devices in %d stages (nodes: %d, rounds: %d): %d lost, %d doubled, %d stages early, %d wrong",
		verify.ResultWord(v.Passed()), v.Devices, v.Stages, v.Nodes, v.Rounds, v.Lost, v.Doubled, v.Early, v.Wrong)
}

// judgeDevices checks the offers and the campaign's rows. rows has the statuses of each device's rows.
func (v *Verdict) judgeDevices(ids []string, histories map[string]*history, rows map[string][]string) {
	for _, id := range ids {
		switch h := histories[id]; {
		case h == nil || len(h.offers) == 0:
			v.Findings.Note(&v.Lost, "%s got no offer", id)
		case len(h.offers) > 1:
			v.Findings.Note(&v.Doubled, "the desired properties of %s changed %d times", id, len(h.offers))
		case h.succeeded.IsZero():
			v.Findings.Note(&v.Lost, "the success of %s is not in the hub's events", id)
		case !slices.Equal(rows[id], []string{"succeeded"}):
			v.Findings.Note(&v.Wrong, "%s reported success, but its rows in the campaign are %q", id, rows[id])
		}
	}
	for _, id := range slices.Sorted(maps.Keys(histories)) {
		if !slices.Contains(ids, id) {
			v.Findings.Note(&v.Wrong, "the twin of %s has changed, although the campaign's condition excludes the device", id)
		}
	}
}

// judgeStages checks when each stage began. ends has the number of devices that have had the offer by
// the end of each stage. The order of the offers tells which stage a device belongs to, so a stage with
// too many offers shows as a next stage that began early.
func (v *Verdict) judgeStages(histories map[string]*history, ends []int, wait time.Duration) {
	var offered []*history
	for _, h := range histories {
		if len(h.offers) > 0 {
			offered = append(offered, h)
		}
	}
	slices.SortFunc(offered, func(a, b *history) int { return a.offers[0].Compare(b.offers[0]) })
	start := 0
	for i, end := range ends[:len(ends)-1] {
		if end >= len(offered) {
			return
		}
		began := offered[end].offers[0]
		if ready := firstReady(offered[start:end]); ready.IsZero() || began.Add(clockSlack).Before(ready.Add(wait)) {
			v.Findings.Note(&v.Early, "stage %d began at %s, less than %s after half of stage %d had succeeded with no device installing",
				i+2, began.UTC().Format("15:04:05.000"), wait, i+1)
		}
		start = end
	}
}

// firstReady returns the first time at which half of a stage had succeeded and none of its devices was
// installing, or the zero time.
func firstReady(stage []*history) (first time.Time) {
	for _, candidate := range stage {
		at, succeeded, installing := candidate.succeeded, 0, 0
		if at.IsZero() {
			continue
		}
		for _, h := range stage {
			switch {
			case !h.succeeded.IsZero() && !h.succeeded.After(at):
				succeeded++
			case !h.installing.IsZero() && h.installing.Before(at):
				installing++
			}
		}
		if 2*succeeded >= len(stage) && installing == 0 && (first.IsZero() || at.Before(first)) {
			first = at
		}
	}
	return first
}
