package rowid

import "slices"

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

// SharesRun reports whether two rows are of one run, and may both be partial.
func (r Rank) SharesRun(other Rank) bool {
	sameRun := r.Version-uint64(r.Revision) == other.Version-uint64(other.Revision)
	return sameRun && r.Part != 0 && other.Part != 0
}

// Beside reports whether two rows are partial rows of one run, so that neither replaces the other.
func (r Rank) Beside(other Rank) bool { return r.SharesRun(other) && r.Part != other.Part }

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

// Newest returns the rows of one identity that count after a later record. It reuses the slice of
// the rows that have counted so far.
func Newest[Row any](rows []Row, later Row, rankOf func(Row) Rank) []Row {
	rank := rankOf(later)
	for _, row := range rows {
		if earlier := rankOf(row); !rank.Replaces(earlier) && !rank.Beside(earlier) {
			return rows
		}
	}
	rows = slices.DeleteFunc(rows, func(row Row) bool { return rank.Replaces(rankOf(row)) })
	return append(rows, later)
}
