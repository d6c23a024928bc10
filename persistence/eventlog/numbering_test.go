package eventlog

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/persistence/offsetgap"
)

func TestGapsGrowExpireAndStayFew(t *testing.T) {
	n := (&Numbering{Next: 5, Unnumbered: 9}).WithGap(Range{High: 20})
	shared := n
	n = n.WithGap(Range{High: 50})
	if want := []Gap{{20, 50, 5}}; !slices.Equal(n.Gaps, want) || n.Unnumbered != 0 || shared.Gaps[0].To != 20 {
		t.Fatalf("got %+v after %+v, want the gaps %v", n, shared, want)
	}
	end := int64(50)
	for i := range int64(2 * MaxGaps) {
		n.Next++
		n = n.WithGap(Range{High: end + 10})
		end += 10 + 1 + i%20
		n = n.WithGap(Range{High: end})
	}
	if len(n.Gaps) != MaxGaps || n.Gaps[0] != (Gap{20, 50, 5}) || n.Gaps[MaxGaps-1].To != end {
		t.Errorf("the longest or the newest gap is missing from %d gaps: %v", len(n.Gaps), n.Gaps)
	}
	n.Next++
	if n = n.WithGap(Range{Start: end, High: end + 10}); len(n.Gaps) != 1 {
		t.Errorf("gaps remain before the start of the partition: %v", n.Gaps)
	}
}

func TestSpansAndSkipGapLeaveOutExactlyTheGaps(t *testing.T) {
	n := &Numbering{Gaps: []Gap{{From: 2, To: 5}, {From: 6, To: 6}, {From: 8, To: 9}}}
	inGap := func(offset int64) bool { return offset >= 2 && offset < 5 || offset == 8 }
	for from := range int64(11) {
		if got := n.SkipGap(from); inGap(got) || !inGap(from) && got != from || got > from+3 {
			t.Errorf("SkipGap(%d) = %d", from, got)
		}
		for to := range int64(11) {
			var got, want []int64
			for from, to := range n.Spans(from, to) {
				for ; from < to; from++ {
					got = append(got, from)
				}
			}
			for offset := from; offset < to; offset++ {
				if !inGap(offset) {
					want = append(want, offset)
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("the spans of [%d, %d) hold %v, want %v", from, to, got, want)
			}
		}
	}
}

func TestNumbersAfterARestoreAreAboveThoseOfTheLostHub(t *testing.T) {
	gap := offsetgap.Gap{From: 30, To: 1 << 50}
	for _, before := range []*Numbering{nil, {From: 5, First: 5, Next: 12}} {
		n := before.After(gap)
		if n.Next < 1<<49 || n.Next > gap.To || !n.Fits(Range{High: gap.To}) {
			t.Errorf("after %+v, the numbering is %+v", before, n)
		}
		if before != nil && n.SkipGap(1000) != gap.To {
			t.Errorf("a search would read the gap of %+v", n)
		}
	}
}
