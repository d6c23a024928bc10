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
