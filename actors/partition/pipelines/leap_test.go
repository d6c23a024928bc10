package pipelines

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// The left side of a join is heard of only after the right side has sent 2,000 rows, so one watermark
// releases all pairs.
func TestALeapOfTheWatermarkIsCommittedInPieces(t *testing.T) {
	const pairs, stepBytes = 2000, 1000
	apply := step{defs: []Definition{{
		Name: "p", Late: windows.Day, Early: windows.Hour,
		Query: "SELECT a.id INTO o FROM a TIMESTAMP BY t JOIN b TIMESTAMP BY t ON a.id = b.id AND DATEDIFF(hour, a, b) BETWEEN 0 AND 2",
	}}}
	var shuffled []partition.Record
	for hours, source := range []string{"a", "b"} {
		g := newRig(t, Options{Source: source, Partitions: 1, Shuffle: "shuffle", ShufflePartitions: 1}, 0)
		g.sent = func(o partition.Output) {
			shuffled = append(shuffled, partition.Record{Offset: int64(len(shuffled)), Key: slices.Clone(o.Key), Value: slices.Clone(o.Value)})
		}
		g.step(apply)
		for id := range pairs {
			at := partitiontest.Base + windows.Tick(hours)*windows.Hour + windows.Tick(id)*10*windows.Millisecond
			g.apply(partition.Record{Offset: int64(id), Arrival: at, Value: fmt.Appendf(nil, `{"t":%q,"id":%d}`, at, id)})
		}
		g.tick(partitiontest.Base + 30*windows.Day)
		g.commit()
	}
	for _, store := range []ending{kept, lost, moved} {
		g := newRig(t, Options{Source: "shuffle", Merges: true, Partitions: 1, Shuffle: "shuffle", ShufflePartitions: 1, StepBytes: stepBytes}, 0)
		seen := map[string]int{}
		g.sent = func(o partition.Output) { seen[string(o.Value)]++ }
		g.between = func() {
			if n := g.core.Effects().Bytes(); n > 2*stepBytes {
				t.Fatalf("step %d has %d bytes of output", g.leaps, n)
			}
			if g.commit(); g.leaps%7 == 0 {
				g.flush()
			}
			if g.leaps%10 == 0 {
				g.crash(store)
			}
		}
		g.step(apply)
		for _, r := range shuffled {
			g.apply(r)
		}
		if n := g.core.Effects().Bytes(); n > 2*stepBytes {
			t.Errorf("the last step has %d bytes of output", n)
		}
		g.commit()
		for id := range pairs {
			if n := seen[fmt.Sprintf(`{"id":%d}`, id)]; n != 1 || len(seen) != pairs {
				t.Fatalf("the row of %d came %d times, among %d different rows", id, n, len(seen))
			}
		}
	}
}
