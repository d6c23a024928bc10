package verify

import (
	"maps"
	"testing"
	"time"
)

func TestSessionsEndAfterTheTimeoutOrAtACheck(t *testing.T) {
	q := query{size: 10 * time.Second, timeout: 5 * time.Second}
	for _, c := range []struct {
		name   string
		times  []float64
		counts map[float64]int64 // by the end of the session
	}{
		{"a gap of exactly the timeout", []float64{6, 1}, map[float64]int64{11: 2}},
		{"a longer gap", []float64{1, 6.5}, map[float64]int64{6: 1, 11.5: 1}},
		{"cut without a later record", []float64{9, 13, 17}, map[float64]int64{20: 3}},
		{"continued from the check", []float64{10, 15, 20, 24, 28, 31}, map[float64]int64{20: 3, 30: 2, 36: 1}},
		{"a new session after the check", []float64{10, 14, 18, 24, 28, 31}, map[float64]int64{20: 3, 36: 3}},
		{"still open", []float64{96}, nil},
	} {
		var facts []fact
		for _, s := range c.times {
			facts = append(facts, fact{device: "d", t: at(s)})
		}
		got := map[float64]int64{}
		for g, r := range q.expect(facts, at(100)) {
			got[g.end.Sub(zero).Seconds()] = r.n
		}
		if !maps.Equal(got, c.counts) {
			t.Errorf("%s: got the sessions %v, want %v", c.name, got, c.counts)
		}
	}
}

func TestLeftJoinHasARowForEachPartnerOrOneWithout(t *testing.T) {
	q := query{within: 5 * time.Second}
	twice := fact{"d", 2, 20, at(30), "north"}
	left := []fact{{"d", 1, 10, at(10), "north"}, twice, twice, {"d", 3, 30, at(99), "north"}}
	right := []fact{{"u", 1, 1, at(15), "north"}, {"u", 2, 2, at(5), "north"}, {"u", 3, 3, at(30), "south"}, {"u", 4, 4, at(35.5), "north"}}
	want := map[pair]int{
		{message{"d", 1}, message{"u", 1}, 11, at(15)}: 1,
		{message{"d", 1}, message{"u", 2}, 12, at(10)}: 1,
		{message{"d", 2}, message{}, 20, at(35)}:       2,
	}
	if got := q.pairs(left, right, at(100)); !maps.Equal(got, want) {
		t.Errorf("got the rows %v, want %v", got, want)
	}
}
