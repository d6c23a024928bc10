package agedsim

import (
	"strings"
	"testing"
	"time"
)

func TestDifferencesOfATable(t *testing.T) {
	end := time.Unix(3600, 0)
	right := row{Key: "a", At: end, values: values{1, 5}}
	model := table{idOf("a", end): right.values, idOf("a", end.Add(hop)): {}}
	if found := differences([]row{right, {Key: "b", At: end.Add(hop)}}, model, end); len(found) > 0 {
		t.Errorf("a right table has the differences %q", found)
	}
	for want, rows := range map[string][]row{
		"is missing":       nil,
		"appears twice":    {right, right},
		"should not exist": {right, {Key: "b", At: end}},
		"instead of":       {{Key: "a", At: end, values: values{1, 6}}},
	} {
		if found := differences(rows, model, end); len(found) != 1 || !strings.Contains(found[0], want) {
			t.Errorf("got %q, want a row that %s", found, want)
		}
	}
}
