package delivery

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
)

func TestAnAggregateInTheKeyOfRepairedRowsCausesAWarning(t *testing.T) {
	queries, err := sql.Compile("SELECT k, System.WindowStart() AS began, MAX(t) AS lastAt FROM s GROUP BY k, TumblingWindow(day, 1)", sql.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := keyWarning([]string{"k", "lastat"}, queries, true); !strings.Contains(got, "column lastAt") {
		t.Errorf("the warning is %q, want the aggregate's name", got)
	}
	if got := keyWarning([]string{"k", "began"}, queries, true) + keyWarning([]string{"k", "lastAt"}, queries, false); got != "" {
		t.Errorf("a harmless key causes the warning %q", got)
	}
}

func TestAGroupingColumnOutsideTheKeyCausesAWarning(t *testing.T) {
	queries, err := sql.Compile("SELECT k, band, System.Timestamp() AS e, SUM(v) AS v FROM s GROUP BY k, band, TumblingWindow(day, 1)", sql.Options{})
	if err != nil {
		t.Fatal(err)
	}
	if got := keyWarning([]string{"k", "e"}, queries, false); !strings.Contains(got, "groups by band") {
		t.Errorf("the warning is %q, want the missing column", got)
	}
	if got := keyWarning([]string{"k", "BAND"}, queries, true); got != "" {
		t.Errorf("a key for the latest window of each group causes the warning %q", got)
	}
}
