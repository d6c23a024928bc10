package relation

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

const plenty = 1 << 20

// recorder is a host that notes what an operator does.
type recorder struct {
	budget          Budget
	rows            []string // JSON arrays
	steps, rejected int
}

func newRecorder(memory int64) (*recorder, Host) {
	r := &recorder{budget: Budget{Free: memory}}
	return r, Host{
		Budget: &r.budget,
		Reject: func(remark.Event) { r.rejected++ },
		Step: func() error {
			r.steps++
			return nil
		},
		Emit: func(row []windows.Value) error {
			r.rows = append(r.rows, textOf(windows.ArrayOf(row)))
			return nil
		},
	}
}

func (r *recorder) text() string { return strings.Join(r.rows, " ") }

func textOf(v windows.Value) string { return string(jsontext.AppendValue(nil, &v)) }

// feed passes on rows that are written like `1,"a" 2,null`, until the first error. Like a query, it overwrites
// each row afterwards.
func feed(t *testing.T, rows string, take Emit) error {
	t.Helper()
	for row := range strings.FieldsSeq(rows) {
		text := []byte("[" + row + "]")
		v, ok := jsontext.Parse(text)
		if !ok {
			t.Fatalf("invalid row %s", row)
		}
		if err := take(v.Array()); err != nil {
			return err
		}
		clear(v.Array())
		clear(text)
	}
	return nil
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
