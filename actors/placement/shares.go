package placement

import (
	"cmp"
	"slices"
)

// Assign returns the node that should own each partition; "" if no node has a weight. holders
// names the node that has each partition now, or "". The nodes must have different names.
//
// Every node gets its share by weight, rounded up or down, so equal nodes differ by one
// partition at most. A partition stays with its holder unless the holder has more than its
// share. Among the remaining choices [Rank] decides, so that a node that comes back tends to
// get the partitions whose stores it has.
//
// Carrying out some of the moves does not change the result. Otherwise nodes would build
// copies for moves that never happen.
func Assign(nodes []Claimant, holders []string) []string {
	type choice struct {
		partition int32
		node      string
		held      bool
		rank      int
		score     uint64
	}
	choices := make([]choice, 0, len(nodes)*len(holders))
	for i, holder := range holders {
		p := int32(i)
		for rank, node := range Rank(nodes, p) {
			choices = append(choices, choice{p, node, node == holder, rank, score(node, p)})
		}
	}
	slices.SortFunc(choices, func(a, b choice) int {
		return cmp.Or(order(a.held)-order(b.held), a.rank-b.rank, cmp.Compare(b.score, a.score), cmp.Compare(a.partition, b.partition))
	})
	room, owners := newQuotas(nodes, len(holders)), make([]string, len(holders))
	for _, c := range choices {
		if owners[c.partition] == "" && room.take(c.node) {
			owners[c.partition] = c.node
		}
	}
	return owners
}

// quotas is how many more partitions each node may get.
type quotas struct {
	whole    map[string]int64 // the rest of each node's share, rounded down
	fraction map[string]bool  // the node's share may still be rounded up
	spare    int64            // how many more shares are rounded up
}

func newQuotas(nodes []Claimant, partitions int) *quotas {
	q := &quotas{whole: map[string]int64{}, fraction: map[string]bool{}, spare: int64(partitions)}
	var total int64
	for _, n := range nodes {
		total += int64(max(0, n.Weight))
	}
	for _, n := range nodes {
		if n.Weight > 0 {
			share := int64(partitions) * int64(n.Weight)
			q.whole[n.Node], q.fraction[n.Node] = share/total, share%total != 0
			q.spare -= share / total
		}
	}
	return q
}

// take counts a partition against a node's share. It reports whether there was room.
func (q *quotas) take(node string) bool {
	switch {
	case q.whole[node] > 0:
		q.whole[node]--
	case q.fraction[node] && q.spare > 0:
		q.fraction[node] = false
		q.spare--
	default:
		return false
	}
	return true
}
