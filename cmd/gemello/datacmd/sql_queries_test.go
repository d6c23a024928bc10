package datacmd

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/running"
)

func TestEachQueryIsListedOnOneLine(t *testing.T) {
	var out strings.Builder
	err := printQueries(&out, []running.Query{
		{ID: "q1", Node: "a", User: "ana", Origin: "dashboard", Client: "plant", State: running.Running, ElapsedMs: 61_400, Done: 0.425, Text: "SELECT \x1b\n\t1"},
		{ID: "q2", Node: "b", User: "bob", Origin: "hub", State: running.Waiting, Text: strings.Repeat("é", 100)},
	})
	want := `ID NODE USER ORIGIN STATE TIME DONE QUERY q1 a ana dashboard plant running 1m1s 42% SELECT \x1b 1 q2 b bob hub waiting 0s 0% ` + strings.Repeat("é", 59) + "…"
	if err != nil || strings.Join(strings.Fields(out.String()), " ") != want || strings.Count(out.String(), "\n") != 3 {
		t.Errorf("%v:\n%s", err, &out)
	}
}
