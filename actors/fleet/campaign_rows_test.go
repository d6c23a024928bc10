package fleet

import (
	"reflect"
	"testing"

	"github.com/gemello/gemello/device/campaign"
)

func TestMergedRowsEndWhereTheFirstPageEnds(t *testing.T) {
	page := func(next string, devices ...string) campaignRows {
		p := campaignRows{Next: next}
		for _, id := range devices {
			p.Rows = append(p.Rows, campaign.Row{Device: id})
		}
		return p
	}
	// The second partition may have a row between d and e.
	got := mergeRows([]campaignRows{page("", "a", "e"), page("d", "b"), page("g", "c", "f")})
	if want := page("d", "a", "b", "c"); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
