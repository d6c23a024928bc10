package rowid

// Rank has the fields of a [Label] that decide between the rows of one identity.
//
// Usually one row of an identity counts. The exception is a group whose records are in several partitions
// of a topic, after a wrong key setting or added partitions. Each partition then writes a partial row.
// Those rows count together, until a later run or a repair replaces all of them.
//
// Why the writer does not mark partial rows: a partition cannot know what other partitions hold.
type Rank struct {
	Version    uint64
	Revision   uint32
	Part       uint32
	Incomplete bool
}

// sharesRun reports whether two rows are of one run, and may both be partial.
func (r Rank) sharesRun(other Rank) bool {
	sameRun := r.Version-uint64(r.Revision) == other.Version-uint64(other.Revision)
	return sameRun && r.Part != 0 && other.Part != 0
}

// Beside reports whether two rows are partial rows of one run, so that neither replaces the other.
func (r Rank) Beside(other Rank) bool { return r.sharesRun(other) && r.Part != other.Part }

// Replaces reports whether a row replaces an earlier record.
func (r Rank) Replaces(earlier Rank) bool { return !r.Beside(earlier) && r.Beats(earlier) }

// Beats compares a row with an earlier record, whatever their parts. A complete row beats an incomplete row.
// Then the greater version wins, and then the later record.
func (r Rank) Beats(earlier Rank) bool {
	if r.Incomplete != earlier.Incomplete {
		return earlier.Incomplete
	}
	return r.Version >= earlier.Version
}

// Newest decides which of the n records of one identity count. rankOf gives their ranks, the earliest record
// first. Newest calls visit for each record in that order, and does not ask for its rank afterwards.
//
// The result is that of [Rank.Replaces], without comparing all pairs of partial rows. n must be positive.
func Newest(n int, rankOf func(i int) Rank, visit func(i int, counts bool)) {
	best := rankOf(0)
	winners := map[uint32]int{best.Part: 0} // by Part
	first := 0                              // the winners before this position are replaced

	for i := 1; i < n; i++ {
		rank := rankOf(i)
		rival, found := winners[rank.Part]
		hasRival := found && rival >= first

		switch {
		case !rank.sharesRun(best): // a row of another run replaces all winners or none
			if rank.Beats(best) {
				winners[rank.Part] = i
				first = i
			}
		case !hasRival || rank.Beats(rankOf(rival)): // a partial row competes only within its part
			winners[rank.Part] = i
		}

		if rank.Beats(best) {
			best = rank
		}
	}

	for i := range n {
		visit(i, i >= first && winners[rankOf(i).Part] == i)
	}
}
