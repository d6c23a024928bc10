package relation

import (
	"errors"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
)

func fill(t *testing.T, l *Lookup, rows string) (complete bool, err error) {
	t.Helper()
	err = feed(t, rows, func(row []windows.Value) (err error) {
		complete, err = l.Add(row)
		return err
	})
	return complete, err
}

func TestWhatASubqueryAnswers(t *testing.T) {
	for _, c := range []struct {
		kind             sql.SubqueryKind
		keys             int
		rows, args, want string
	}{
		{sql.SubqueryIn, 0, `1 "a"`, `1 1.0 "1" true "a" "A" 2 null`, "true true true true true false false null"},
		{sql.SubqueryIn, 0, `1 null`, `1 2`, "true null"},
		{sql.SubqueryIn, 0, ``, `1 null`, "false false"},
		{sql.SubqueryIn, 1, `"a",1 "b",null`, `"a",1 "a",2 "b",1 "c",1`, "true false null false"},
		{sql.SubqueryExists, 1, `"7" null`, `7 "7" "07" null`, "true true false false"},
		{sql.SubqueryValue, 1, `"a",{"x":["y"]} "b",2 "b",3`, `"a",0 "b",0 "c",0`, `{"x":["y"]} "several" 0`},
	} {
		l := NewLookup(&sql.Subquery{Kind: c.kind, Keys: c.keys}, &Budget{Free: plenty})
		complete, err := fill(t, l, c.rows)
		must(t, err)
		var answers []string
		must(t, feed(t, c.args, func(args []windows.Value) error {
			v, single := l.Find(args)
			if !single {
				v = windows.StringOf("several")
			}
			answers = append(answers, textOf(v))
			return nil
		}))
		if got := strings.Join(answers, " "); got != c.want || complete {
			t.Errorf("%+v: got %s; complete: %t", c, got, complete)
		}
	}
}

func TestWhenASubqueryStopsTakingRows(t *testing.T) {
	table := func(kind sql.SubqueryKind) *Lookup { return NewLookup(&sql.Subquery{Kind: kind}, &Budget{Free: 1000}) }
	if complete, err := fill(t, table(sql.SubqueryExists), "1"); !complete || err != nil {
		t.Errorf("EXISTS needs more than one row: %v", err)
	}
	if _, err := fill(t, table(sql.SubqueryValue), "1 2"); !errors.Is(err, device.ErrArgument) {
		t.Errorf("two rows in the place of a value give %v", err)
	}
	_, err := fill(t, table(sql.SubqueryIn), "1 2 3 4 5 6 7 8 9")
	if _, full := errors.AsType[*FullError](err); !full {
		t.Errorf("too many rows give %v", err)
	}
}
