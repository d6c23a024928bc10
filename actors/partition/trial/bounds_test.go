package trial_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/windows"
)

func boundedOptions(query string, records int, payload func(i int) string) trial.Options {
	d := pipeline.Default()
	d.Name, d.Query = "p", query
	list := make([]trial.Record, records)
	for i := range list {
		list[i] = trial.Record{Arrival: windows.Unset, Payload: []byte(payload(i))}
	}
	return trial.Options{Definition: d, Inputs: map[string][]trial.Record{"s": list}}
}

// expiring is a context that ends after it was asked a number of times.
type expiring struct {
	context.Context
	left int
}

func (c *expiring) Err() error {
	if c.left--; c.left < 0 {
		return context.Canceled
	}
	return nil
}

// One tick closes 1,000 windows of each group. HAVING drops their rows, so only the context can end the work.
func TestATrialEndsWithItsContextInTheMiddleOfATick(t *testing.T) {
	for _, query := range []string{
		"SELECT k, COUNT(*) AS n INTO o FROM s GROUP BY k, HoppingWindow(millisecond, 1000, 1) HAVING COUNT(*) < 0",
		`WITH w AS (SELECT k, COUNT(*) AS n FROM s GROUP BY k, TumblingWindow(millisecond, 100))
		 SELECT k, SUM(n) AS n INTO o FROM w GROUP BY k, HoppingWindow(millisecond, 1000, 1) HAVING SUM(n) < 0`,
	} {
		ctx := &expiring{t.Context(), 500}
		_, err := trial.RunContext(ctx, boundedOptions(query, 10, func(i int) string { return fmt.Sprintf(`{"k":%d}`, i) }))
		if !errors.Is(err, context.Canceled) || ctx.left != -1 {
			t.Errorf("%s: %v, with %d checks left", query, err, ctx.left)
		}
	}
}

func TestATrialEndsWhenRowsOrWindowsExceedItsMemory(t *testing.T) {
	long := func(i int) string { return fmt.Sprintf(`{"k":"%d%s"}`, i, strings.Repeat("x", 10_000)) }
	rows := boundedOptions("SELECT k, COUNT(*) AS n INTO o FROM s GROUP BY k, HoppingWindow(millisecond, 1000, 1)", 1, long)
	rows.MaxBytes, rows.Watch = 1<<20, func(*trial.Progress) error { return nil }
	if _, err := trial.Run(rows); !errors.Is(err, trial.ErrMemory) || !strings.Contains(err.Error(), "1 MiB of rows") {
		t.Errorf("20 MB of rows in one tick: %v", err)
	}

	// The same bytes in many steps are handed over one step at a time.
	steps := boundedOptions("SELECT k INTO o FROM s", 300, long)
	steps.MaxBytes, steps.Watch = rows.MaxBytes, rows.Watch
	if _, err := trial.Run(steps); err != nil {
		t.Errorf("3 MB of rows in 300 steps: %v", err)
	}

	state := boundedOptions("SELECT COUNT(*) AS n INTO o FROM s GROUP BY k, TumblingWindow(hour, 1)", 300, long)
	state.MaxState = 1 << 20
	if _, err := trial.Run(state); !errors.Is(err, trial.ErrMemory) || !strings.Contains(err.Error(), "open windows take more than 1 MiB") {
		t.Errorf("3 MB of group keys: %v", err)
	}
}
