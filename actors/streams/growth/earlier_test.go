package growth

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestKeysShowWhetherATopicHasGrown(t *testing.T) {
	byNumber := func(key []byte, partitions int32) int32 { return int32(key[len(key)-1]) % partitions }
	for name, c := range map[string]struct {
		partitionOf partitioner
		written     []int32 // the numbers of partitions with which each key was written
		partitions  int32
		want        bool
	}{
		"no records":                           {partitions: 4},
		"never grown":                          {partitionOf: eventlog.Partition, written: []int32{4}, partitions: 4},
		"never grown, librdkafka":              {partitionOf: partitionByCRC, written: []int32{2}, partitions: 2},
		"never grown, Sarama":                  {partitionOf: partitionByFNV, written: []int32{4}, partitions: 4},
		"never grown, an unknown partitioner":  {partitionOf: byNumber, written: []int32{4, 4}, partitions: 4},
		"keys have moved":                      {partitionOf: eventlog.Partition, written: []int32{2, 3, 8}, partitions: 8, want: true},
		"keys have moved, unknown partitioner": {partitionOf: byNumber, written: []int32{2, 4}, partitions: 4, want: true},
		"keys will move":                       {partitionOf: eventlog.Partition, written: []int32{3}, partitions: 4, want: true},
		"keys will move from one partition":    {partitionOf: byNumber, written: []int32{1}, partitions: 2, want: true},
		"keys will move, librdkafka":           {partitionOf: partitionByCRC, written: []int32{4}, partitions: 8, want: true},
		"keys will move, Sarama":               {partitionOf: partitionByFNV, written: []int32{4}, partitions: 6, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			sample := keySample{partitions: map[string]int32{}}
			sample.add(nil, 0)
			sample.add(nil, 1)
			for _, n := range c.written {
				for i := range 30 {
					key := fmt.Append(nil, "meter-", i)
					sample.add(key, c.partitionOf(key, n))
				}
			}

			if got := sample.showsGrowth(c.partitions); got != c.want {
				t.Errorf("got %t, want %t", got, c.want)
			}
		})
	}
}
