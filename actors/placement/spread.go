package placement

import "slices"

// spread chooses the nodes that keep the copies of the partitions.
//
// A copy is in another zone than its owner if it can be. The copies of one owner's partitions
// are spread over the other nodes, so that its death burdens them evenly, and each node keeps
// about as many copies as its weight says. Within these bounds [Rank] decides, so that most
// copies stay where they are when the members change.
type spread struct {
	nodes  map[string]Member
	owners []string   // nodes, by partition
	ranks  [][]string // nodes, by partition
	copies [][]string // nodes, by partition; the next owner first

	load  map[string]int64    // copies, by node
	pairs map[[2]string]int64 // copies, by owner and node
}

// spreadCopies returns up to count nodes for each partition. The members must have a weight and
// different nodes.
func spreadCopies(members []Member, owners []string, count int) [][]string {
	s := &spread{
		nodes: map[string]Member{}, owners: owners, copies: make([][]string, len(owners)),
		load: map[string]int64{}, pairs: map[[2]string]int64{},
	}
	var total int64
	for _, m := range members {
		s.nodes[m.Node] = m
		total += int64(m.Weight)
	}
	owned, claims := map[string]int64{}, claimsOf(members)
	for p, owner := range owners {
		owned[owner]++
		s.ranks = append(s.ranks, Rank(claims, int32(p)))
	}
	for layer := range min(count, len(members)-1) {
		for p, owner := range owners {
			// crowded: the node has its share of the copies of this owner's partitions.
			crowded := func(node string) bool {
				return s.pairs[[2]string{owner, node}]*(total-s.weight(owner)) >= owned[owner]*int64(layer+1)*s.weight(node)
			}
			best := slices.MinFunc(s.open(p), func(a, b string) int {
				if near := s.near(p, a); near != s.near(p, b) {
					return order(!near) - order(near)
				}
				return order(!crowded(a)) - order(!crowded(b))
			})
			s.copies[p] = append(s.copies[p], best)
			s.count(p, best, 1)
		}
		for s.level(layer) {
		}
	}
	return s.copies
}

// level moves one copy of a layer to a node that has clearly fewer for its weight. It reports
// whether there was such a move. Each move lowers the sum of load²/weight, so there is an end.
func (s *spread) level(layer int) bool {
	partition, to, gain := -1, "", int64(0)
	for p, owner := range s.owners {
		from := s.copies[p][layer]
		for _, node := range s.ranks[p] {
			if (s.load[node]+1)*s.weight(from) >= s.load[from]*s.weight(node) || !s.isOpen(p, node) || s.near(p, node) && !s.near(p, from) {
				continue
			}
			if g := s.pairs[[2]string{owner, from}] - s.pairs[[2]string{owner, node}]; partition < 0 || g > gain {
				partition, to, gain = p, node, g
			}
		}
	}
	if partition < 0 {
		return false
	}
	s.count(partition, s.copies[partition][layer], -1)
	s.copies[partition][layer] = to
	s.count(partition, to, 1)
	return true
}

func (s *spread) count(p int, node string, n int64) {
	s.load[node] += n
	s.pairs[[2]string{s.owners[p], node}] += n
}

func (s *spread) weight(node string) int64 { return int64(s.nodes[node].Weight) }

// open returns the nodes that have neither a partition nor a copy of it, by rank.
func (s *spread) open(p int) []string {
	return slices.DeleteFunc(slices.Clone(s.ranks[p]), func(node string) bool { return !s.isOpen(p, node) })
}

func (s *spread) isOpen(p int, node string) bool {
	return node != s.owners[p] && !slices.Contains(s.copies[p], node)
}

// near reports whether a node is in the zone of a partition's owner.
func (s *spread) near(p int, node string) bool {
	zone := s.nodes[node].Zone
	return zone != "" && zone == s.nodes[s.owners[p]].Zone
}
