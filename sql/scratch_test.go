package sql

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

// The pipelines core collects the arguments of all rows of an APPLY before it adds any of them.
func TestListArgumentsLastUntilTheNextRecord(t *testing.T) {
	q := compileOne(t, `WITH e AS (SELECT a.ArrayValue AS v FROM input CROSS APPLY GetArrayElements(xs) AS a)
		SELECT TopOne() OVER (ORDER BY v DESC) AS top FROM e GROUP BY TumblingWindow(second, 1)`)
	s := NewScanner(q)
	env := s.Env(0)
	for _, n := range []int{3, 2 * maxScratch, 3} {
		var xs []string
		for i := range n {
			xs = append(xs, decimal(n+i))
		}
		if err := s.Scan([]byte(`{"xs":[`+strings.Join(xs, ",")+`]}`), &Envelope{}); err != nil {
			t.Fatal(err)
		}
		var args []windows.Value
		if err := q.EachApplied(env, func() error {
			args = q.AppendArgs(args, env)
			return nil
		}); err != nil || len(args) != n {
			t.Fatalf("%d arguments for %d elements, error %v", len(args), n, err)
		}
		for i := range args {
			v := valueOf(&args[i])
			if got, want := string(jsontext.AppendValue(nil, &v)), `{"v":`+xs[i]+`}`; got != want {
				t.Fatalf("argument %d of %d is %s, want %s", i, n, got, want)
			}
		}
	}
}

func TestListArgumentsReuseTheirMemory(t *testing.T) {
	q := compileOne(t, `WITH e AS (SELECT v, name FROM input) SELECT TopOne() OVER (ORDER BY v DESC) AS top FROM e GROUP BY TumblingWindow(second, 1)`)
	s, payload, envelope := NewScanner(q), []byte(`{"v":1,"name":"a"}`), &Envelope{}
	var args []windows.Value
	if n := testing.AllocsPerRun(100, func() {
		if err := s.Scan(payload, envelope); err != nil {
			t.Fatal(err)
		}
		args = q.AppendArgs(args[:0], s.Env(0))
	}); n > 1 {
		t.Errorf("%v allocations for each record", n)
	}
}
