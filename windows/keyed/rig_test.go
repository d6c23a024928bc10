package keyed

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/errkind"
	"github.com/gemello/gemello/windows/stage"
)

var seedsFlag = flag.Int("seeds", 60, "how many seeds each property test tries; a fifth without SOAK=1")

func seeds() uint64 {
	if !soak.On() {
		return uint64(*seedsFlag / 5)
	}
	return uint64(*seedsFlag)
}

// disk is a store or scratch space.
type disk map[string][]byte

func (d disk) Get(key []byte) ([]byte, error) { return slices.Clone(d[string(key)]), nil }

func (d disk) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	for _, key := range slices.Sorted(maps.Keys(d)) {
		if key >= string(lo) && key < string(hi) {
			if err := visit([]byte(key), slices.Clone(d[key])); err != nil {
				return err
			}
		}
	}
	return nil
}

func (d disk) Set(key, value []byte) error {
	d[string(key)] = slices.Clone(value)
	return nil
}

func (d disk) DeleteRange(lo, hi []byte) error {
	maps.DeleteFunc(d, func(key string, _ []byte) bool { return key >= string(lo) && key < string(hi) })
	return nil
}

// batch writes to a copy of a store, so that a stage cannot see its changes before Save returns.
type batch struct{ disk disk }

func (b batch) Set(key, value []byte)     { _ = b.disk.Set(key, value) }
func (b batch) Delete(key []byte)         { delete(b.disk, string(key)) }
func (b batch) DeleteRange(lo, hi []byte) { _ = b.disk.DeleteRange(lo, hi) }

// result is a copy of a windows.Result.
type result struct {
	key        string
	start, end windows.Tick
	floats     bool
	values     []windows.Value
	errors     []windows.AggregateError
}

func resultOf(r *windows.Result) result {
	return result{string(r.Key), r.Start, r.End, r.KeyFloats.Any(), slices.Clone(r.Values), slices.Clone(r.Errors)}
}

// String has all bits of the values.
func (r result) String() string {
	var kinds []windows.Kind
	for i := range r.values {
		kinds = append(kinds, r.values[i].Kind())
	}
	return fmt.Sprintf("%q (%d, %d] %t %v %x %v", r.key, r.start, r.end, r.floats, kinds, windows.AppendTuple(nil, r.values...), r.errors)
}

// rig runs a stage and collects its output.
type rig struct {
	t          testing.TB
	make       func(Options) stage.Stage
	aggregates []windows.Aggregate
	budget     *windows.Budget
	store      disk

	stage.Stage
	results  []result
	failures []string
}

func newRig(t testing.TB, aggregates []windows.Aggregate, budget *windows.Budget, make func(Options) stage.Stage) *rig {
	r := &rig{t: t, make: make, aggregates: aggregates, budget: budget, store: disk{}}
	r.open()
	return r
}

func slidingOf(size windows.Tick) func(Options) stage.Stage {
	return func(o Options) stage.Stage { return NewSliding(size, o) }
}

func sessionOf(s SessionOptions) func(Options) stage.Stage {
	return func(o Options) stage.Stage {
		s.Options = o
		return NewSession(s)
	}
}

func (r *rig) Row(*stage.Row) error                           { panic("a window emits results") }
func (r *rig) Fail(_ *stage.Row, _ errkind.Kind, text string) { r.failures = append(r.failures, text) }
func (r *rig) Result(res *windows.Result) error {
	r.results = append(r.results, resultOf(res))
	return nil
}

func (r *rig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// open replaces the stage by one that has loaded the store.
func (r *rig) open() {
	if r.Stage != nil {
		r.Release()
	}
	r.Stage = r.make(Options{
		Aggregates: r.aggregates, Output: r, Refused: func(set uint64) string { return fmt.Sprintf("refused %b", set) },
		Storage: stage.Storage{Prefix: []byte("p"), Budget: r.budget, Scratch: disk{}},
	})
	r.check(r.Load(r.store))
}

func (r *rig) save() {
	b := batch{maps.Clone(r.store)}
	r.check(r.Save(b))
	clear(r.store)
	maps.Copy(r.store, b.disk)
}

func (r *rig) add(t windows.Tick, key string, values ...windows.Value) {
	r.check(r.Add(0, &stage.Row{Time: t, Key: tuple(key), Values: values}))
}

func (r *rig) finish() []result {
	r.check(r.Advance(windows.MaxTick + windows.MaxSpan))
	return r.results
}

func tuple(texts ...string) (key []byte) {
	for _, text := range texts {
		key = windows.AppendTuple(key, windows.StringOf(text))
	}
	return key
}
