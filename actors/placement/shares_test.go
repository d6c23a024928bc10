package placement

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

func randomMembers(rng *rand.Rand, n, maxWeight int) []Member {
	list := make([]Member, n)
	for i := range list {
		list[i] = member(fmt.Sprintf("node%x", rng.Uint32()))
		list[i].Weight = 1 + rng.IntN(maxWeight)
	}
	return list
}

func countOf(list []string) map[string]int {
	count := map[string]int{}
	for _, s := range list {
		count[s]++
	}
	return count
}

func differences(a, b []string) (n int) {
	for i := range a {
		if a[i] != b[i] {
			n++
		}
	}
	return n
}

func TestEveryNodeGetsItsShare(t *testing.T) {
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 2))
		nodes, total := claimsOf(randomMembers(rng, 1+rng.IntN(6), 1+rng.IntN(4))), 0
		for _, n := range nodes {
			total += n.Weight
		}
		holders := make([]string, 1+rng.IntN(24))
		for p := range holders {
			if i := rng.IntN(len(nodes) + 1); i < len(nodes) {
				holders[p] = nodes[i].Node
			}
		}
		homes := Assign(nodes, holders)
		had, has := countOf(holders), countOf(homes)
		for _, n := range nodes {
			if share := len(holders) * n.Weight; has[n.Node] < share/total || has[n.Node] > (share+total-1)/total || has[""] > 0 {
				t.Fatalf("seed %d: %v own %v", seed, nodes, has)
			}
		}
		for p, holder := range holders {
			if holder != "" && homes[p] != holder && has[holder] >= had[holder] {
				t.Fatalf("seed %d: %s gives partition %d away and gets another one", seed, holder, p)
			}
		}
		slices.Reverse(nodes)
		for _, p := range rng.Perm(len(holders)) {
			holders[p] = homes[p]
			if got := Assign(nodes, holders); !slices.Equal(got, homes) {
				t.Fatalf("seed %d: after the move of partition %d the homes are %v, not %v", seed, p, got, homes)
			}
		}
	}
}

func TestOnlyThePartitionsOfANodeThatComesOrGoesMove(t *testing.T) {
	for seed := range uint64(200) {
		rng := rand.New(rand.NewPCG(seed, 3))
		nodes := claimsOf(randomMembers(rng, 2+rng.IntN(6), 1))
		before := Assign(nodes[1:], make([]string, 1+rng.IntN(32)))
		with := Assign(nodes, before)
		share := countOf(with)[nodes[0].Node]
		if moves := differences(before, with); moves != share {
			t.Fatalf("seed %d: %d moves for a new node that gets %d partitions", seed, moves, share)
		}
		if moves := differences(with, Assign(nodes[1:], with)); moves != share {
			t.Fatalf("seed %d: %d moves for a lost node that had %d partitions", seed, moves, share)
		}
	}
}

func TestCopiesAreSpreadEvenly(t *testing.T) {
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 4))
		members, count := randomMembers(rng, 2+rng.IntN(5), 1), 1+rng.IntN(2)
		owners := Assign(claimsOf(members), make([]string, 4+rng.IntN(29)))
		copies := spreadCopies(members, owners, count)
		for p, nodes := range copies {
			if len(countOf(nodes)) != min(count, len(members)-1) || slices.Contains(nodes, owners[p]) {
				t.Fatalf("seed %d: partition %d of %s has copies on %v", seed, p, owners[p], nodes)
			}
		}
		var loads []int
		for _, m := range members {
			loads = append(loads, countOf(slices.Concat(copies...))[m.Node])
		}
		if slices.Max(loads)-slices.Min(loads) > count {
			t.Errorf("seed %d: equal nodes keep %v copies, %d of each partition", seed, loads, count)
		}
	}
}

func TestCopiesAreInAnotherZoneEvenIfThatIsUneven(t *testing.T) {
	members := randomMembers(rand.New(rand.NewPCG(1, 5)), 4, 1)
	for i := range members {
		members[i].Zone = []string{"west", "east", "east", "east"}[i]
	}
	owners := Assign(claimsOf(members), make([]string, 16))
	for p, nodes := range spreadCopies(members, owners, 1) {
		if west := members[0].Node; (owners[p] == west) == (nodes[0] == west) {
			t.Errorf("partition %d and its copy are in one zone", p)
		}
	}
}
