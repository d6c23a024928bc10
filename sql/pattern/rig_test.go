package pattern

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
	"github.com/gemello/gemello/windows/stage/stagetest"
)

// reading is a row with the columns k, id and v.
type reading struct{ second, k, id, v int }

func tick(second int) windows.Tick { return windows.Tick(second) * windows.Second }

// rig runs a stage and records what it emits.
type rig struct {
	testing.TB
	*Stage
	query  *sql.Query
	store  *stagetest.Store
	budget *windows.Budget

	rows, letters []string // each begins with its time in seconds
}

func newRig(t testing.TB, seconds int, clauses string) *rig {
	t.Helper()
	text := fmt.Sprintf("SELECT * FROM s MATCH_RECOGNIZE (LIMIT DURATION(second, %d) PARTITION BY k %s)", seconds, clauses)
	queries, err := sql.Compile(text, sql.Options{})
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	r := &rig{TB: t, query: queries[0], store: &stagetest.Store{}}
	r.start(1 << 30)
	return r
}

func (r *rig) start(budget int64) {
	node := r.query.Input
	r.budget = windows.NewBudget(budget)
	r.Stage = New(node.Operator.(*sql.Match), node.NewEnv(), stage.Storage{Prefix: []byte("p"), Budget: r.budget, Scratch: &stagetest.Store{}}, output{r}).(*Stage)
	r.must(r.Load(r.store))
}

// restart saves the stage, and replaces it with a stage that has loaded that state.
func (r *rig) restart(budget int64) {
	var b stagetest.Batch
	r.must(r.Save(&b))
	r.store.Apply(b)
	if r.Release(); r.budget.Used() != 0 {
		r.Fatalf("a released stage still holds %d bytes of the budget", r.budget.Used())
	}
	r.start(budget)
}

func (r *rig) must(err error) {
	if err != nil {
		r.Helper()
		r.Fatal(err)
	}
}

func keyOf(k int) []byte { return windows.AppendTuple(nil, windows.BigintOf(int64(k))) }

func (r *rig) add(e reading) {
	row := &stage.Row{Time: tick(e.second), Offset: int64(e.id), Key: keyOf(e.k)}
	for _, name := range r.query.Input.Columns[:r.plan.Columns] {
		row.Values = append(row.Values, windows.BigintOf(int64(map[string]int{"k": e.k, "id": e.id, "v": e.v}[name])))
	}
	r.must(r.Add(0, row))
}

// feed passes one row through the stage.
func (r *rig) feed(e reading) {
	r.add(e)
	r.must(r.Advance(tick(e.second) + 1))
}

type output struct{ *rig }

func (o output) Row(row *stage.Row) error {
	env := o.query.NewEnv()
	env.SetRow(row.Values, row.Time, nil)
	o.rows = append(o.rows, fmt.Sprintf("%03d %s", int(row.Time/windows.Second), o.query.AppendRow(nil, env)))
	return nil
}

func (o output) Result(*windows.Result) error { return errors.New("the stage has emitted a window") }

func (o output) Fail(row *stage.Row, _ errkind.Kind, text string) {
	o.letters = append(o.letters, fmt.Sprintf("%03d %s", int(row.Time/windows.Second), text))
}
