package historyapi

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/warning"
)

func TestDoubtsConcernOnlyTheFieldsThatAQueryReads(t *testing.T) {
	t.Parallel()
	found, paths := valueDoubts{}, [][]string{{"tags", "door"}, {"LATEST", "Heat"}, {"latest", "gps", "lat"}}
	for i, state := range []string{"unfit", "", "stale", "unfit", "unfit", "unfit", "unfit"} {
		states := fmt.Appendf(nil, `{"latest":{"heat":{"state":%q},"door":{"state":"unfit"},"gps":{"staleAfter":9}}}`, state)
		if err := found.add(fmt.Sprint("d", i), states, paths); err != nil {
			t.Fatal(err)
		}
	}
	want := []warning.Coded{
		{Code: "unfitValues", Message: "latest.heat is unfit for d0, d3, d4 and 2 more, so the table twins has only the last good value, if any"},
		{Code: "staleValues", Message: "latest.heat is stale for d2, so the table twins has only the last good value, if any"},
	}
	if got := found.warnings(); !slices.Equal(got, want) {
		t.Errorf("the warnings are %v", got)
	}
}

func TestManyDoubtsHideNoField(t *testing.T) {
	t.Parallel()
	found := valueDoubts{{"heat", "unfit"}: {count: 1}}
	for i := range maxDoubts {
		found[doubt{fmt.Sprint("f", i), "stale"}] = doubtedDevices{count: 2}
	}
	if got := found.warnings(); len(got) != maxDoubts+1 || got[maxDoubts].Message != "some devices also lack a present value of heat (unfit)" {
		t.Errorf("the warnings are %v", got)
	}
}
