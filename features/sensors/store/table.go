package store

import (
	"iter"

	"github.com/google/btree"
)

// table maps texts to sensors. Unlike a map, it can be cloned at a cost that does not grow with its
// size. The zero value is empty.
type table struct{ tree *btree.BTreeG[tableEntry] }

type tableEntry struct {
	key    string
	sensor *sensor
}

// clone returns a table that can be changed while others read t. Nobody may change t afterwards.
func (t table) clone() table {
	if t.tree == nil {
		return t
	}
	return table{t.tree.Clone()}
}

func (t table) get(key string) *sensor {
	if t.tree == nil {
		return nil
	}
	e, _ := t.tree.Get(tableEntry{key: key})
	return e.sensor
}

// set gives a key its sensor, or removes the key if a is nil.
func (t *table) set(key string, a *sensor) {
	if t.tree == nil {
		t.tree = btree.NewG(16, func(a, b tableEntry) bool { return a.key < b.key })
	}

	if a == nil {
		t.tree.Delete(tableEntry{key: key})
	} else {
		t.tree.ReplaceOrInsert(tableEntry{key, a})
	}
}

func (t table) len() int {
	if t.tree == nil {
		return 0
	}
	return t.tree.Len()
}

// all yields the sensors in the order of their keys.
func (t table) all() iter.Seq[*sensor] {
	return func(yield func(*sensor) bool) {
		if t.tree != nil {
			t.tree.Ascend(func(e tableEntry) bool { return yield(e.sensor) })
		}
	}
}
