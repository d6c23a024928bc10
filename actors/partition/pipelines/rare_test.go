package pipelines

import (
	"fmt"
	"testing"
	"time"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// rareStep is a record with a value, which the core reads some milliseconds after its start.
type rareStep struct {
	ms, v int
	rare  bool
}

func TestOnlyTheFirstRowOfAPipelineAfterASilenceIsRare(t *testing.T) {
	const alarm = "SELECT v INTO o FROM s WHERE v > 90"
	for name, c := range map[string]struct {
		queries []string
		steps   []rareStep
	}{
		"alarms": {[]string{alarm}, []rareStep{{0, 1, false}, {0, 91, true}, {499, 91, false}, {998, 91, false}, {1400, 1, false}, {1498, 91, true}}},
		"beside a stream into the same topic": {
			[]string{alarm, "SELECT v INTO o FROM s"},
			[]rareStep{{0, 1, true}, {300, 1, false}, {600, 91, true}, {900, 91, false}, {1200, 1, false}, {1500, 91, true}},
		},
		"windows": {
			[]string{"SELECT COUNT(*) AS n INTO o FROM s GROUP BY PartitionId, TumblingWindow(second, 1)"},
			[]rareStep{{100, 1, false}, {900, 1, false}, {1100, 1, true}, {1200, 1, false}, {2100, 1, true}},
		},
		"watermarks for other partitions": {
			[]string{"SELECT COUNT(*) AS n INTO o FROM s WHERE v > 90 GROUP BY TumblingWindow(second, 1)"},
			[]rareStep{{100, 1, true}, {900, 1, false}, {1100, 1, true}, {1200, 91, false}, {2100, 1, true}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t, Options{Source: "s", Partitions: 2, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}, 0)
			var defs []Definition
			for i, q := range c.queries {
				defs = append(defs, Definition{Name: fmt.Sprint("p", i), Query: q, Early: DefaultEarly})
			}
			r.plans(defs, nil)
			for i, s := range c.steps {
				r.core.TimeRows(time.Duration(s.ms)*time.Millisecond, 500*time.Millisecond)
				r.apply(partition.Record{Offset: int64(i), Arrival: partitiontest.Base + windows.Tick(s.ms)*windows.Millisecond, Value: fmt.Appendf(nil, `{"v":%d}`, s.v)})
				if got := r.core.HasRareRows(); got != s.rare {
					t.Errorf("%+v: rare is %v", s, got)
				}
				if r.commit(); r.core.HasRareRows() {
					t.Errorf("%+v: a rare row is left after a commit", s)
				}
			}
		})
	}
}
