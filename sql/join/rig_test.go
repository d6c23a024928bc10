package join

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
)

// memory is a store or scratch space.
type memory map[string][]byte

func (m memory) Get(key []byte) ([]byte, error) { return slices.Clone(m[string(key)]), nil }

func (m memory) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	for _, key := range slices.Sorted(maps.Keys(m)) {
		if key >= string(lo) && key < string(hi) {
			if err := visit([]byte(key), slices.Clone(m[key])); err != nil {
				return err
			}
		}
	}
	return nil
}

func (m memory) Set(key, value []byte) error {
	m[string(key)] = slices.Clone(value)
	return nil
}

func (m memory) DeleteRange(lo, hi []byte) error {
	maps.DeleteFunc(m, func(key string, _ []byte) bool { return key >= string(lo) && key < string(hi) })
	return nil
}

// batch collects the changes of a Save.
type batch []func(memory)

func (b *batch) Set(key, value []byte) {
	key, value = slices.Clone(key), slices.Clone(value)
	*b = append(*b, func(m memory) { m[string(key)] = value })
}

func (b *batch) Delete(key []byte) { b.DeleteRange(key, append(slices.Clone(key), 0)) }

func (b *batch) DeleteRange(lo, hi []byte) {
	lo, hi = slices.Clone(lo), slices.Clone(hi)
	*b = append(*b, func(m memory) { _ = m.DeleteRange(lo, hi) })
}

// event is a row of one side. The column k is NULL if it is 0.
type event struct {
	side int
	time windows.Tick
	k, v int64
}

// rig runs the join of a query over the sources a and b, whose columns are k and v.
type rig struct {
	testing.TB
	node  *sql.Query
	stage *Stage
	store memory
	// budget is in bytes, or 0 for no limit.
	budget int64

	// rows has the time and the columns v of each joined row, unless quiet is set.
	rows    []string
	quiet   bool
	count   int
	last    windows.Tick
	letters []string
}

func newRig(t testing.TB, from string) *rig {
	t.Helper()
	queries, err := sql.Compile("SELECT a.v AS l, b.v AS r FROM "+from, sql.Options{})
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{TB: t, node: queries[0].Input, store: memory{}, last: windows.Unset}
	r.restart()
	return r
}

func (r *rig) plan() *sql.Join { return r.node.Operator.(*sql.Join) }

func (r *rig) check(err error) {
	if err != nil {
		r.Helper()
		r.Fatal(err)
	}
}

// restart replaces the stage by one that is loaded from the store.
func (r *rig) restart() {
	storage := stage.Storage{Prefix: []byte("j"), Scratch: memory{}}
	if r.budget > 0 {
		storage.Budget = windows.NewBudget(r.budget)
	}
	r.stage = New(r.plan(), r.node.NewEnv(), storage, r).(*Stage)
	r.check(r.stage.Load(r.store))
}

func (r *rig) save() {
	var b batch
	r.check(r.stage.Save(&b))
	for _, change := range b {
		change(r.store)
	}
}

func keyOf(k int64) windows.Value {
	if k == 0 {
		return windows.Value{}
	}
	return windows.BigintOf(k)
}

func (r *rig) add(e event) {
	row := stage.Row{Time: e.time}
	for _, name := range r.node.Inputs[e.side].Query.Columns {
		if strings.HasSuffix(name, ".k") {
			row.Values = append(row.Values, keyOf(e.k))
		} else {
			row.Values = append(row.Values, keyOf(e.v))
		}
	}
	row.Key = windows.AppendTuple(nil, row.Values[:r.plan().Keys]...)
	r.check(r.stage.Add(e.side, &row))
}

func (r *rig) advance(watermark windows.Tick) { r.check(r.stage.Advance(watermark)) }

func rowText(t windows.Tick, l, r int64) string { return fmt.Sprintf("%d: %d %d", t, l, r) }

func (r *rig) Row(row *stage.Row) error {
	if row.Time < r.last {
		r.Fatalf("a row at %d follows the time %d", row.Time, r.last)
	}
	r.last = row.Time
	if r.count++; !r.quiet {
		v := func(name string) int64 { return row.Values[slices.Index(r.node.Columns, name)].Bigint() }
		r.rows = append(r.rows, rowText(row.Time, v("a.v"), v("b.v")))
	}
	return nil
}

func (r *rig) Result(*windows.Result) error { panic("a join has no groups") }

func (r *rig) Fail(_ *stage.Row, _ errkind.Kind, text string) { r.letters = append(r.letters, text) }
