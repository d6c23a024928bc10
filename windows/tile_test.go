package windows

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// fleetRows runs windows of eight slices over keys of which each slice has a share, and returns
// their rows, bit for bit, and whether stacks merged any window.
func fleetRows(t *testing.T, b *Budget, percent int, value func(*rand.Rand) Value) (rows []string, stacked bool) {
	t.Helper()
	aggregates := []Aggregate{{Kind: CountAll}, {Kind: Sum}, {Kind: Min}, {Kind: Max}, {Kind: Var}}
	o, err := New(Options{Window: Window{Size: 8 * Second, Hop: Second, Origin: Origin}, Aggregates: aggregates, Budget: b})
	if err != nil {
		t.Fatal(err)
	}
	emit := func(r *Result) error {
		rows = append(rows, fmt.Sprintf("%d %x %x", r.End, r.Key, AppendTuple(nil, r.Values...)))
		return nil
	}
	random := rand.New(rand.NewPCG(3, 4))
	for hop := range Tick(12) {
		for _, k := range random.Perm(2*tileRanks + 50) {
			if random.IntN(100) < percent {
				o.Add(0, hop*Second+1, testKey(k), []Value{value(random)})
			}
		}
		if err := o.Fire((hop+1)*Second+1, emit); err != nil {
			t.Fatal(err)
		}
		stacked = stacked || o.stacks.valid
	}
	return rows, stacked
}

// Semantics 8.3. A budget without room for stacks makes the operator merge every window in tiles.
func TestTilesGiveTheRowsOfStacks(t *testing.T) {
	float := func(r *rand.Rand) Value { return FloatOf(r.NormFloat64() * 1e3) }
	bigint := func(r *rand.Rand) Value { return BigintOf(r.Int64N(100)) }
	mixed := func(r *rand.Rand) Value {
		return []Value{float(r), bigint(r), StringOf(string(rune('a' + r.IntN(26)))), {}}[r.IntN(4)]
	}
	for name, value := range map[string]func(*rand.Rand) Value{"float": float, "bigint": bigint, "mixed": mixed} {
		want, stacked := fleetRows(t, nil, 60, value)
		got, denied := fleetRows(t, NewBudget(1), 60, value)
		if !stacked || denied {
			t.Fatalf("%s: stacks without a budget: %v, with a full budget: %v", name, stacked, denied)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: %s", name, firstDifference(got, want))
		}
	}
}

func TestKeysThatRarelySendGetNoStacks(t *testing.T) {
	rows, stacked := fleetRows(t, nil, 10, func(*rand.Rand) Value { return FloatOf(1) })
	if len(rows) == 0 || stacked {
		t.Errorf("%d rows; stacks: %v", len(rows), stacked)
	}
}
