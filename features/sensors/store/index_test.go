package store

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
)

// describe returns everything that the store reads from an index.
func describe(x *index) string {
	ids := func(t table) (all []string) {
		for a := range t.all() {
			all = append(all, string(a.stored))
		}
		return all
	}

	text := fmt.Sprintln(ids(x.sensors), ids(x.reserved), x.gateways)
	for _, r := range x.sorted() {
		text += fmt.Sprintln(r.Name, r.created, ids(r.sensors), slices.Index(x.byGateway[r.gateway()], r))
	}
	return text
}

func TestAnIndexOfManyChangesEqualsOneThatIsBuiltAtOnce(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	rules, assignments := map[string][]byte{}, map[string][]byte{}

	x := &index{}
	for step := range 3000 {
		if name := pick("r", "s"); random.IntN(4) == 0 {
			r := Rule{Name: name, Via: pick("g", "h"), Template: "t/{deviceId}", Prefix: pick("p", "q")}
			rules[rulePrefix+name] = rest.Marshal(&rule{Version: formatVersion, Rule: r})
		} else if random.IntN(20) == 0 {
			delete(rules, rulePrefix+name)
		}

		changed := map[string][]byte{}
		for range random.IntN(4) {
			a := Assignment{Rule: pick("r", "s"), Name: pick("a", "b"), DeviceID: pick("pa", "pb", "qa", "other"), Generation: pick("", "1"), Via: pick("g", "h"), Created: random.IntN(2) == 0}
			for key, value := range assignments { // as in Assign, a rule has one device for a name
				if old := decodeSensor(value); old.Rule == a.Rule && old.Name == a.Name {
					changed[key] = nil
					delete(assignments, key)
				}
			}
			if e := a.entry(""); random.IntN(4) > 0 {
				changed[e.Key], assignments[e.Key] = e.Value, e.Value
			}
		}

		whole := settings.SensorChanges{Rules: maps.Clone(rules), Assignments: maps.Clone(assignments), Whole: true}
		changes := settings.SensorChanges{Rules: whole.Rules, Assignments: changed}
		if random.IntN(10) == 0 {
			changes = whole
		}

		previous, before := x, describe(x)
		x = x.next(changes)
		if got, want := describe(x), describe(new(index).next(whole)); got != want {
			t.Fatalf("step %d gives\n%swant\n%s", step, got, want)
		}
		if describe(previous) != before {
			t.Fatalf("step %d changes the previous index", step)
		}
	}
}

func TestOneMoreSensorCopiesLittleOfTheIndex(t *testing.T) {
	rules := map[string][]byte{rulePrefix + "z": rest.Marshal(&rule{Version: formatVersion, Rule: zigbee(MaxSensors)})}
	sensors := func(from, to int) settings.SensorChanges {
		c := settings.SensorChanges{Rules: rules, Assignments: map[string][]byte{}}
		for i := from; i < to; i++ {
			e := Assignment{Rule: "z", Name: fmt.Sprint(i), DeviceID: fmt.Sprint("z-", i), Generation: "1", Via: "gw"}.entry("")
			c.Assignments[e.Key] = e.Value
		}
		return c
	}
	allocations := func(fleet int) float64 {
		x, one := new(index).next(sensors(0, fleet)), sensors(fleet, fleet+1)
		return testing.AllocsPerRun(5, func() { x.next(one) })
	}

	if few, many := allocations(200), allocations(10_000); many > 2*few {
		t.Errorf("a new sensor takes %v allocations beside 200 sensors, and %v beside 10,000", few, many)
	}
}
