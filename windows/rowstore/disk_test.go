package rowstore

import (
	"errors"
	"flag"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/dev/soak"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

var seedsFlag = flag.Int("seeds", 20, "how many seeds each property test tries")

// memory is a store or scratch space as a sorted list.
type memory struct {
	keys           []string
	values         [][]byte
	reads, written int
	broken         bool
}

var errBroken = errors.New("the disk is broken")

func (m *memory) Get(key []byte) ([]byte, error) {
	if m.reads++; m.broken {
		return nil, errBroken
	}
	if i, ok := slices.BinarySearch(m.keys, string(key)); ok {
		return slices.Clone(m.values[i]), nil
	}
	return nil, nil
}

func (m *memory) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	for i, _ := slices.BinarySearch(m.keys, string(lo)); i < len(m.keys) && m.keys[i] < string(hi); i++ {
		key, value := []byte(m.keys[i]), slices.Clone(m.values[i])
		if err := visit(key, value); err != nil {
			return err
		}
		clear(key)
		clear(value)
	}
	return nil
}

func (m *memory) Set(key, value []byte) error {
	if m.written += len(value); m.broken {
		return errBroken
	}
	i, ok := slices.BinarySearch(m.keys, string(key))
	if !ok {
		m.keys, m.values = slices.Insert(m.keys, i, string(key)), slices.Insert(m.values, i, nil)
	}
	m.values[i] = slices.Clone(value)
	return nil
}

func (m *memory) DeleteRange(lo, hi []byte) error {
	i, _ := slices.BinarySearch(m.keys, string(lo))
	j, _ := slices.BinarySearch(m.keys, string(hi))
	m.keys, m.values = slices.Delete(m.keys, i, j), slices.Delete(m.values, i, j)
	return nil
}

func (m *memory) clone() *memory {
	return &memory{keys: slices.Clone(m.keys), values: slices.Clone(m.values)}
}

// batch takes effect only when it is applied, like a real batch.
type batch []func(*memory)

func (b *batch) Set(key, value []byte) {
	key, value = slices.Clone(key), slices.Clone(value)
	*b = append(*b, func(m *memory) { _ = m.Set(key, value) })
}

func (b *batch) Delete(key []byte) { b.DeleteRange(key, append(slices.Clone(key), 0)) }

func (b *batch) DeleteRange(lo, hi []byte) {
	lo, hi = slices.Clone(lo), slices.Clone(hi)
	*b = append(*b, func(m *memory) { _ = m.DeleteRange(lo, hi) })
}

type container interface {
	Save(windows.Batch) error
	Load(windows.State) error
	Release()
	Size() stage.Size
	Err() error
}

// rig is the surroundings of a container in a test.
type rig struct {
	testing.TB
	*rand.Rand
	store, scratch *memory
	budget         *windows.Budget
	unsaved        int64
}

func newRig(t testing.TB, seed uint64) *rig {
	return &rig{TB: t, Rand: rand.New(rand.NewPCG(seed, 1)), store: &memory{}, scratch: &memory{}}
}

func (g *rig) storageWith(budget int64) stage.Storage {
	g.budget = windows.NewBudget(budget)
	return stage.Storage{Prefix: []byte("p"), Budget: g.budget, Scratch: g.scratch, Unsaved: &g.unsaved}
}

// storage chooses a budget at random. Scratch space is lost, missing, or as the last container
// has left it.
func (g *rig) storage() stage.Storage {
	if g.IntN(2) == 0 {
		g.scratch = &memory{}
	}
	s := g.storageWith([]int64{0, 2 << 10, 20 << 10, 100 << 10, 1 << 30}[g.IntN(5)])
	if g.IntN(8) == 0 {
		s.Scratch = nil
	}
	if g.IntN(2) == 0 {
		s.Store = g.store
	}
	return s
}

func (g *rig) must(err error) {
	if err != nil {
		g.Helper()
		g.Fatal(err)
	}
}

func (g *rig) save(c container) {
	g.Helper()
	var b batch
	g.must(c.Save(&b))
	for _, change := range b {
		change(g.store)
	}
	g.unsaved = 0
}

func (g *rig) release(c container) {
	g.Helper()
	if c.Release(); g.budget.Used() != 0 {
		g.Fatalf("%d bytes are booked after Release", g.budget.Used())
	}
}

// checkEmpty checks that a container without entries leaves nothing but so many headers.
func (g *rig) checkEmpty(c container, sp *space, headers int) {
	g.Helper()
	g.save(c)
	if c.Size() != (stage.Size{}) || g.budget.Used() != 0 || len(g.store.keys) > headers || sp.scratched && len(g.scratch.keys) > 0 {
		g.Fatalf("left over: size %+v, %d bytes of the budget, store %q, scratch space %q", c.Size(), g.budget.Used(), g.store.keys, g.scratch.keys)
	}
}

func forSeeds(t *testing.T, test func(g *rig)) {
	seeds := uint64(*seedsFlag)
	if !soak.On() {
		seeds = max(seeds/4, 1)
	}
	for seed := range seeds {
		t.Run("", func(t *testing.T) { test(newRig(t, seed)) })
	}
}
