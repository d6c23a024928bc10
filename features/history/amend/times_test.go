package amend

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/hub/pastsql"
)

func TestAChangeKnowsEachTimeThatItsReadingsHaveHad(t *testing.T) {
	r := newRig(t, `{"at":"2026-01-01T00:00:00Z"}`, `{"At":"2027-01-10T00:00:00Z","kwh":900}`)

	var got string
	r.Mark = func(_ context.Context, _ corrections.Change, timesIn TimesIn) error {
		if _, known := timesIn("kwh"); known {
			t.Error("a number counts as a time")
		}

		times, known := timesIn("at")
		got = fmt.Sprint(known)
		for _, span := range times {
			got += fmt.Sprint(" ", span.First().Time().UTC().YearDay(), "-", span.Last().Time().UTC().YearDay())
		}
		return nil
	}
	expect := func(after, want string) {
		t.Helper()
		if got != want {
			t.Errorf("after %s, the days are %s, want %s", after, got, want)
		}
	}

	id := r.voidLast()
	expect("a void", "true 10-10")
	_, err := r.Undo(t.Context(), id, device.Audit{})
	r.must(err)
	expect("its undo", "true 10-10")

	q := Request{At: pastsql.TimeText(fmt.Sprint(r.rows[1].Time)), Values: map[string]json.RawMessage{"At": []byte(`"2027-01-05T00:00:00Z"`)}}
	_, err = r.Correct(t.Context(), "m1", &q, device.Audit{})
	r.must(err)
	expect("a correction of the time", "true 5-5 10-10")

	r.voidLast()
	expect("a void of the corrected reading", "true 5-5 10-10")
}
