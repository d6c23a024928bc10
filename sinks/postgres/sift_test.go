package postgres

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/sinks"
)

func TestOneWriteLeavesOutAllBadRows(t *testing.T) {
	bad := []struct{ row, want string }{
		{`{"id":1000,"n":-1}`, "check constraint"},
		{`{"id":1000,"n":"many"}`, "invalid input syntax"},
		{`{"id":1000,"n":1,"parent":999}`, "foreign key"},
		{`no JSON`, "JSON"},
	}
	for _, key := range [][]string{nil, {"id"}} {
		r := newRig(t, "CREATE TABLE t (id int PRIMARY KEY, n int CHECK (n >= 0), parent int REFERENCES t DEFERRABLE INITIALLY DEFERRED)")
		r.def.Key = key
		var values []string
		for i := range 40 {
			good := `{"id":%d,"n":1}`
			values = append(values, fmt.Sprintf(good, 2*i), fmt.Sprintf(good, 2*i+1), bad[i%len(bad)].row)
		}
		w := r.open(r.sink(), 0)
		w.maxSifted = maxSifted
		w.write(values...)
		r.expect("SELECT count(*), max(id) FROM t", "80|79")
		r.expect("SELECT next_offset, row_count FROM gemello_sink_positions WHERE next_offset IS NOT NULL", "120|80")
		for i := range values {
			letter, found := r.letters.Load(int64(i))
			if cause, _ := letter.(error); i%3 == 2 {
				r.expectError(cause, true, bad[i/3%len(bad)].want)
			} else if found {
				t.Errorf("the good row %s is a dead letter: %v", values[i], cause)
			}
		}
	}
}

func TestThePositionWaitsForTheDeadLetters(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (n int)")
	w := r.open(r.sink(), 0)
	w.maxSifted = maxSifted
	down := errors.New("the log is down")
	w.position.partition.DeadLetter = func(context.Context, *sinks.Record, error) error { return down }
	if err := w.try(`{"n":1}`, `{"n":"many"}`); !errors.Is(err, down) {
		t.Errorf("Write returned %v", err)
	}
	r.expect("SELECT (SELECT count(*) FROM t), count(next_offset) FROM gemello_sink_positions", "0|0")
}
