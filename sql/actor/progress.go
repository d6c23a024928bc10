package actor

import (
	"cmp"
	"slices"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

// Position is the place of a row in the order in which actors get their rows. The zero Position is
// before all rows.
type Position struct {
	Time   windows.Tick
	Origin int32
	Offset int64
	// Number counts from 1 among the rows that are equal in the other fields, such as those of one APPLY.
	Number int64
}

// next returns the position of the row that follows p.
func (p Position) next(row *stage.Row) Position {
	if p.Time != row.Time || p.Origin != row.Origin || p.Offset != row.Offset {
		return Position{row.Time, row.Origin, row.Offset, 1}
	}
	p.Number++
	return p
}

// covers reports whether the row at o is not after p.
func (p Position) covers(o Position) bool {
	return p.Number > 0 && cmp.Or(cmp.Compare(o.Time, p.Time), cmp.Compare(o.Origin, p.Origin), cmp.Compare(o.Offset, p.Offset), cmp.Compare(o.Number, p.Number)) <= 0
}

// Progress says which rows the actors of one partition have had. It is the value of ProgressKey.
type Progress struct {
	Last Position
	// Earlier has one list for each restore: the last positions of all shuffle partitions in the backup.
	// A restored pipeline reads a topic again, and its keys may be on other partitions than before.
	Earlier [][]Position
}

// covers reports whether the actor of a key has had the row at a position.
func (p *Progress) covers(key []byte, at Position) bool {
	for _, list := range p.Earlier {
		// The numbers of equal rows depend on which keys share a partition.
		if list[stage.Hash(key)%uint64(len(list))].covers(Position{at.Time, at.Origin, at.Offset, 1}) {
			return true
		}
	}
	return p.Last.covers(at)
}

// prune drops the earlier positions that no row can be at any more.
func (p *Progress) prune() {
	p.Earlier = slices.DeleteFunc(p.Earlier, func(list []Position) bool {
		return !slices.ContainsFunc(list, func(o Position) bool { return o.Number > 0 && (p.Last.Number == 0 || o.Time >= p.Last.Time) })
	})
}

// Append appends the encoding of the progress.
func (p *Progress) Append(dst []byte) []byte {
	add := func(at Position) { dst = appendNumbers(dst, int64(at.Time), int64(at.Origin), at.Offset, at.Number) }
	dst = append(dst, formatVersion)
	add(p.Last)
	for _, list := range p.Earlier {
		dst = appendNumbers(dst, int64(len(list)))
		for _, at := range list {
			add(at)
		}
	}
	return dst
}

// DecodeProgress reads what [Progress.Append] has written.
func DecodeProgress(b []byte) (Progress, error) {
	r := newReader(b)
	next := func() Position { return Position{windows.Tick(r.number()), int32(r.number()), r.number(), r.number()} }
	p := Progress{Last: next()}
	for len(r.rest) > 0 {
		n := r.number()
		if n <= 0 || n > int64(len(r.rest)) {
			return p, errRecord
		}
		list := make([]Position, n)
		for i := range list {
			list[i] = next()
		}
		p.Earlier = append(p.Earlier, list)
	}
	return p, r.err
}
