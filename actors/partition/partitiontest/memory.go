package partitiontest

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// Base is a time for tests to begin at.
const Base = 1_700_000_000 * windows.Second

// Memory is a store, and scratch space, as a map. A scan is over a snapshot of
// the keys, as Pebble's iterators are.
type Memory map[string][]byte

func (m Memory) Get(key []byte) ([]byte, error) {
	v, ok := m[string(key)]
	if !ok {
		return nil, nil
	}
	return slices.Clone(v), nil
}

func (m Memory) Scan(lo, hi []byte, visit func(key, value []byte) error) error {
	var keys []string
	for k := range m {
		if k >= string(lo) && k < string(hi) {
			keys = append(keys, k)
		}
	}
	slices.Sort(keys)
	for _, k := range keys {
		if err := visit([]byte(k), slices.Clone(m[k])); err != nil {
			return err
		}
	}
	return nil
}

// MemoryBatch applies at once.
type MemoryBatch Memory

func (b MemoryBatch) Set(key, value []byte) { b[string(key)] = slices.Clone(value) }

func (b MemoryBatch) Delete(key []byte) { delete(b, string(key)) }

func (b MemoryBatch) DeleteRange(lo, hi []byte) {
	maps.DeleteFunc(b, func(k string, _ []byte) bool { return k >= string(lo) && k < string(hi) })
}

// MemoryScratch is scratch space.
type MemoryScratch struct{ Memory }

func (s MemoryScratch) Set(key, value []byte) error {
	MemoryBatch(s.Memory).Set(key, value)
	return nil
}

func (s MemoryScratch) DeleteRange(lo, hi []byte) error {
	MemoryBatch(s.Memory).DeleteRange(lo, hi)
	return nil
}

// Scribble overwrites what a core must not have kept.
func Scribble(all ...[]byte) {
	for _, b := range all {
		for i := range b {
			b[i] = 0xfe
		}
	}
}

// Lines renders outputs, one a line, without the labels of rows.
func Lines(e *partition.Effects) []string {
	var all []string
	for i := range e.Len() {
		o := e.Output(i)
		var b strings.Builder
		fmt.Fprintf(&b, "%s %q", o.Topic, o.Key)
		for h := range e.Headers(i) {
			if h.Key != rowid.Header {
				fmt.Fprintf(&b, " %s=%s", h.Key, h.Value)
			}
		}
		if o.Value == nil {
			b.WriteString(" deleted")
		} else {
			fmt.Fprintf(&b, " %s", o.Value)
		}
		all = append(all, b.String())
	}
	return all
}

// Put writes n in decimal over all of b.
func Put(b []byte, n int) {
	for i := len(b) - 1; i >= 0; i-- {
		b[i] = byte('0' + n%10)
		n /= 10
	}
}
