package placement

import "slices"

// arrange brings the home and the heirs of every partition up to date with the members and the
// owners. Both are the same in all processes that see the same members and checkpoints.
//
// The heirs of a partition whose owner has gone are not chosen anew, because the processes that
// were chosen before have the copies (see survivingHeirs).
func (t *Table) arrange() {
	if t.arranged {
		return
	}
	t.arranged = true
	// Members with a full disk get only what nobody else can take.
	able := t.claimants()
	if slices.ContainsFunc(able, func(m Member) bool { return !m.Full }) {
		able = slices.DeleteFunc(able, func(m Member) bool { return m.Full })
	}
	processOf, nodeOf := map[string]string{}, map[string]string{}
	for _, m := range able {
		processOf[m.Node], nodeOf[m.Process] = m.Process, m.Node
	}
	holders := make([]string, len(t.parts))
	for p := range t.parts {
		at := &t.parts[p]
		if node, stays := nodeOf[at.owner]; stays || at.owner == "" {
			holders[p], at.heirs = node, nil
			continue
		}
		// A new process of the owner's node has the store, so it comes first.
		heirs := append([]string{processOf[at.node]}, t.survivingHeirs(int32(p))...)
		at.heirs = slices.DeleteFunc(heirs, func(heir string) bool { return nodeOf[heir] == "" })
		if len(at.heirs) > 0 {
			holders[p] = nodeOf[at.heirs[0]]
		}
	}
	homes := Assign(claimsOf(able), holders)
	copies := spreadCopies(able, homes, t.heirCount())
	for p := range t.parts {
		at := &t.parts[p]
		at.home = processOf[homes[p]]
		// A partition moves home only when its home has a warm copy.
		wanted := append(at.heirs, at.home)
		for _, node := range copies[p] {
			wanted = append(wanted, processOf[node])
		}
		at.heirs = nil
		for _, process := range append(wanted, t.heirsByRank(at, t.ranked(int32(p)))...) {
			if process != "" && process != at.owner && len(at.heirs) < t.heirCount() && !slices.Contains(at.heirs, process) {
				at.heirs = append(at.heirs, process)
			}
		}
	}
}

// survivingHeirs returns the processes that say they are next for a partition, by rank, and then
// this process if it keeps a further copy.
//
// Each process could remember whom it had chosen. But two that lose sight of each other for a
// moment would each choose itself, stay with that, and both take the partition. With the reports
// they agree again: the first in rank keeps its claim, and the other drops its own.
func (t *Table) survivingHeirs(p int32) []string {
	var heirs []string
	for _, m := range t.ranked(p) {
		h := t.reports[m.Process]
		if self := m.Process == t.self.Process; self && t.isNext(p) || !self && h.fresh() && slices.Contains(h.Next, p) {
			heirs = append(heirs, m.Process)
		}
	}
	if slices.Contains(t.parts[p].heirs, t.self.Process) {
		heirs = append(heirs, t.self.Process)
	}
	return heirs
}

// isNext reports whether this process is the first heir of a partition.
func (t *Table) isNext(p int32) bool { return slices.Index(t.parts[p].heirs, t.self.Process) == 0 }

// heirCount is how many heirs a partition has. Without copies it still has one, so that the
// partitions of a dead owner go where [Table.Successor] has said.
func (t *Table) heirCount() int { return max(1, t.standbys) }

// heirsByRank returns the next processes in rank behind the owner of a partition: those in
// another zone first, and those with a full disk last.
func (t *Table) heirsByRank(at *part, ranked []Member) []string {
	zone := t.left[at.owner].zone
	if owner := t.member(at.owner); owner != nil {
		zone = owner.Zone
	}
	var list []string
	for _, with := range []struct{ full, near bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		for _, m := range ranked {
			near := m.Zone == zone && zone != ""
			if len(list) < t.standbys && m.Process != at.owner && m.Full == with.full && near == with.near {
				list = append(list, m.Process)
			}
		}
	}
	return list
}

// claimants returns the members that may take partitions. Of two processes of one node the
// later in the list counts.
func (t *Table) claimants() []Member {
	var list []Member
	for _, m := range t.members {
		if m.claim() > 0 && !t.out(m.Process) {
			list = append(slices.DeleteFunc(list, func(o Member) bool { return o.Node == m.Node }), m)
		}
	}
	return list
}

func claimsOf(members []Member) []Claimant {
	nodes := make([]Claimant, len(members))
	for i, m := range members {
		nodes[i] = Claimant{m.Node, m.Weight}
	}
	return nodes
}

// ranked returns the members with a claim on a partition by rank.
func (t *Table) ranked(p int32) []Member {
	members := t.claimants()
	list := make([]Member, 0, len(members))
	for _, node := range Rank(claimsOf(members), p) {
		list = append(list, members[slices.IndexFunc(members, func(m Member) bool { return m.Node == node })])
	}
	return list
}

// candidates returns the members that may take a partition, the first one first. While the
// owner stays, that is the partition's home; otherwise it is the first heir.
func (t *Table) candidates(p int32) []Member {
	t.arrange()
	at := &t.parts[p]
	owner := t.member(at.owner)
	stays := owner != nil && !owner.Leaving && !t.out(at.owner)
	if stays && owner.Full && at.home != "" {
		stays = at.home == at.owner // all disks are full
	}
	return t.inOrder(p, !stays)
}

// inOrder returns the members that may take a partition: its home and its heirs, then the others
// by rank, and those with a full disk last.
func (t *Table) inOrder(p int32, heirsFirst bool) []Member {
	t.arrange()
	at := &t.parts[p]
	var first []string
	switch {
	case heirsFirst:
		first = append(slices.Clone(at.heirs), at.home)
	case at.home != "":
		first = append([]string{at.home}, at.heirs...)
	}
	place := func(m Member) int {
		if i := slices.Index(first, m.Process); i >= 0 {
			return i
		}
		return len(first)
	}
	list := t.ranked(p)
	slices.SortStableFunc(list, func(a, b Member) int {
		if a.Full != b.Full {
			return order(b.Full) - order(a.Full)
		}
		return place(a) - place(b)
	})
	return list
}

// order puts what is true first.
func order(first bool) int {
	if first {
		return -1
	}
	return 0
}
