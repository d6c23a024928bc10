package rowstore

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/stage"
)

func longRow(t int) *stage.Row {
	return &stage.Row{Time: windows.Tick(t), Values: []windows.Value{windows.StringOf(strings.Repeat("x", 1000))}}
}

func TestRowsOnDiskExpireWithoutBeingRead(t *testing.T) {
	for _, reloaded := range []bool{false, true} {
		g := newRig(t, 0)
		r := NewRows(g.storageWith(200 << 10))
		for i := range 3000 {
			r.Append(longRow(i / 10))
		}
		if r.Drop(1); reloaded {
			g.save(r)
			r = NewRows(g.storageWith(200 << 10))
			g.must(r.Load(g.store))
		}
		g.store.reads, g.scratch.reads = 0, 0
		r.Drop(200)
		if reads := g.store.reads + g.scratch.reads; reads > milestoneEvery+1 {
			t.Errorf("the rows expired with %d reads", reads)
		}
		if r.Len() != 1000 || r.Oldest() != 200 || r.log.bytes != 1000*int64(r.log.firstSize) {
			t.Errorf("%d rows with %d bytes are left, from time %d on; %v", r.Len(), r.log.bytes, r.Oldest(), r.Err())
		}
	}
}

func TestSavedRowsMakeRoomForTheNewRowsOfOthers(t *testing.T) {
	g := newRig(t, 0)
	s := g.storageWith(1 << 20)
	s.Store = g.store
	first, second := NewReorder(s.Part('a')), NewReorder(s.Part('b'))
	for i := range 2000 {
		if first.Add(0, longRow(i)); i%200 == 199 {
			g.save(first)
		}
	}
	for i := range 150 {
		second.Add(0, longRow(i))
	}
	if g.scratch.written > 0 {
		t.Errorf("%d bytes went to scratch space", g.scratch.written)
	}
}
