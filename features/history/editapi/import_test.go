package editapi

import (
	"context"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
)

// copyingTypes takes each body as a reading, and reuses its buffer as the real drivers do.
type copyingTypes struct{ pastsql.Types }

func (copyingTypes) NewReader(context.Context) (func(*history.Row) (pastsql.Typed, error), error) {
	var readings device.Readings
	return func(row *history.Row) (pastsql.Typed, error) {
		readings = readings[:0].Append(0, row.Body)
		return pastsql.Typed{Fields: []string{"t"}, Readings: readings, Problems: []device.DriverProblem{{Kind: "failed", Count: 1}}}, nil
	}, nil
}

func TestEachRawRowKeepsItsOwnReadings(t *testing.T) {
	t.Parallel()
	rows := []history.Row{{Body: []byte(`{"t":21.5}`)}, {Body: []byte(`{"x":1}`)}}
	h := handler{Options: Options{Types: copyingTypes{}}}
	var out Imported
	if err := h.runDrivers(t.Context(), &Import{Readings: make([]Reading, len(rows))}, rows, &out); err != nil || out.Filled != 1 || len(out.Problems) != 1 || out.Problems[0].Count != 2 {
		t.Fatalf("the outcome is %+v, %v", out, err)
	}
	for i, row := range rows {
		if body := string(row.Body); string(row.Readings) != "[0,"+body+"]\n" || string(out.Examples[i].Body) != body {
			t.Errorf("%s has the readings %q and the example %q", body, row.Readings, out.Examples[i].Body)
		}
	}
}
