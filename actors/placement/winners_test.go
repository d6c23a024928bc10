package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestWhoWinsACut(t *testing.T) {
	node := func(name string, weight, owns int, reaches string) Contender {
		return Contender{Process: name, Weight: weight, Owns: owns, Reaches: strings.Split(reaches, "")}
	}
	aside := func(c Contender) Contender { c.Aside = true; return c }
	for _, c := range []struct {
		name string
		all  []Contender
		want string
	}{
		{"no cut", []Contender{node("a", 1, 8, "bc"), node("b", 1, 0, "ac"), node("c", 0, 0, "ab")}, "abc"},
		{"the owner of all is cut off", []Contender{node("a", 1, 8, ""), node("b", 1, 0, "c"), node("c", 1, 0, "b")}, "bc"},
		{"a heavy node is cut off", []Contender{node("a", 3, 0, ""), node("b", 1, 4, "c"), node("c", 1, 4, "b")}, "a"},
		{"one link", []Contender{node("a", 1, 2, "b"), node("b", 1, 3, "ac"), node("c", 1, 3, "b")}, "bc"},
		{"one end alone reports a link", []Contender{node("a", 1, 3, "bc"), node("b", 1, 3, "ac"), node("c", 1, 2, "b")}, "ab"},
		{"two nodes", []Contender{node("a", 1, 3, ""), node("b", 1, 5, "")}, "b"},
		{"a gateway", []Contender{node("a", 0, 0, ""), node("b", 1, 0, "")}, "b"},
		{"who has stepped aside stays there", []Contender{aside(node("a", 1, 0, "b")), node("b", 1, 8, "ac"), node("c", 1, 0, "b")}, "bc"},
		{"nobody", nil, ""},
	} {
		if got := strings.Join(Winners(c.all), ""); got != c.want {
			t.Errorf("%s: %q wins, want %q", c.name, got, c.want)
		}
	}
}

func randomContenders(rng *rand.Rand, n int, broken float64) []Contender {
	all := make([]Contender, n)
	for i := range all {
		all[i] = Contender{Process: fmt.Sprintf("p%02d", i), Weight: rng.IntN(3), Owns: rng.IntN(3), Aside: rng.IntN(5) == 0}
		for j := range n {
			if j != i && rng.Float64() >= broken {
				all[i].Reaches = append(all[i].Reaches, fmt.Sprintf("p%02d", j))
			}
		}
	}
	return all
}

// sumOf returns the weight and partitions of a group, and whether its members reach each other.
func sumOf(all []Contender, in func(i int) bool) (weight, owns int, whole bool) {
	for i, a := range all {
		if !in(i) {
			continue
		}
		weight, owns = weight+a.Weight, owns+a.Owns
		for j, b := range all {
			if j != i && in(j) && !slices.Contains(a.Reaches, b.Process) {
				return 0, 0, false
			}
		}
	}
	return weight, owns, true
}

func TestWinnersAreTheBestGroupAndStaySo(t *testing.T) {
	for seed := range uint64(1000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		all := randomContenders(rng, 1+rng.IntN(7), rng.Float64()*rng.Float64())
		winners := Winners(all)
		wins := func(i int) bool { return slices.Contains(winners, all[i].Process) }
		weight, owns, whole := sumOf(all, wins)
		if !whole || len(winners) == 0 {
			t.Fatalf("seed %d: the winners %v do not reach each other: %+v", seed, winners, all)
		}
		for set := range 1 << len(all) {
			w, o, whole := sumOf(all, func(i int) bool { return set>>i&1 == 1 })
			if whole && (w > weight || w == weight && o > owns) {
				t.Fatalf("seed %d: group %b beats the winners %v: %+v", seed, set, winners, all)
			}
		}
		for loser := range all {
			if _, _, fits := sumOf(all, func(i int) bool { return wins(i) || i == loser }); fits && !wins(loser) {
				t.Fatalf("seed %d: %s reaches all winners %v, and loses", seed, all[loser].Process, winners)
			}
		}
		rng.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
		if got := Winners(all); !slices.Equal(got, winners) {
			t.Fatalf("seed %d: in another order %v win, not %v", seed, got, winners)
		}
		// The losers step aside and release their partitions, one after the other.
		for i := range all {
			if all[i].Aside = !wins(i); all[i].Aside {
				all[i].Owns = 0
			}
			if got := Winners(all); !slices.Equal(got, winners) {
				t.Fatalf("seed %d: %v win in place of %v: %+v", seed, got, winners, all)
			}
		}
	}
}

// Forty pairs that do not reach each other make 2^40 groups.
func TestTheSearchForWinnersIsBounded(t *testing.T) {
	all := randomContenders(rand.New(rand.NewPCG(1, 1)), 80, 0)
	for i := range all {
		all[i].Reaches = slices.DeleteFunc(all[i].Reaches, func(p string) bool { return p == all[i^1].Process })
	}
	if winners := Winners(all); len(winners) != 40 {
		t.Errorf("%d winners, want one of each pair", len(winners))
	}
}
