package past

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/persistence/history/historytest"
)

// t0 is 2026-01-01T00:00:00Z in Unix milliseconds.
const t0 = 1_767_225_600_000

// readerOf cuts the messages of devices into parts of a size.
func readerOf(rows []history.Row, size int) *historytest.Reader {
	return &historytest.Reader{Sources: map[string][][]history.Row{history.Devices: slices.Collect(slices.Chunk(rows, size))}}
}

// message makes the message of a device that arrived some seconds after t0.
func message(device string, seconds int64, body string) history.Row {
	return history.Row{Key: []byte(device), Time: t0 + seconds*1000, Offset: seconds, Body: []byte(body)}
}

// outcome is all that a run has produced.
type outcome struct {
	rows     []string
	warnings []warning.Coded
	stats    Stats
	err      error
}

func (o outcome) text() string { return strings.Join(o.rows, " ") }

// runQuery runs a query. By default, the range is the day from t0 on.
func runQuery(t testing.TB, text string, o Options) outcome {
	t.Helper()
	q, err := Compile(text, CompileOptions{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return runCompiled(t.Context(), q, o)
}

func runCompiled(ctx context.Context, q *Query, o Options) (out outcome) {
	if o.To == 0 {
		o.From, o.To = t0, t0+24*3600_000
	}
	if o.Row == nil {
		o.Row = func(row []byte) error {
			out.rows = append(out.rows, string(row))
			return nil
		}
	}
	o.Warn = func(w warning.Coded) { out.warnings = append(out.warnings, w) }
	out.stats, out.err = q.Run(ctx, o)
	return out
}
