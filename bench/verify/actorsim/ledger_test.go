package actorsim

import (
	"slices"
	"strings"
	"testing"
)

func TestTheLedgerFindsEachFault(t *testing.T) {
	good := []Row{
		{Kind: "count", N: 1, Input: "a", Due: 10}, {Kind: "count", N: 2, Input: "b", Due: 20},
		{Kind: "timer", N: 1, Now: 10}, {Kind: "timer", N: 2, Now: 20},
		{Kind: "beat", N: 1, Now: 30, Total: 2}, {Kind: "beat", N: 2, Now: 40, Total: 2},
	}
	with := func(i int, rows ...Row) []Row { return slices.Concat(good[:i], rows, good[i+1:]) }
	for want, rows := range map[string][]Row{
		"":                         good,
		`did not get "a"`:          with(0),
		"did not emit the count 2": with(1, Row{Kind: "count", N: 3, Input: "b", Due: 20}),
		`got "a" more often`:       with(1, Row{Kind: "count", N: 2, Input: "a", Due: 20}),
		"twice":                    with(2, good[2], good[2]),
		"did not fire timer 2":     with(3),
		"at 21 instead of 20":      with(3, Row{Kind: "timer", N: 2, Now: 21}),
		"did not fire beat 1":      with(4),
		"the count 1 instead of 2": with(5, Row{Kind: "beat", N: 2, Now: 40, Total: 1}),
	} {
		l := &ledger{verdict: &Verdict{}, accounts: map[string]*account{}}
		l.expect("", "a")
		l.expect("", "b")
		for i := range rows {
			l.add(&rows[i])
		}
		l.check()
		if got := strings.Join(l.verdict.Findings, "\n"); l.verdict.Passed() != (want == "") || !strings.Contains(got, want) {
			t.Errorf("the findings are %q, want %q", got, want)
		}
	}
}
