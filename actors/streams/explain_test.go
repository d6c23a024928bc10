package streams

import (
	"testing"

	"github.com/gemello/gemello/sql"
)

func TestTheRowKeyTellsThePartitionOfItsGroup(t *testing.T) {
	const partitions = 8
	of := func(device string) int { return int(partitionOfKey(device, partitions)) }
	for _, c := range []struct {
		group, key string
		at         int // -1: it can't be told
	}{
		{"deviceId, ", "d1", of("d1")},
		{"deviceId, ", "", -1},
		{"site, deviceId, ", `["north","d1"]`, of("d1")},
		{"site, deviceId, ", "d1", -1},
		{"site, ", "north", -1},
		{"", "[]", -1},
	} {
		queries, err := sql.Compile("SELECT COUNT(*) AS n INTO o FROM devices GROUP BY "+c.group+"TumblingWindow(second, 1)", sql.Options{})
		if err != nil {
			t.Fatal(err)
		}
		at, ok := homeOf(queries[0], c.key, partitions)
		if !ok {
			at = -1
		}
		if at != c.at {
			t.Errorf("GROUP BY %s…: the row %s is in partition %d, want %d", c.group, c.key, at, c.at)
		}
	}
}
