package analytic

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// rig runs a stage and records what it emits.
type rig struct {
	testing.TB
	*Stage
	plan   *sql.Analytic
	store  *stagetest.Store
	budget *windows.Budget

	emitted []string // the results of each row
	letters []string
	newest  []windows.Value // the results of the last row
	quiet   bool            // nothing is recorded
	offset  int64
}

// call returns a call on column 0 that has no other arguments.
func call(kind sql.AnalyticKind, duration windows.Tick, count int64) sql.AnalyticCall {
	return sql.AnalyticCall{Kind: kind, Text: kind.String(), Duration: duration, Count: count, When: sql.NoColumn, Default: sql.NoColumn}
}

func aggregate(kind windows.AggregateKind, duration windows.Tick) sql.AnalyticCall {
	c := call(sql.AnalyticTotal, duration, 0)
	if kind == windows.Min || kind == windows.Max {
		c.Kind = sql.AnalyticExtreme
	}
	c.Text, c.Aggregate.Kind, c.SkipNulls = kind.String(), kind, kind != windows.CountAll
	return c
}

func newRig(t testing.TB, budget int64, calls ...sql.AnalyticCall) *rig {
	r := &rig{TB: t, plan: &sql.Analytic{Calls: calls}, store: &stagetest.Store{}}
	r.start(budget)
	return r
}

// start replaces the stage with one that has what was last saved.
func (r *rig) start(budget int64) {
	if r.Stage != nil {
		if r.Release(); r.budget.Used() != 0 {
			r.Fatalf("a released stage still holds %d bytes of the budget", r.budget.Used())
		}
	}
	r.budget = windows.NewBudget(budget)
	r.Stage = New(r.plan, stage.Storage{Prefix: []byte("p"), Budget: r.budget, Scratch: &stagetest.Store{}}, output{r}).(*Stage)
	r.must(r.Load(r.store))
}

func (r *rig) must(err error) {
	if err != nil {
		r.Helper()
		r.Fatal(err)
	}
}

func (r *rig) commit() {
	var b stagetest.Batch
	r.must(r.Save(&b))
	r.store.Apply(b)
}

// feed passes one row through the stage.
func (r *rig) feed(t windows.Tick, key string, values ...windows.Value) {
	r.offset++
	r.must(r.Add(0, &stage.Row{Time: t, Offset: r.offset, Key: []byte(key), Values: values}))
	r.must(r.Advance(t + 1))
}

type output struct{ *rig }

func (o output) Row(row *stage.Row) error {
	if o.newest = row.Values[len(row.Values)-len(o.plan.Calls):]; !o.quiet {
		o.emitted = append(o.emitted, show(o.newest...))
	}
	return nil
}

func (o output) Result(*windows.Result) error { return fmt.Errorf("the stage has emitted a window") }

func (o output) Fail(_ *stage.Row, _ errkind.Kind, text string) { o.letters = append(o.letters, text) }

// show writes values with their types, and floats with all of their digits.
func show(values ...windows.Value) string {
	var texts []string
	for _, v := range values {
		text := "NULL"
		switch v.Kind() {
		case windows.Bigint:
			text = fmt.Sprint(v.Bigint())
		case windows.Float:
			text = fmt.Sprint(v.Float(), "f")
		case windows.String:
			text = fmt.Sprintf("%q", v.Str())
		case windows.Array:
			text = "[" + show(v.Array()...) + "]"
		case windows.Record:
			text = "{"
			for _, f := range v.Record().Fields {
				text += f.Name + ":" + show(f.Value) + ";"
			}
			text += "}"
		}
		texts = append(texts, text)
	}
	return strings.Join(texts, " ")
}
