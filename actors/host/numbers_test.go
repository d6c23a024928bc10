package host

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/persistence/eventlog"
)

// rowsOfEvents returns a function that turns a commit of n events into rows for the log.
func rowsOfEvents(n int, numbered bool) func() {
	t := &term{Host: &Host{group: &Group{GroupOptions: GroupOptions{Topics: eventlog.NamesOf("hub"), Partitions: 1}}}}
	c := &commit{effects: new(partition.Effects)}
	if numbered {
		c.numbers = eventNumbers{numbering: &eventlog.Numbering{Next: 1 << 30}, prepared: true}
	}
	for range n {
		c.effects.Entry(c.effects.Topic(t.group.Topics.Events), "device-1", []byte(`{"temperature":21.5}`))
		for _, name := range partition.HeaderNames[1:7] {
			c.effects.WithHeaders(partition.Header{Key: name, Value: []byte("1700000000000")})
		}
	}
	s := new(slab)
	return func() {
		for p := (parts{term: t, commit: c, slab: s}); p.next() != nil; {
		}
	}
}

func TestSequenceNumbersTakeNoAllocationPerEvent(t *testing.T) {
	if allocations := testing.AllocsPerRun(5, rowsOfEvents(1000, true)); allocations > 20 {
		t.Errorf("a commit of 1000 events takes %v allocations", allocations)
	}
}

func BenchmarkRowsOfEvents(b *testing.B) {
	for _, numbered := range []bool{false, true} {
		b.Run(fmt.Sprint("numbered=", numbered), func(b *testing.B) {
			rows := rowsOfEvents(1000, numbered)
			b.ReportAllocs()
			for b.Loop() {
				rows()
			}
		})
	}
}
