package session

import (
	"math"
	"testing"

	"github.com/gemello/gemello/persistence/spool"
	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func TestItemsLeaveASpoolAsTheyEnteredIt(t *testing.T) {
	values, _ := jsontext.Parse([]byte(`[null, true, false, 0.1, "", "[1]", {"a":["é"]}, []]`))
	items := []resultItem{
		{Row: values.Array()}, {Notice: "careful"}, {Row: []windows.Value{}},
		{Row: []windows.Value{windows.BigintOf(math.MinInt64), windows.FloatOf(2), windows.DatetimeOf(-1)}},
	}
	s := spool.New(t.Context(), spool.Options{Memory: spoolMemory, Dir: t.TempDir(), Quota: spool.Limit(0)})
	defer s.Close()
	for _, item := range items {
		_ = s.Add(appendItem(nil, item)) // Finish gets the same error
	}
	if err := s.Finish(nil); err != nil {
		t.Fatal(err)
	}
	for _, want := range items {
		got, ok, err := nextItem(s)
		if !ok || got.Notice != want.Notice || len(got.Row) != len(want.Row) || (got.Row == nil) != (want.Row == nil) {
			t.Fatalf("got %v and %v, want %v", got, err, want)
		}
		for i := range want.Row {
			a, b := jsontext.AppendValue(nil, &got.Row[i]), jsontext.AppendValue(nil, &want.Row[i])
			if got.Row[i].Kind() != want.Row[i].Kind() || string(a) != string(b) {
				t.Errorf("got %s of the kind %v, want %s", a, got.Row[i].Kind(), b)
			}
		}
	}
	if _, ok, err := nextItem(s); ok || err != nil {
		t.Errorf("the spool does not end: %v", err)
	}
}
