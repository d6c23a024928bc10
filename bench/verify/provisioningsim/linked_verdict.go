package provisioningsim

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/gemello/gemello/bench/verify"
)

// A share may differ from its weight's by shareTolerance once there are enoughDevices.
const (
	shareTolerance = 0.03
	enoughDevices  = 4000
)

// LinkedVerdict is the result of RunLinked.
type LinkedVerdict struct {
	Devices, Moves int
	Shares         []float64 // of each hub
	Kills          int       // of the provisioning node
	Steps          int       // at which a kill has interrupted a move

	mu                                 sync.Mutex // guards the following while moves are checked
	Unassigned, Uneven, Doubled, Wrong int
	verify.Findings
}

// Passed reports whether the shares follow the weights, and every device was always on at most one hub
// and arrived unchanged.
func (v *LinkedVerdict) Passed() bool { return v.Unassigned+v.Uneven+v.Doubled+v.Wrong == 0 }

func (v *LinkedVerdict) String() string {
	return fmt.Sprintf("%s: %d devices with the shares %s; %d moves interrupted at %d steps by %d kills: %d unassigned, %d uneven, %d doubled, %d wrong",
		verify.ResultWord(v.Passed()), v.Devices, v.shares(), v.Moves, v.Steps, v.Kills, v.Unassigned, v.Uneven, v.Doubled, v.Wrong)
}

func (v *LinkedVerdict) shares() string {
	texts := make([]string, len(v.Shares))
	for i, share := range v.Shares {
		texts[i] = fmt.Sprintf("%.1f%%", 100*share)
	}
	return strings.Join(texts, ", ")
}

func (v *LinkedVerdict) note(count *int, format string, args ...any) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.Findings.Note(count, format, args...)
}

// judgeSpread compares what the devices were told with the devices that each hub has.
func (v *LinkedVerdict) judgeSpread(hosts []string, outcomes []outcome, stored [][]storedDevice) {
	found, total := map[string][]string{}, 0
	for hub, devices := range stored {
		total += linkedWeights()[hub]
		for _, d := range devices {
			found[d.DeviceID] = append(found[d.DeviceID], hosts[hub])
			if twin := sections(d.twin.Tags, d.twin.Properties.Desired); twin != "["+initialTags+","+initialDesired+"]" {
				v.note(&v.Wrong, "%s has the tags and desired properties %s instead of its initial twin", d.DeviceID, twin)
			}
		}
	}
	for i, o := range outcomes {
		switch id := fleetDeviceID(i); {
		case o.err != nil:
			v.note(&v.Unassigned, "%s could not register: %v", id, o.err)
		case len(found[id]) > 1:
			v.note(&v.Doubled, "%s is on the hubs %v", id, found[id])
		case !slices.Contains(found[id], o.Hub):
			v.note(&v.Wrong, "%s was assigned to %s, but is on %v", id, o.Hub, found[id])
		}
	}
	tolerance := shareTolerance
	if len(outcomes) < enoughDevices {
		tolerance = 3 / math.Sqrt(float64(len(outcomes))) // six standard deviations
	}
	for hub, devices := range stored {
		share, want := float64(len(devices))/float64(len(outcomes)), float64(linkedWeights()[hub])/float64(total)
		if v.Shares = append(v.Shares, share); math.Abs(share-want) > tolerance {
			v.note(&v.Uneven, "%s has %.1f%% of the devices instead of %.0f%%", hosts[hub], 100*share, 100*want)
		}
	}
}

// judgeKill checks a device whose move was interrupted. states has the device on each hub.
func (v *LinkedVerdict) judgeKill(m *move, states []deviceState) {
	accepting := slices.DeleteFunc(slices.Clone(states), func(s deviceState) bool { return !s.accepted })
	switch {
	case len(accepting) > 1:
		v.note(&v.Doubled, "%d hubs accept %s after a kill %s", len(accepting), m.id, m.heldAt)
	case len(accepting) == 1 && accepting[0] != m.want:
		v.note(&v.Wrong, "a hub accepts %s as %+v instead of %+v after a kill %s", m.id, accepting[0], m.want, m.heldAt)
	case !slices.ContainsFunc(states, func(s deviceState) bool { return s.twin == m.want.twin }):
		v.note(&v.Wrong, "no hub has the twin of %s after a kill %s", m.id, m.heldAt)
	}
}

// judgeArrival checks that a device is on the given hub alone, and is as it was before it moved. It
// reports whether that is so.
func (v *LinkedVerdict) judgeArrival(m *move, hub int, states []deviceState, when string) bool {
	if states[hub] != m.want || m.want.accepted != (m.want.status == "enabled") {
		v.note(&v.Wrong, "%s is %+v instead of %+v %s", m.id, states[hub], m.want, when)
		return false
	}
	for other, s := range states {
		if other != hub && s != (deviceState{}) {
			v.note(&v.Doubled, "%s is also on hub %d %s", m.id, other+1, when)
			return false
		}
	}
	return true
}
