package host

import (
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
)

// TestASlabHoldsNoRowsWhenItIsBack gives a large commit's slab to a small one, and looks at
// all of it.
func TestASlabHoldsNoRowsWhenItIsBack(t *testing.T) {
	var b buffers
	for _, n := range []int{100, 3, 50} {
		s := new(slab)
		for range n {
			s.rows = append(s.rows, eventlog.Row{Key: []byte("k"), Value: []byte("v"), Headers: []byte("h")})
		}
		s.rows = s.rows[:n/2] // the newest part of the commit
		b.giveSlab(s)
		for i, r := range s.rows[:cap(s.rows)] {
			if r.Key != nil || r.Value != nil || r.Headers != nil {
				t.Fatalf("after a commit of %d rows the slab still has one at %d", n, i)
			}
		}
	}
}

// A pipeline remembers the address of the effects that it has last written to. If those kept the
// buffers of a burst, a node that is short of memory would never go on.
func TestTheEffectsOfABurstHoldNothingAfterTheirCommit(t *testing.T) {
	var b buffers
	e := b.effects()
	e.Entry(e.Topic("t"), "k", make([]byte, 4<<20))
	b.giveEffects(e)
	if e.Len() > 0 || cap(e.Room()) > 1<<20 {
		t.Errorf("the effects still have %d outputs, and a buffer of %d bytes", e.Len(), cap(e.Room()))
	}
}

// A core makes its first effects itself, without the pool.
func TestCommittedEffectsKeepNoChunks(t *testing.T) {
	var b buffers
	e := &partition.Effects{}
	e.Entry(e.Topic("t"), "k", []byte("v"))
	chunk := e.Room()
	b.giveEffects(e)
	e.Pool = nil
	if again := e.Room(); &again[:1][0] == &chunk[0] {
		t.Error("the effects still have their chunk")
	}
}
