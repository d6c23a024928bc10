package pipelines

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/windows"
)

// siteReading returns the record at an offset. The records are a second apart.
func siteReading(offset int64) partition.Record {
	return partition.Record{
		Offset: offset, Arrival: partitiontest.Base + windows.Tick(offset+1)*windows.Second, Key: []byte("d"),
		Value: fmt.Appendf(nil, `{"deviceId":"d","site":"x","v":%d}`, offset),
	}
}

// onlyMerger returns the core of a shuffle topic with one partition, which gets what the senders and
// the core itself commit. Its rows are those of the topic o.
func onlyMerger(t *testing.T, defs []Definition, senders ...*rig) *rig {
	m := newRig(t, Options{Source: "shuffle", Merges: true, SinglePartition: true, Partitions: 1, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}, 0)
	m.plans(defs, nil)
	for _, r := range append(senders, m) {
		r.sent = func(o partition.Output) {
			switch o.Topic {
			case "shuffle":
				m.apply(partition.Record{Offset: int64(len(m.log)), Key: slices.Clone(o.Key), Value: slices.Clone(o.Value)})
			case "o":
				m.rows = append(m.rows, string(o.Value))
			}
		}
	}
	return m
}

func senderOptions(p, partitions int32) Options {
	return Options{Source: "s", Partition: p, Partitions: partitions, SinglePartition: partitions == 1, Shuffles: []string{"shuffle"}, ShufflePartitions: 1}
}

func TestAHubWithOnePartitionMergesASourceWithSeveral(t *testing.T) {
	for query, want := range map[string]int{
		"SELECT site, COUNT(*) AS n INTO o FROM s GROUP BY site, Tumbling(second, 10)":      1,
		"SELECT LAG(v) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v INTO o FROM s": 2,
	} {
		defs := []Definition{{Name: "p", Query: query, Early: windows.Hour}}
		senders := []*rig{newRig(t, senderOptions(0, 2), 0), newRig(t, senderOptions(1, 2), 0)}
		m := onlyMerger(t, defs, senders...)
		for _, r := range senders {
			r.plans(defs, nil)
			r.apply(siteReading(0))
			r.tick(partitiontest.Base + windows.Minute)
			r.commit()
		}
		if m.commit(); len(m.rows) != want {
			t.Errorf("%s: got the rows %q, want %d", query, m.rows, want)
		}
	}
}

// Without the edit that a hub makes once all nodes are upgraded, the operators move to the shuffle
// topic and start without state. A join has written the row of the first record by then, and loses that of the second.
func TestOperatorsGoOnWhenTheirSourceGetsASecondPartition(t *testing.T) {
	const join = "SELECT a.v INTO o FROM s a JOIN s b ON a.site = b.site AND DATEDIFF(second, a, b) BETWEEN 0 AND 0"
	for query, want := range map[string]int{
		join:                                  3,
		"SELECT v INTO plain FROM s; " + join: 3,
		`WITH l AS (SELECT LAG(v) OVER (PARTITION BY site LIMIT DURATION(hour, 1)) AS v FROM s)
			SELECT COUNT(*) AS n INTO o FROM l GROUP BY Tumbling(second, 10)`: 1,
	} {
		for _, end := range []ending{kept, lost} {
			defs := []Definition{{Name: "p", Query: query, Early: windows.Hour}}
			first, second := newRig(t, senderOptions(0, 1), 0), newRig(t, senderOptions(1, 2), 0)
			m := onlyMerger(t, defs, first, second)
			first.plans(defs, nil)
			first.apply(siteReading(0))
			first.apply(siteReading(1))
			first.flush()

			first.options.Partitions, first.options.SinglePartition = 2, false
			first.crash(end)
			second.plans(defs, nil)
			first.apply(siteReading(2))
			first.apply(siteReading(3))
			for _, r := range []*rig{first, second} {
				r.tick(partitiontest.Base + windows.Minute)
				r.commit()
			}
			m.commit() // sends the partial results of a window over the operator
			if m.commit(); len(m.rows) != want {
				t.Errorf("%s, ending %d: got the rows %q, want %d", query, end, m.rows, want)
			}
		}
	}
}
