package logserver

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/persistence/logserver/group"
)

// TestAGroupMovesWhileItConsumes replaces the members of a group one by one, to the
// new protocol and back: no record is missed or seen twice.
func TestAGroupMovesWhileItConsumes(t *testing.T) {
	for _, tc := range []struct {
		rule string
		old  kgo.GroupBalancer
	}{
		{"range", kgo.RangeBalancer()},
		{"cooperative", kgo.CooperativeStickyBalancer()},
	} {
		t.Run(tc.rule, func(t *testing.T) {
			const partitions = 6
			s := start(t, Options{})
			o := s.groups.options()
			o.ConsumerHeartbeatInterval = 50 * time.Millisecond
			s.groups.c = group.New(o)
			createTopic(t, s, "in", partitions)
			y := newTally()
			old, current := kgo.Balancers(tc.old), kgo.ServerSideBalancer()
			var stops [2]func()
			stops[0] = consume(t, s, y, "a0", old)
			stops[1] = consume(t, s, y, "b0", old)
			groupMembers(t, s, 2)
			have := 0
			more := func() {
				fill(t, s, "in", partitions, have, have+120)
				have += 120
				y.until(t, have)
			}
			more()
			for i, step := range []struct {
				who  string
				kind kgo.GroupOpt
			}{{"a1", current}, {"b1", current}, {"a2", old}, {"b2", old}} {
				stops[i%2]()
				stops[i%2] = consume(t, s, y, step.who, step.kind)
				groupMembers(t, s, 2)
				more()
				if y.by[step.who] == 0 {
					t.Errorf("%s saw nothing", step.who)
				}
			}
			stops[0]()
			stops[1]()
			for v, n := range y.seen {
				if n != 1 {
					t.Errorf("%s was seen %d times", v, n)
				}
			}
		})
	}
}
