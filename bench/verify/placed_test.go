package verify

import (
	"testing"

	"github.com/gemello/gemello/persistence/eventlog"
)

func TestEveryPartitionHasASender(t *testing.T) {
	names := map[string]bool{}
	for i := range 20 {
		name := placed("device", i, hubPartitions)
		if p := eventlog.Partition([]byte(name), hubPartitions); int(p) != i%hubPartitions {
			t.Errorf("%s is in partition %d, should be in %d", name, p, i%hubPartitions)
		}
		names[name] = true
	}
	if len(names) != 20 {
		t.Errorf("%d names for 20 devices", len(names))
	}
}

func TestNamesStayShortWithManyPartitions(t *testing.T) {
	for i := range 64 {
		if name := placed("device", i, maxPartitions); len(name) > 20 || deviceNames.FindString(name) != name {
			t.Errorf("device %d is named %s", i, name)
		}
	}
}
