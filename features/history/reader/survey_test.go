package reader

import (
	"slices"
	"testing"
)

func TestTheLogHasFewPiecesAndNewRecordsChangeFewOfThem(t *testing.T) {
	var q query
	var read int64
	for _, p := range q.appendPieces(nil, 0, nil, 77, 100_000) {
		read += p.to - p.from
	}
	if read != 100_000-77 {
		t.Errorf("the pieces of a short log have %d offsets", read)
	}
	const end = 1_000_000_007
	before, after := q.appendPieces(nil, 0, nil, 77, end), q.appendPieces(nil, 0, nil, 77, end+100)
	same := func(a, b *logPart) bool { return a.from == b.from && a.to == b.to }
	if len(after) > 48 || after[0].to != end+100 || !slices.EqualFunc(before[1:], after[1:], same) {
		t.Errorf("%d pieces have become %d other pieces", len(before), len(after))
	}
}
